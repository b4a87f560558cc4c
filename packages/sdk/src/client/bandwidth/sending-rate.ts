import { KIB } from "../../base/bytes.ts";
import { second } from "../../base/time.ts";

/** A sample that is smaller and shorter than these says nothing: most are requests that were cancelled immediately. */
const MIN_SAMPLE_BYTES = 16 * KIB;
const LONG_SAMPLE_MS = second;
/** Bytes that arrive in less time than this were already buffered somewhere. */
export const MIN_SAMPLE_MS = 50;
/** The half-life of the moving average (EWMA), counted only while data is flowing. */
const HALF_LIFE_MS = 2 * second;
/** A long sample below this share of the average replaces it. Players average again, and would switch down too late. */
const DROP_SHARE = 1 / 3;

/** The rate of the origin, or of all peers together, over the time in which they were sending. */
export class SendingRate {
  /** The present sample. */
  #bytes = 0;
  #ms = 0;
  /** All samples before it. */
  #weightedBytes = 0;
  #weightedMs = 0;

  /** 0 until it is measured. */
  get bytesPerSecond(): number {
    if (this.#weightedMs > 0) return (this.#weightedBytes * second) / this.#weightedMs;
    return this.#ms >= MIN_SAMPLE_MS ? (this.#bytes * second) / this.#ms : 0;
  }

  add(bytes: number, ms: number): void {
    this.#bytes += bytes;
    this.#ms += ms;
    if (this.#ms >= LONG_SAMPLE_MS) this.endSample();
  }

  endSample(): void {
    const [bytes, ms] = [this.#bytes, Math.max(MIN_SAMPLE_MS, this.#ms)];
    [this.#bytes, this.#ms] = [0, 0];
    if (bytes < MIN_SAMPLE_BYTES && ms < LONG_SAMPLE_MS) return;
    const rate = (bytes * second) / ms;
    const isDrop = ms >= LONG_SAMPLE_MS && bytes > 0 && rate < DROP_SHARE * this.bytesPerSecond;
    const kept = isDrop ? 0 : 2 ** (-ms / HALF_LIFE_MS);
    this.#weightedBytes = this.#weightedBytes * kept + bytes;
    this.#weightedMs = this.#weightedMs * kept + ms;
  }
}
