import { KIB } from "../../../base/bytes.ts";
import { second } from "../../../base/time.ts";

/** A chunk that arrived. */
export interface Delivery {
  readonly at: number;
  readonly bytes: number;
  /** From its request until now. */
  readonly responseMs: number;
}

/** How far back the detector looks. */
export const OBSERVATION_MS = 3 * second;
/** Loss costs little on a shorter round trip, and above this bandwidth the CPU is the likelier limit. */
const MIN_RTT_MS = 10;
const MAX_BYTES_PER_SECOND = 5_000_000;
/** Requests queue when their median response time is this many round trips. */
const QUEUED_RTTS = 1.75;
/** Bandwidth is sampled over at least this time and this share of a round trip, which hides a busy thread's jitter. */
const SAMPLE_MS = 60;
const SAMPLE_RTTS = 0.6;
const MIN_SAMPLES = 5;
/** Bandwidth is steady when it is within `STEADY_RANGE` of its median for `STEADY_SHARE` of the time. */
const STEADY_RANGE = 0.2;
const STEADY_SHARE = 0.7;
/** Chunks are evenly spaced when `PACED_SHARE` of their gaps are within `PACED_RANGE` of the median. */
const PACED_RANGE = 0.12;
const PACED_SHARE = 0.55;
const MIN_GAPS = 15;
const PACED_MEMORY_MS = 3 * second;
/** Gaps of about one or two round trips. */
const WINDOW_PACED_RTTS = [
  [0.82, 1.25],
  [1.8, 2.25],
] as const;
/** With more than this in a round trip, a busy CPU looks like rare loss, so the signs have to last for `CONFIRM_MS`. */
const SMALL_WINDOW_BYTES = 36 * KIB;
const CONFIRM_MS = 6 * second;

/**
 * Infers from the timing of chunks that packet loss limits a connection, as WebRTC reports no loss for data channels.
 * Requests queue behind any limit. But a full link or an upload limit delivers at a steady rate, while SCTP under loss
 * halves its window again and again, and stalls for each retransmission. An overloaded CPU can look the same, as can an
 * uplink of 2 Mbit/s or less whose queue overflows.
 */
export class LossDetector {
  #deliveries: Delivery[] = [];
  #rttMs = Number.POSITIVE_INFINITY;
  #pacedAt = Number.NEGATIVE_INFINITY;
  #lossSince: number | undefined;
  #isLossLimited = false;

  addRoundTrip(ms: number): void {
    this.#rttMs = Math.min(this.#rttMs, ms);
  }

  add(delivery: Delivery): void {
    this.addRoundTrip(delivery.responseMs);
    this.#deliveries.push(delivery);
  }

  /** Forgets the chunks that are older than `OBSERVATION_MS`, and judges the others. */
  advance(now: number): void {
    this.#deliveries = this.#deliveries.filter(({ at }) => at > now - OBSERVATION_MS);
    const { bytesPerSecond } = this;
    const isInRange = this.#rttMs >= MIN_RTT_MS && bytesPerSecond <= MAX_BYTES_PER_SECOND;
    if (isInRange && this.#isPacedByLink()) this.#pacedAt = now;
    const showsLoss = isInRange && now >= this.#pacedAt + PACED_MEMORY_MS && this.#isQueuedAndUnsteady();
    this.#lossSince = showsLoss ? (this.#lossSince ?? now) : undefined;
    const isWindowSmall = (bytesPerSecond * this.#rttMs) / second < SMALL_WINDOW_BYTES;
    this.#isLossLimited =
      this.#lossSince !== undefined && (isWindowSmall || now >= this.#lossSince + CONFIRM_MS);
  }

  get bytesPerSecond(): number {
    return (sum(this.#deliveries.map(({ bytes }) => bytes)) * second) / OBSERVATION_MS;
  }

  get isLossLimited(): boolean {
    return this.#isLossLimited;
  }

  /** A full link spaces chunks evenly, also while its own queue drops packets. A small window does so by round trips. */
  #isPacedByLink(): boolean {
    const gaps = this.#deliveries.slice(1).map(({ at }, before) => at - (this.#deliveries[before]?.at ?? at));
    const usual = median(gaps);
    const rtts = usual / this.#rttMs;
    if (gaps.length < MIN_GAPS || WINDOW_PACED_RTTS.some(([from, to]) => rtts > from && rtts < to))
      return false;
    return (
      gaps.filter((gap) => Math.abs(gap - usual) < PACED_RANGE * usual).length >= PACED_SHARE * gaps.length
    );
  }

  #isQueuedAndUnsteady(): boolean {
    const samples = this.#samples();
    const responseMs = median(this.#deliveries.map((delivery) => delivery.responseMs));
    if (samples.length < MIN_SAMPLES || responseMs < QUEUED_RTTS * this.#rttMs) return false;
    const usual = median(samples.map(({ rate }) => rate));
    const steady = samples.filter(({ rate }) => Math.abs(rate - usual) < STEADY_RANGE * usual);
    return sum(steady.map(({ ms }) => ms)) < STEADY_SHARE * sum(samples.map(({ ms }) => ms));
  }

  /** Each sample ends with a chunk, so that a slow link's few chunks are not cut unevenly. */
  #samples(): { readonly rate: number; readonly ms: number }[] {
    const samples = [];
    let start = this.#deliveries[0]?.at ?? 0;
    let bytes = 0;
    for (const delivery of this.#deliveries.slice(1)) {
      bytes += delivery.bytes;
      const ms = delivery.at - start;
      if (ms < Math.max(SAMPLE_MS, SAMPLE_RTTS * this.#rttMs)) continue;
      samples.push({ rate: bytes / ms, ms });
      start = delivery.at;
      bytes = 0;
    }
    return samples;
  }
}

function sum(values: readonly number[]): number {
  return values.reduce((total, value) => total + value, 0);
}

function median(values: number[]): number {
  return values.sort((a, b) => a - b)[values.length >> 1] ?? 0;
}
