import { KIB } from "../../base/bytes.ts";
import { second } from "../../base/time.ts";

/** The uplink is full if this many pings in a row are delayed by more than this. A single one may be its peer's fault. */
const SAMPLES = 3;
const QUEUE_MS = 40;
/** The rate then falls below the drain rate, far enough to empty the queue in this time, and by this share more. */
const DRAIN_MS = 1 * second;
const HEADROOM = 0.05;
/** Unless the queue is long, it falls by a bounded factor: there may have been little to send. */
const MAX_DECREASE = 8;
const LONG_QUEUE_MS = second / 2;
const MIN_BYTES_PER_SECOND = 32 * KIB;
/** A queue of our own has drained after this many decreases in a row. */
const MAX_DECREASES = 6;
/** Without a queue it grows by this share, and by this factor more at each further update. */
const FIRST_INCREASE = 0.02;
const ACCELERATION = 1.3;
/** Uploads come in bursts, which the rate limits although their mean is lower. So it grows from at most this multiple of that. */
const MAX_OVER_DRAINED = 1.2;
/**
 * The highest drain rate is remembered. Fading Wi-Fi or a busy page then lowers the rate only to one share of it, and the next
 * update without a queue raises it to the other.
 */
const PEAK_HALF_LIFE_MS = 10 * second;
const KEPT_SHARE = 0.6;
const RESUMED_SHARE = 0.8;
/** After this long without an upload, the queue counts as empty. */
const IDLE_MS = second / 2;
/** After this long without one, the rate is measured anew. Pings also wait behind the page's own downloads, which may have ended since. */
const STALE_MS = 10 * second;
const ASSUMED_BYTES_PER_SECOND = 1_000_000;

/** A point in the stream of uploads: a time, and all bytes before it. */
export interface UplinkMark {
  readonly at: number;
  readonly bytes: number;
}

/** The time between two updates of the rate. */
interface Epoch {
  readonly since: number;
  /** What had last left the queue. */
  readonly drained: UplinkMark;
  samples: number;
  minDelayMs: number;
  /** More would have been sent, had it been allowed. */
  isLimited: boolean;
}

/**
 * Delay-based congestion control for all uploads together. Each receiver limits its own requests, but several overflow the
 * router's queue. That stalls their connections, and delays all the visitor's other traffic.
 *
 * A data channel's `bufferedAmount` does not show that queue, so pings measure it, as in LEDBAT (RFC 6817). They also show how
 * fast it drains. Rates are in bytes per second.
 */
export class UplinkEstimate {
  /** All uploads so far. */
  sentBytes = 0;
  readonly #unpacedRate: number;
  #rate: number;
  #peak = 0;
  #increase = FIRST_INCREASE;
  #decreases = 0;
  /** Until when the uplink is known to be in use. */
  #busyAt = Number.NEGATIVE_INFINITY;
  #sentAt = Number.NEGATIVE_INFINITY;
  /** Undefined before the first upload. */
  #epoch: Epoch | undefined;

  /** See the option `uplinkFreeBytesPerSecond`. */
  constructor(unpacedRate: number) {
    this.#unpacedRate = unpacedRate;
    this.#rate = unpacedRate;
  }

  /** The upload rate limit; `Infinity` until there is a queue, and on a fast uplink. */
  get allowance(): number {
    return this.#rate < this.#unpacedRate ? this.#rate : Number.POSITIVE_INFINITY;
  }

  /** What the uplink can be expected to carry. */
  get bytesPerSecond(): number {
    return Math.min(this.allowance, Math.max(ASSUMED_BYTES_PER_SECOND, this.#peak));
  }

  /** What it has lately carried, which distant peers limit too. That says little while few request anything, hence the minimum. */
  provenBytesPerSecond(minBytesPerSecond: number): number {
    return Math.min(
      this.allowance,
      this.#peak ? Math.max(minBytesPerSecond, this.#peak) : ASSUMED_BYTES_PER_SECOND,
    );
  }

  /** A lower rate has not ended the delay, so it has another cause, such as a longer route. */
  get isDelayForeign(): boolean {
    return this.#decreases >= MAX_DECREASES;
  }

  /** More would have been sent now, had the allowance been larger. It has to wait until this time. */
  limited(until: number): void {
    this.#busyAt = Math.max(this.#busyAt, until);
    if (this.#epoch) this.#epoch.isLimited = true;
  }

  /** Call after the ping that precedes these bytes, if there is one. */
  sent(bytes: number, now: number): void {
    if (now > this.#sentAt + STALE_MS) this.#rate = this.#unpacedRate;
    this.#sentAt = now;
    if (!this.#epoch || now > this.#busyAt + IDLE_MS)
      this.#epoch = newEpoch(now, { at: now, bytes: this.sentBytes });
    this.#busyAt = Math.max(this.#busyAt, now);
    this.sentBytes += bytes;
  }

  /** A ping that was sent at this mark took `delayMs` longer than its connection's base round trip. */
  delayed({ at, bytes }: UplinkMark, delayMs: number, now: number): void {
    const epoch = this.#epoch;
    if (!epoch) return;
    this.#busyAt = Math.max(this.#busyAt, now + delayMs);
    // An earlier ping says nothing about the present rate.
    if (at < epoch.since) return;
    epoch.minDelayMs = Math.min(epoch.minDelayMs, delayMs);
    if (++epoch.samples < SAMPLES) return;
    const drained = { at: at + delayMs, bytes };
    const elapsedMs = Math.max(at - epoch.since, drained.at - epoch.drained.at, 1);
    const drainRate = ((bytes - epoch.drained.bytes) * second) / elapsedMs;
    this.#peak = Math.max(drainRate, this.#peak * 2 ** (-elapsedMs / PEAK_HALF_LIFE_MS));
    this.#decreases = epoch.minDelayMs > QUEUE_MS ? this.#decreases + 1 : 0;
    if (this.#decreases > 0) this.#slowDown(drainRate, epoch.minDelayMs);
    // A queue that has just begun shows only in the last sample.
    else if (epoch.isLimited && delayMs < QUEUE_MS / 2) this.#speedUp(drainRate);
    this.#epoch = newEpoch(now, drained);
  }

  #slowDown(drainRate: number, queueMs: number): void {
    const rate = this.#rate;
    const draining = Math.max(KEPT_SHARE * this.#peak, drainRate * (1 - HEADROOM - queueMs / DRAIN_MS));
    const floor = queueMs < LONG_QUEUE_MS ? rate / MAX_DECREASE : 0;
    this.#rate = Math.max(MIN_BYTES_PER_SECOND, floor, Math.min(rate, draining));
    this.#increase = FIRST_INCREASE;
  }

  #speedUp(drainRate: number): void {
    const grown = Math.min(this.#rate, MAX_OVER_DRAINED * drainRate) * (1 + this.#increase);
    this.#rate = Math.max(this.#rate, grown, RESUMED_SHARE * this.#peak);
    this.#increase = Math.min(1, ACCELERATION * this.#increase);
  }
}

function newEpoch(since: number, drained: UplinkMark): Epoch {
  return { since, drained, samples: 0, minDelayMs: Number.POSITIVE_INFINITY, isLimited: false };
}
