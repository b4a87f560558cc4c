// `rivulet-debug.js` has the debug log's lines about peers, why the origin was asked, and where each byte came from.

import { formatBytes } from "../../base/bytes.ts";
import { second } from "../../base/time.ts";
import type { DebugLog } from "../../client/debug-log.ts";
import type { ManifestIndex } from "../../client/manifest/manifest-index.ts";
import type { Hooks } from "../../client/session/plugin.ts";
import type { TransferReason } from "../../client/stats/cause.ts";
import type { Delivered, OriginRequest } from "../../client/stats/manifest-statistics.ts";
import type { EngineEvent, PieceSource } from "../../engine/io.ts";
import type { TrackerStatus } from "../../platform/tracker/discovery.ts";

export { VERSION as version } from "../../base/version.ts";

const REASONS: Readonly<Record<TransferReason, string>> = {
  small: "the file is too small to be worth a peer request",
  "no-peers": "no peer is connected",
  "not-on-peers": "no connected peer has it",
  "not-connected-yet": "no peer that has it connected before the deadline",
  takeover: "the peer that was to fetch it from the origin is late",
  unmeasured: "the origin's bandwidth is not measured yet",
  deadline: "peers alone would miss the deadline",
  "small-range": "the range is smaller than its pieces, and no peer delivers them in time",
  "urgent-range": "the player needs the range before its whole pieces could arrive",
  "low-bandwidth": "the player has no bandwidth to spare for peers",
  changed: "the origin's file differs from the manifest",
  "bad-hashes": "the manifest's hashes of this file are invalid",
  failed: "no first byte arrived, so the page's own request is sent",
  bypassed: "the browser loaded it, before Rivulet was running or while no peer had it",
};

const SOURCES = { peer: "peers", origin: "the origin", store: "the store" } as const;

/** A file's summary is written when it is complete, or has had no bytes for this long. */
const IDLE_MS = 2 * second;

interface Summary {
  readonly bytes: Record<PieceSource["from"], number>;
  timer?: ReturnType<typeof setTimeout>;
  isBypassed?: boolean;
}

export function debugHooks(log: DebugLog): Hooks {
  const lines = new DebugLines(log);
  return {
    onState: (state) => lines.onState(state),
    onEvent: (event) => lines.onEvent(event),
    onOriginRequest: (...request) => lines.onOriginRequest(...request),
    onBypassed: (...bypassed) => lines.onBypassed(...bypassed),
    onDelivered: (...delivered) => lines.onDelivered(...delivered),
    close: () => lines.close(),
  };
}

class DebugLines implements Hooks {
  readonly #log: DebugLog;
  /** By the file's name in stats. */
  readonly #summaries = new Map<string, Summary>();

  constructor(log: DebugLog) {
    this.#log = log;
  }

  onState(state: TrackerStatus): void {
    this.#log.write("peers", `signaling server: ${state}`);
  }

  onEvent(event: EngineEvent): void {
    if (event.type === "peer-connected") this.#log.write("peers", `${event.peer.slice(0, 8)} connected`);
    if (event.type === "peer-disconnected" || event.type === "peer-banned")
      this.#log.write(
        "peers",
        `${event.peer.slice(0, 8)} ${event.type.replace("peer-", "")}: ${event.reason}`,
      );
  }

  onOriginRequest({ geometry }: ManifestIndex, { resource, reason, counted, range }: OriginRequest): void {
    // A live stream may have dropped the resource meanwhile.
    if (!this.#log.has("origin") || !geometry.hasResource(resource)) return;
    const { path, sizeBytes } = geometry.resource(resource);
    const part = range && range.end - range.start < sizeBytes ? ` bytes ${range.start}-${range.end - 1}` : "";
    this.#log.write("origin", `${path}${part}: ${REASONS[reason]} (${counted})`);
  }

  onBypassed(manifest: ManifestIndex, request: OriginRequest, bytes: number): void {
    this.onDelivered(manifest, { resource: request.resource, bytes, source: { from: "origin" } }, request);
  }

  onDelivered(manifest: ManifestIndex, { resource, bytes, source }: Delivered, bypass?: OriginRequest): void {
    const { geometry } = manifest;
    if (!(this.#log.has("response") || this.#log.has("origin")) || !geometry.hasResource(resource)) return;
    const [path, { sizeBytes }] = [manifest.nameOf(resource), geometry.resource(resource)];
    const summary = this.#summaries.get(path) ?? { bytes: { peer: 0, origin: 0, store: 0 } };
    this.#summaries.set(path, summary);
    if (bypass && !summary.isBypassed) this.onOriginRequest(manifest, bypass);
    summary.isBypassed ||= bypass !== undefined;
    summary.bytes[source.from] += bytes;
    clearTimeout(summary.timer);
    const { peer, origin, store } = summary.bytes;
    if (peer + origin + store >= sizeBytes) this.#flush(path, summary);
    else summary.timer = setTimeout(() => this.#flush(path, summary), IDLE_MS);
  }

  close(): void {
    for (const [path, summary] of this.#summaries) this.#flush(path, summary);
  }

  #flush(path: string, { bytes, timer }: Summary): void {
    clearTimeout(timer);
    this.#summaries.delete(path);
    const parts = (Object.keys(SOURCES) as PieceSource["from"][])
      .filter((from) => bytes[from] > 0)
      .map((from) => `${formatBytes(bytes[from])} from ${SOURCES[from]}`);
    this.#log.write("response", `${path}: ${parts.join(", ")}`);
  }
}
