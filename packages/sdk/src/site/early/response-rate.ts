import { lastOf } from "../../base/compat.ts";
import { second } from "../../base/time.ts";

const WINDOW_MS = 0.75 * second;
const MARK_EVERY_MS = second / 10;
const MAX_MARKS = 30;

/**
 * The rate that a response can sustain. Its mean is too low: that includes slow start, and Rivulet's own start takes bandwidth
 * and CPU time. Its peak is too high, because a busy page reads late, and then in a burst.
 */
export class ResponseRate {
  readonly #since: number;
  /** How much had arrived at each of the latest times. */
  #marks: readonly { readonly at: number; readonly bytes: number }[] = [];
  #bytes = 0;

  /** `since`: when the headers arrived. */
  constructor(since: number) {
    this.#since = since;
  }

  add(bytes: number, now: number): void {
    this.#bytes += bytes;
    if (now >= (lastOf(this.#marks)?.at ?? this.#since) + MARK_EVERY_MS)
      this.#marks = [...this.#marks, { at: now, bytes: this.#bytes }].slice(-MAX_MARKS);
  }

  /** The upper quartile of the latest windows, and at least the mean. A response that has stalled has only its mean. */
  bytesPerSecond(now: number): number {
    const marks = this.#marks.filter(({ at }) => at > now - MAX_MARKS * MARK_EVERY_MS);
    const rates = marks.flatMap((from) => {
      const to = marks.find(({ at }) => at >= from.at + WINDOW_MS);
      return to ? ((to.bytes - from.bytes) * second) / (to.at - from.at) : [];
    });
    const quartile = rates.sort((a, b) => b - a)[Math.floor(rates.length / 4)] ?? 0;
    return Math.max(quartile, (this.#bytes * second) / (now - this.#since));
  }
}
