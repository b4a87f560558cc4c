import { MIB } from "../../base/bytes.ts";
import { second } from "../../base/time.ts";
import type { OriginSpeed } from "../../engine/io.ts";

/** A sample ends after this time or these bytes. */
const SAMPLE_MS = 200;
const SAMPLE_BYTES = 2 * MIB;
/** TCP returns to slow start after a pause of this length (RFC 5681, 4.1), for about this many round trips. */
const IDLE_MS = 200;
const SLOW_START_ROUND_TRIPS = 5;
const MAX_SLOW_START_MS = 500;
/** The weight of a new sample. */
const WEIGHT = 1 / 4;
/** The deviation that is assumed of the first sample, as a share of it. */
const FIRST_DEVIATION = 1 / 4;
/**
 * While peers keep up with an estimate the origin is idle, and one that is too low would stay. So it is trusted only so
 * long, and not at all while samples exceed it by this factor.
 */
const TRUSTED_MS = 3 * second;
const RISING = 1.25;
/** Before the first sample requests are sized for 50 Mbit/s. */
const ASSUMED_BYTES_PER_SECOND = 6_250_000;
/** The origin counts as alone while peers deliver less than this share of its bytes. */
const ALONE_SHARE = 1 / 10;
/** Alongside peers it counts as at most this many times as fast as it was alone. */
const MAX_OVER_ALONE = 1.5;

/**
 * Estimates what the origin would deliver if it had the downlink to itself, for the deadlines of files. It errs on the
 * high side: with too low an estimate a file would wait for peers that are slower than the origin, which would then
 * not be measured again.
 */
export class OriginCapacity {
  readonly #onChange: (speed: OriginSpeed) => void;
  #mean: number | undefined;
  #deviation = 0;
  /** The mean after the last sample without peers. */
  #alone: number | undefined;
  #responseMs = Number.POSITIVE_INFINITY;
  #openBodies = 0;
  #lastAt = Number.NEGATIVE_INFINITY;
  /** What is left of TCP's slow start; either ends it. */
  #slowStart = { ms: 0, bytes: 0 };
  #sample = emptySample();
  /** Since the origin's last read. */
  #peerBytes = 0;
  /** No body was open since the last read, so the next one has bytes that came at an unknown time. */
  #isResuming = false;

  constructor(onChange: (speed: OriginSpeed) => void) {
    this.#onChange = onChange;
  }

  /** Begins with what was measured before this session. The visitor may have changed networks, so a sample has to confirm it. */
  assume(bytesPerSecond: number): void {
    [this.#mean, this.#alone] = [bytesPerSecond, bytesPerSecond];
    this.#onChange({ bytesPerSecond, responseMs: 0, trustedMs: 0 });
  }

  /** A response's body begins, `responseMs` after its request. */
  begin(now: number, responseMs: number): void {
    if (this.#mean === undefined && responseMs < this.#responseMs)
      this.#onChange({ bytesPerSecond: ASSUMED_BYTES_PER_SECOND, responseMs, trustedMs: 0 });
    this.#responseMs = Math.min(this.#responseMs, responseMs);
    if (this.#openBodies++ > 0) return;
    this.#isResuming = true;
    if (now - this.#lastAt <= IDLE_MS) return;
    const ms = Math.min(MAX_SLOW_START_MS, SLOW_START_ROUND_TRIPS * this.#responseMs);
    this.#slowStart = { ms, bytes: SAMPLE_BYTES };
    this.#lastAt = now;
  }

  end(): void {
    this.#openBodies--;
  }

  originSent(bytes: number, now: number): void {
    const ms = now - this.#lastAt;
    const sample = this.#sample;
    if (this.#isStarting) {
      this.#slowStart.ms -= ms;
      this.#slowStart.bytes -= bytes;
    } else {
      sample.ms += ms;
      sample.originBytes += bytes;
      sample.peerBytes += this.#peerBytes;
      sample.sendingMs += this.#isResuming ? 0 : ms;
      sample.sendingBytes += this.#isResuming ? 0 : bytes;
    }
    this.#lastAt = now;
    this.#peerBytes = 0;
    this.#isResuming = false;
    if (sample.sendingMs >= SAMPLE_MS || sample.sendingBytes >= SAMPLE_BYTES) this.#endSample();
  }

  peersSent(bytes: number): void {
    this.#peerBytes += bytes;
  }

  get #isStarting(): boolean {
    return this.#slowStart.ms > 0 && this.#slowStart.bytes > 0;
  }

  #endSample(): void {
    const { ms, originBytes, peerBytes, sendingMs, sendingBytes } = this.#sample;
    this.#sample = emptySample();
    const origin = (sendingBytes * second) / Math.max(1, sendingMs);
    // Peers may have taken downlink that the origin could have used, unless the origin itself is the bottleneck.
    const together = ((originBytes + peerBytes) * second) / Math.max(1, ms);
    const sample = Math.max(origin, Math.min(together, MAX_OVER_ALONE * (this.#alone ?? together)));
    const trustedMs = sample > RISING * (this.#mean ?? 0) ? 0 : TRUSTED_MS;
    if (this.#mean === undefined) [this.#mean, this.#deviation] = [sample, sample * FIRST_DEVIATION];
    else {
      this.#deviation += (Math.abs(sample - this.#mean) - this.#deviation) * WEIGHT;
      this.#mean += (sample - this.#mean) * WEIGHT;
    }
    if (peerBytes < ALONE_SHARE * originBytes) this.#alone = this.#mean;
    this.#onChange({
      bytesPerSecond: this.#mean + this.#deviation / 2,
      responseMs: this.#responseMs,
      trustedMs,
    });
  }
}

/** What came in `ms`, and what the origin sent in the part of that time in which a body was open. */
function emptySample(): Record<"ms" | "originBytes" | "peerBytes" | "sendingMs" | "sendingBytes", number> {
  return { ms: 0, originBytes: 0, peerBytes: 0, sendingMs: 0, sendingBytes: 0 };
}
