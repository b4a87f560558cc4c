import { minute, second } from "../../base/time.ts";

const BURST = 10;
const REFILL_MS = 20 * second;
const MAX_BACKOFF_MS = 2 * minute;

/**
 * When another connection to one member may be made. Chromium counts closed connections until it collects them and
 * refuses the 500th, so neither a bad network nor that member may make a page dial in a loop.
 */
export class Backoff {
  #failures = 0;
  #retryAt = 0;
  /** When the whole burst is available again. */
  #refilledAt = 0;

  /** False during the pause after a failure, which doubles each time. */
  isDue(now: number): boolean {
    return now >= this.#retryAt;
  }

  /** Takes one connection from the allowance, if there is one. */
  take(now: number): boolean {
    const refilledAt = Math.max(now, this.#refilledAt) + REFILL_MS;
    if (refilledAt - now > BURST * REFILL_MS) return false;
    this.#refilledAt = refilledAt;
    return true;
  }

  failed(now: number): void {
    this.#retryAt = now + Math.min(MAX_BACKOFF_MS, (2 ** this.#failures++ - 1) * second);
  }

  forgetFailures(): void {
    this.#failures = 0;
    this.#retryAt = 0;
  }
}
