import { second } from "../../base/time.ts";

/** A point in time. `performance.now` stops while some machines sleep, and the wall clock can be set back: both count. */
export class Expiry {
  readonly #monotonic: number;
  readonly #wall: number;

  constructor(inMs: number) {
    this.#monotonic = performance.now() + inMs;
    this.#wall = Date.now() + inMs;
  }

  get leftMs(): number {
    return Math.min(this.#monotonic - performance.now(), this.#wall - Date.now());
  }

  /** How long to wait before trying to extend it: until `aheadMs` before it, and then for half of what is left. */
  retryInMs(aheadMs: number): number {
    const { leftMs } = this;
    return Math.max(second / 2, leftMs - aheadMs, leftMs / 2);
  }
}
