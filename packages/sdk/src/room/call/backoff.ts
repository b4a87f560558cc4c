import { minute, second } from "../../base/time.ts";

const AT_ONCE = 10;
const THEN_EVERY_MS = 20 * second;
const LONGEST_PAUSE_MS = 2 * minute;

/**
 * When another connection to one member may be made. Chromium counts closed connections until it collects them and
 * refuses the 500th, so neither a bad network nor that member may make a page dial in a loop.
 */
export class Pace {
  #failures = 0;
  #retryAt = 0;
  /** When the whole allowance is there again. */
  #restedAt = 0;

  /** False during the pause after a failure, which doubles each time. */
  isDue(now: number): boolean {
    return now >= this.#retryAt;
  }

  /** Takes one connection from the allowance, if there is one. */
  take(now: number): boolean {
    const restedAt = Math.max(now, this.#restedAt) + THEN_EVERY_MS;
    if (restedAt - now > AT_ONCE * THEN_EVERY_MS) return false;
    this.#restedAt = restedAt;
    return true;
  }

  failed(now: number): void {
    this.#retryAt = now + Math.min(LONGEST_PAUSE_MS, (2 ** this.#failures++ - 1) * second);
  }

  forgetFailures(): void {
    this.#failures = 0;
    this.#retryAt = 0;
  }
}
