import { minute } from "../../base/time.ts";
import type { StreamParts } from "./stream-parts.ts";

/** Of all tracks together. */
const TRIAL_SEGMENTS = 16;
/** Longer than the service goes on hashing a live track that nobody names. */
const FIRST_PAUSE_MS = 2 * minute;
const MAX_PAUSE_MS = 16 * minute;

type PayoffParts = Pick<StreamParts, "exchangedBytes" | "peerCount"> & { readonly now: () => number };

/**
 * Pauses the use of the manifest service while it saves nothing, as between viewers of different renditions. Its
 * hashing would only add a copy to the origin's traffic. A new peer ends the pause.
 */
export class Payoff {
  readonly #parts: PayoffParts;
  #bytes = 0;
  #peers = 0;
  #fruitless = 0;
  #pauseMs = FIRST_PAUSE_MS;
  #pausedUntil = Number.NEGATIVE_INFINITY;

  constructor(parts: PayoffParts) {
    this.#parts = parts;
  }

  get isPaused(): boolean {
    return this.#parts.now() < this.#pausedUntil;
  }

  /** A segment is requested while the title has another viewer. False during a pause. */
  played(): boolean {
    const { exchangedBytes, peerCount, now } = this.#parts;
    const [bytes, peers] = [exchangedBytes(), peerCount()];
    if (bytes > this.#bytes) this.#pauseMs = FIRST_PAUSE_MS;
    if (bytes > this.#bytes || peers > this.#peers)
      [this.#fruitless, this.#pausedUntil] = [0, Number.NEGATIVE_INFINITY];
    [this.#bytes, this.#peers] = [bytes, peers];
    if (this.isPaused) return false;
    if (++this.#fruitless <= TRIAL_SEGMENTS) return true;
    this.#fruitless = 0;
    this.#pausedUntil = now() + this.#pauseMs;
    this.#pauseMs = Math.min(MAX_PAUSE_MS, 2 * this.#pauseMs);
    return false;
  }
}
