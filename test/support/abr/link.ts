import { setTimeout as sleep } from "node:timers/promises";
import type { ResponsePace } from "../test-origin-pace.ts";

/** Small blocks cost CPU time. Long ones distort the estimate of a player that leaves out the first. */
const MAX_BLOCK_BYTES = 16_384;
const MAX_BLOCK_MS = 200;
/** After a late timer, a response makes up for at most this much. */
const CATCH_UP_MS = 500;

/** A viewer's link to the CDN. Unlike a `Pace`, it keeps its rate on a busy machine. */
export class Link {
  kbit: number;
  readonly #firstByteMs: number;
  #freeAt = 0;

  constructor(kbit: number, firstByteMs: number) {
    this.kbit = kbit;
    this.#firstByteMs = firstByteMs;
  }

  /** For one response. */
  pace(): ResponsePace {
    let catchUpMs = 0;
    return {
      blockBytes: Math.min(MAX_BLOCK_BYTES, Math.floor((this.kbit * MAX_BLOCK_MS) / 8)),
      latency: (signal) => sleep(this.#firstByteMs, undefined, { signal }),
      take: async (bytes, signal) => {
        const now = performance.now();
        this.#freeAt = Math.max(this.#freeAt, now - catchUpMs) + (8 * bytes) / this.kbit;
        catchUpMs = CATCH_UP_MS;
        if (this.#freeAt > now) await sleep(this.#freeAt - now, undefined, { signal });
      },
    };
  }
}
