import { RivuletError } from "../../base/errors.ts";
import { minute, second } from "../../base/time.ts";
import { baseOf, ManifestIndex } from "../../client/manifest/manifest-index.ts";
import { type ManifestFile, serviceMessageOf } from "../../client/manifest/manifest-loader.ts";
import { ServiceOffer } from "../../client/media/service-offer.ts";
import { Geometry } from "../../content/geometry.ts";
import type { EngineEvent } from "../../engine/io.ts";
import { badOption } from "../../platform/option-rules.ts";
import { within } from "../../platform/timers.ts";
import type { SwarmSession } from "../../runtime/swarm-session.ts";
import { type Output, problemEvent } from "../output.ts";
import { ManifestPoll } from "./manifest-poll.ts";
import { SeededStream } from "./seeded-stream.ts";
import { findManifestUrl, type StreamSource } from "./stream-finder.ts";

/** A viewer that learns of a segment sooner waits for us, or requests its chain entry from us. */
const POLL_MS = second / 2;
/** Without viewers, only a new stream id matters: it is the swarm in which they will look for us. */
const IDLE_POLL_MS = 5 * second;
/** A problem of one kind is reported at most this often. */
const REPEAT_MS = minute;

interface StreamFollowerParts extends StreamSource {
  readonly fetch: ManifestFile["fetch"];
  readonly output: Pick<Output, "report">;
}

/** Polls a live manifest, and seeds whichever stream it serves: before a broadcast none, and after a restart another. */
export class StreamFollower {
  seeded: SeededStream | undefined;
  readonly offer = new ServiceOffer();
  readonly #parts: StreamFollowerParts;
  readonly #poll = new ManifestPoll();
  /** By error code. */
  readonly #reportedAt = new Map<string, number>();
  #pause = Promise.withResolvers<void>();
  #isIdle = true;
  #isClosed = false;
  /** Undefined until a manifest has loaded. */
  #isLive: boolean | undefined;

  constructor(parts: StreamFollowerParts) {
    this.#parts = parts;
    if (!parts.signal || parts.stream.kind === "manifest") this.offer.expectNone();
  }

  /** Runs until `close`. @throws RivuletError `bad-option` when the manifest that was named is not live at first. */
  async follow(session: SwarmSession): Promise<void> {
    const { platform, fetch } = this.#parts;
    while (!this.#isClosed) {
      this.#pause = Promise.withResolvers<void>();
      const url = await findManifestUrl(this.#parts, this.offer, session);
      if (url) await this.#load(session, { url, hasher: platform.hasher, fetch });
      this.#isIdle = session.peers().length === 0;
      await within(this.#isIdle ? IDLE_POLL_MS : POLL_MS, this.#pause.promise);
    }
  }

  pollNow(): void {
    this.#pause.resolve();
  }

  onEvent(event: EngineEvent): void {
    if (event.type === "peer-connected" && this.#isIdle) this.pollNow();
    this.seeded?.onEvent(event);
  }

  close(): void {
    this.#isClosed = true;
    this.pollNow();
    this.seeded?.close();
  }

  async #load(session: SwarmSession, file: ManifestFile): Promise<void> {
    const { stream, platform, output } = this.#parts;
    const loaded = await this.#poll.next(file).catch((error: RivuletError) => this.#failed(file.url, error));
    if (!loaded || this.#isClosed) return;
    const { manifest, content, url } = loaded;
    const { live } = manifest;
    if (content === this.seeded?.manifest.content) return this.seeded.update(manifest);
    this.seeded?.close();
    this.seeded = undefined;
    const wasLive = this.#isLive;
    this.#isLive = live !== undefined;
    if (!live && wasLive === undefined && stream.kind === "manifest" && !manifest.isVolatile)
      throw badOption(
        `${stream.url} is not the manifest of a live stream. Pass the folder with its files: rivulet seed DIR --manifest URL.`,
      );
    if (!live) {
      if (wasLive !== false)
        output.report(
          { type: "stream", state: "waiting" },
          `${stream.url} is not live. Waiting for a broadcast.`,
        );
      return;
    }
    const [geometry, base] = [new Geometry(manifest), baseOf(manifest, url)];
    this.seeded = new SeededStream({
      session,
      platform,
      file,
      manifest: new ManifestIndex({ content, geometry, base, url, live, hasher: file.hasher }),
      problem: (error) => this.#problem(error),
      onTrack: (track, isSeeded) =>
        output.report(
          { type: "track", track, seeded: isSeeded },
          isSeeded ? `Viewers play ${track}: fetching it.` : `Nobody plays ${track} any more.`,
        ),
    });
    output.report(
      { type: "stream", state: "live", stream: live.stream, manifest: file.url },
      `Following the live stream ${live.stream} of ${file.url}.`,
    );
  }

  /** The broadcast may not have begun, so no failure is final. */
  #failed(url: string, error: RivuletError): undefined {
    const { code, cause } = error;
    if (code !== "manifest-unreachable") return void this.#problem(error);
    const why =
      cause instanceof Response
        ? `returned HTTP ${cause.status}. ${serviceMessageOf(cause) ?? "Check the URL, and that `rivulet manifest --watch` or the manifest service publishes it."}`
        : "is unreachable or timed out.";
    this.#problem(new RivuletError(code, `The manifest ${url} ${why} Retrying.`));
  }

  #problem(error: RivuletError): void {
    const now = this.#parts.platform.now();
    const reportedAt = this.#reportedAt.get(error.code) ?? Number.NEGATIVE_INFINITY;
    if (now < reportedAt + REPEAT_MS || this.#isClosed) return;
    this.#reportedAt.set(error.code, now);
    this.#parts.output.report(problemEvent(error), error.message);
  }
}
