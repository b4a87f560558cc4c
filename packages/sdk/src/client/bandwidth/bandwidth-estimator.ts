import { KIB } from "../../base/bytes.ts";
import { minute, second } from "../../base/time.ts";
import type { Line, SegmentTiming } from "../playback.ts";
import type { OriginCapacity } from "./origin-capacity.ts";

/** How long the origin's rate counts after its last byte. */
const FRESH_MS = 3 * minute;

/**
 * Measures throughput while data is flowing, and the origin's time to first byte. A player's ABR gets load times that are
 * derived from this estimate: by its real load time a cached segment would look like infinite bandwidth, and one that
 * waited for peers like a bad connection.
 */
export class BandwidthEstimator {
  readonly #now: () => number;
  readonly #capacity: OriginCapacity | undefined;
  readonly #origin = new SendingRate();
  readonly #peers = new SendingRate();
  #firstByteMs: number | undefined;

  /** `capacity` is given the same observations. */
  constructor(now: () => number, capacity?: OriginCapacity) {
    this.#now = now;
    this.#capacity = capacity;
  }

  /** The origin responded to a request that was made at `requestedAt`: a body follows until `originEnded`. */
  originResponded(requestedAt: number): void {
    const ms = this.#now() - requestedAt;
    this.#addFirstByte(ms);
    this.#origin.begin(this.#now());
    this.#capacity?.begin(this.#now(), ms);
  }

  /** A body resumes after backpressure, for which `originEnded` was called. */
  originResumed(): void {
    this.#origin.begin(this.#now());
    this.#capacity?.begin(this.#now(), Number.POSITIVE_INFINITY);
  }

  originSent(bytes: number): void {
    this.#origin.add(bytes, this.#now());
    this.#capacity?.originSent(bytes, this.#now());
  }

  originEnded(): void {
    this.#origin.end(this.#now());
    this.#capacity?.end();
  }

  /** A player's own request has ended. */
  originLoaded(bytes: number, { firstByteMs, bodyMs }: SegmentTiming): void {
    this.#addFirstByte(firstByteMs);
    this.#origin.addSample(bytes, bodyMs, this.#now());
  }

  /** The last of these bytes arrived `ageMs` ago. */
  peersSent(bytes: number, ageMs = 0): void {
    this.#peers.add(bytes, this.#now() - ageMs);
    this.#capacity?.peersSent(bytes);
  }

  /**
   * Undefined until anything was measured. The origin's rate counts while it is fresh, because the origin is the
   * fallback when peers leave; after that, faster peers may raise the estimate.
   */
  get estimate(): Line | undefined {
    const { bytesPerSecond: origin, lastAt } = this.#origin;
    const isFresh = origin > 0 && this.#now() - lastAt < FRESH_MS;
    const bytesPerSecond = isFresh ? origin : Math.max(origin, this.#peers.bytesPerSecond);
    return bytesPerSecond > 0 ? { bytesPerSecond, firstByteMs: this.#firstByteMs ?? 0 } : undefined;
  }

  #addFirstByte(ms: number): void {
    this.#firstByteMs = this.#firstByteMs === undefined ? ms : (this.#firstByteMs + ms) / 2;
  }
}

/** After a longer pause between two chunks of peers, nothing had been requested, ms. */
const MAX_GAP_MS = 400;
/** A sample that is smaller and shorter than these says nothing: most are requests that were cancelled immediately. */
const MIN_SAMPLE_BYTES = 16 * KIB;
const LONG_SAMPLE_MS = second;
/** Bytes that arrive in less time than this were already buffered somewhere. */
const MIN_SAMPLE_MS = 50;
/** The half-life of the moving average (EWMA), counted only while data is flowing. */
const HALF_LIFE_MS = 2 * second;

/** The rate of the origin, or of all peers together, over the time in which they sent. */
class SendingRate {
  #openBodies = 0;
  #lastAt = Number.NEGATIVE_INFINITY;
  /** The present sample. */
  #bytes = 0;
  #ms = 0;
  /** All samples before it. */
  #weightedBytes = 0;
  #weightedMs = 0;

  /** When something last came; `-Infinity` before. */
  get lastAt(): number {
    return this.#lastAt;
  }

  get bytesPerSecond(): number {
    if (this.#weightedMs > 0) return (this.#weightedBytes * second) / this.#weightedMs;
    return this.#ms >= MIN_SAMPLE_MS ? (this.#bytes * second) / this.#ms : 0;
  }

  /** A body begins: until its `end`, each pause counts. */
  begin(now: number): void {
    // Time in which no body was open does not count.
    if (this.#openBodies === 0) this.#lastAt = now;
    this.#openBodies++;
  }

  end(now: number): void {
    this.#addTime(now);
    this.#openBodies--;
    if (this.#openBodies === 0) this.#endSample();
  }

  add(bytes: number, now: number): void {
    // The bytes after a pause that does not count came during it, so they do not count either.
    if (!this.#addTime(now)) return;
    this.#bytes += bytes;
    if (this.#ms >= LONG_SAMPLE_MS) this.#endSample();
  }

  /** A body that was timed elsewhere. */
  addSample(bytes: number, ms: number, now: number): void {
    if (this.#openBodies === 0) this.#lastAt = now;
    this.#weigh(bytes, ms);
  }

  /** Adds the time since the last bytes, and returns whether it counts. */
  #addTime(now: number): boolean {
    const gap = now - this.#lastAt;
    const counts = this.#openBodies > 0 || gap <= MAX_GAP_MS;
    if (counts) this.#ms += gap;
    this.#lastAt = now;
    return counts;
  }

  #endSample(): void {
    this.#weigh(this.#bytes, this.#ms);
    this.#bytes = 0;
    this.#ms = 0;
  }

  #weigh(bytes: number, sampleMs: number): void {
    if (bytes < MIN_SAMPLE_BYTES && sampleMs < LONG_SAMPLE_MS) return;
    const ms = Math.max(MIN_SAMPLE_MS, sampleMs);
    const kept = 2 ** (-ms / HALF_LIFE_MS);
    this.#weightedBytes = this.#weightedBytes * kept + bytes;
    this.#weightedMs = this.#weightedMs * kept + ms;
  }
}
