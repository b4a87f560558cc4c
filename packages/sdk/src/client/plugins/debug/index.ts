import { formatBytes } from "../../../base/bytes.ts";
import { second } from "../../../base/time.ts";
import type { PieceSource } from "../../../engine/io.ts";
import type { DebugLog } from "../../debug-log.ts";
import type { ManifestIndex } from "../../manifest/manifest-index.ts";
import type { Delivered, ManifestStatistics } from "../../manifest-statistics.ts";
import { CAUSES, type TransferReason } from "../../reasons/cause.ts";
import type { ByteRange } from "../../responses/response.ts";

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

/** The debug log's lines about one manifest's files: why the origin was asked, and where each byte came from. */
export class TransferLog {
  readonly #log: DebugLog;
  readonly #manifest: Pick<ManifestIndex, "geometry">;
  readonly #statistics: Pick<ManifestStatistics, "requested">;
  readonly #summaries = new Map<string, Summary>();

  constructor(
    log: DebugLog,
    manifest: Pick<ManifestIndex, "geometry">,
    statistics: Pick<ManifestStatistics, "requested">,
  ) {
    this.#log = log;
    this.#statistics = statistics;
    this.#manifest = manifest;
  }

  /** Gives the reason to the stats as well. Without `range`, the request is for the whole file. */
  originRequest(resource: number, reason: TransferReason, range?: ByteRange): void {
    const { geometry } = this.#manifest;
    const counted = this.#statistics.requested(resource, CAUSES[reason]);
    // A live stream may have dropped the resource meanwhile.
    if (!this.#log.has("origin") || !geometry.hasResource(resource)) return;
    const { path, sizeBytes } = geometry.resource(resource);
    const isPart = range && range.end - range.start < sizeBytes;
    this.#log.write(
      "origin",
      `${path}${isPart ? ` bytes ${range.start}-${range.end - 1}` : ""}: ${REASONS[reason]} (${counted})`,
    );
  }

  /** `isBypassed`: the bytes came from a request that the engine did not see, and they may be reported in parts. */
  delivered({ resource, bytes, source }: Delivered, isBypassed = false): void {
    const { geometry } = this.#manifest;
    if (!(this.#log.has("response") || this.#log.has("origin")) || !geometry.hasResource(resource)) return;
    const { path, sizeBytes } = geometry.resource(resource);
    const summary = this.#summaries.get(path) ?? { bytes: { peer: 0, origin: 0, store: 0 } };
    this.#summaries.set(path, summary);
    if (isBypassed && !summary.isBypassed) this.originRequest(resource, "bypassed");
    summary.isBypassed ||= isBypassed;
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
