import { second } from "../../base/time.ts";
import type { PlainGet } from "../../client/http.ts";
import { bufferFloorMs } from "../../client/media/buffer-floor.ts";
import type { Playback } from "../../client/playback.ts";
import { afterSetup, setupWaitMs } from "../../client/setup-wait.ts";
import { segmentBudgetMs } from "../../engine/transfer/segment-deadline.ts";
import { abortable, within } from "../../platform/timers.ts";

export type PlaybackGet = PlainGet & { readonly playback: Playback };

/** However full the buffer is: hls.js gives up on a request after 10 s without a response. */
const MAX_WAIT_MS = 5 * second;
/** A buffer below its floor must grow, so a segment then waits for this share of its duration at most. */
const FILLING_SHARE = 1 / 4;
const REVALIDATION_MS = second / 4;

/** How long a segment may wait for its hashes, in all. One that playback waits for does not wait. */
export class HashesWait {
  readonly #request: PlaybackGet;
  readonly #now: () => number;
  readonly #since: number;
  #minListMs = 0;

  constructor(request: PlaybackGet, now: () => number) {
    this.#request = request;
    this.#now = now;
    this.#since = now();
  }

  get leftMs(): number {
    const { playback } = this.#request;
    const { dueInMs, durationMs } = playback;
    const spareMs = durationMs
      ? Math.max(dueInMs - bufferFloorMs(playback), FILLING_SHARE * durationMs)
      : dueInMs;
    return Math.min(dueInMs, spareMs, setupWaitMs(playback), MAX_WAIT_MS) - (this.#now() - this.#since);
  }

  /** As `leftMs`, for a segment list. An LL-HLS part waits for nothing else, but needs its list each time. */
  get listMs(): number {
    const { playback } = this.#request;
    const waitedMs = this.#now() - this.#since;
    if (playback.partMs === undefined) return Math.max(this.leftMs, this.#minListMs - waitedMs);
    return segmentBudgetMs(playback) / 2 - waitedMs;
  }

  /** The segment may be in the store, so its list is worth a round trip even while playback waits. */
  allowRevalidation(): void {
    this.#minListMs = REVALIDATION_MS;
  }

  /** The request as it is after the wait so far. */
  get request(): PlaybackGet {
    return { ...this.#request, playback: afterSetup(this.#request.playback, this.#now() - this.#since) };
  }

  /** @throws the signal's reason. */
  for(promise: Promise<unknown> | undefined, maxMs = Number.POSITIVE_INFINITY): Promise<void> {
    return this.#within(Math.min(maxMs, this.leftMs), promise);
  }

  /** @throws the signal's reason. */
  forList(promise: Promise<unknown> | undefined): Promise<void> {
    return this.#within(this.listMs, promise);
  }

  async #within(ms: number, promise: Promise<unknown> | undefined): Promise<void> {
    if (promise && ms > 0) await within(ms, abortable(promise, this.#request.signal));
  }
}
