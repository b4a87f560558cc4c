import { KIB } from "../../base/bytes.ts";
import { second } from "../../base/time.ts";
import { CHUNK_BYTES } from "../../content/limits.ts";

/** See `EngineOptions`. */
interface UplinkOptions {
  readonly uplinkStartBytesPerSecond: number;
  readonly uplinkShare: number;
  readonly uplinkFreeBytesPerSecond: number;
}

/*
 * An epoch is the time between two updates of the estimate. Without a queue, an update needs SAMPLES and EPOCH_MS, or
 * LONG_EPOCH_MS; in slow start, START_EPOCH_MS.
 */
const SAMPLES = 4;
const EPOCH_MS = second / 4;
const START_EPOCH_MS = second / 50;
const LONG_EPOCH_MS = 2 * second;
/** With a queue the update comes sooner, but a rate can be measured only from this many drained bytes. */
const CONGESTED_EPOCH_MS = second / 20;
const MEASURABLE_BYTES = 128 * KIB;

/**
 * The uplink is full if the queue takes longer than this to drain. The bounds are most of a chunk, and a few chunks.
 */
const QUEUE_MS = second / 10;
const MIN_QUEUE_BYTES = 48 * KIB;
const MAX_QUEUE_BYTES = 256 * KIB;
/** With its header, and a few small frames. */
const ONE_CHUNK_BYTES = CHUNK_BYTES + 2 * KIB;
/** The queue is measured from its lowest level in this many epochs. */
const FLOOR_EPOCHS = 4;

/**
 * In slow start the connections may be in their own slow start. The uplink is not full yet while it drains this share
 * of the tried rate, and `GAIN` times as much as at the last update.
 */
const MIN_DRAINED_SHARE = 0.25;
const GAIN = 1.25;
/** The estimate grows by PROBE in the first epoch without a queue, and by half as much again in each that follows. */
const PROBE = 0.01;
const PROBE_GROWTH = 1.5;
const MAX_PROBE = 1;
/**
 * Uploads also wait while a queue drains, which shows no demand. So no probe exceeds this many times the drain rate.
 */
const MAX_OVER_MEASURED = 5;
/** After a decrease on weak evidence, growth resumes as if after this many epochs without a queue. */
const RECOVERY_EPOCHS = 8;
/** Recovery epochs need fewer samples: at a wrongly low rate, each sample takes a second. */
const RECOVERY_SAMPLES = 2;
/** One bad epoch may be a peer's fault, so one decrease keeps at least this share of the estimate. */
const MIN_KEPT_SHARE = 0.7;
const MIN_BYTES_PER_SECOND = 32 * KIB;

/** A page whose timers fire this late is busy. */
const LATE_MS = 30;
/** The share of the measured lateness that is kept from one epoch to the next. */
const LATENESS_DECAY = 0.8;

/**
 * Estimates the uplink's bandwidth from how fast the send buffers drain, and paces uploads below it. A full uplink
 * would cause bufferbloat for all the visitor's other traffic.
 *
 * We see the queue itself, so its length stands for the delay that LEDBAT measures (RFC 6817). Slow start ends when a
 * queue builds up. From then on uploads use a share of the drain rate, and probe upwards while there is no queue, as
 * BBR does (Cardwell et al. 2016). A slow receiver has a queue too, but a constant one, so only the excess over the
 * recent minimum counts.
 *
 * A busy page sees its queues late: they may have drained and refilled since. There, a queue counts only if it persists
 * for a whole epoch, as in CoDel (RFC 8289). The same holds for a single chunk on any page, because a channel reports
 * it until just after its last byte has left.
 */
export class UplinkEstimate {
  readonly #options: UplinkOptions;
  #starting = true;
  /** The estimated bandwidth; in slow start, the rate being tried. Bytes per second. */
  #capacity: number;
  /** The total send queue at the last sample, and the bytes added since. */
  #queuedBytes = 0;
  #sentBytes = 0;
  /** When this epoch began. */
  #epochAt = Number.NaN;
  #drainedBytes = 0;
  #samples = 0;
  /** The shortest queue of this epoch, with the one at its start and without. */
  #floor = 0;
  #lowest = Number.POSITIVE_INFINITY;
  /** `#floor` of the last epochs, and its all-time minimum. */
  readonly #floors: number[] = [];
  #minFloor = Number.POSITIVE_INFINITY;
  /** More would have been sent in this epoch, had it been allowed. */
  #limited = false;
  /** No epoch was without a queue since slow start ended. */
  #isFirstQueue = true;
  /** Consecutive epochs without a queue. */
  #cleanEpochs = 0;
  /** What drained in the last epoch with a queue, bytes per second. */
  #congestedRate = 0;
  /** How late the page's timers fire. */
  #lateMs = 0;

  constructor(options: UplinkOptions) {
    this.#options = options;
    this.#capacity = options.uplinkStartBytesPerSecond;
  }

  /** The upload rate limit in bytes per second; `Infinity` if the uplink is so fast that backpressure is enough. */
  get allowance(): number {
    if (this.#isUnpaced) return Number.POSITIVE_INFINITY;
    return this.#starting ? this.#capacity : this.#capacity * this.#options.uplinkShare;
  }

  /** More would have been sent now, had the allowance been larger. */
  limited(): void {
    this.#limited = true;
  }

  /** A timer for the next upload fired this much too late. */
  late(ms: number): void {
    this.#lateMs = Math.max(this.#lateMs, ms);
  }

  /** Bytes were handed to a channel. */
  sent(bytes: number): void {
    this.#sentBytes += bytes;
  }

  /** Samples the total send queue. Returns how many bytes must drain before anything else is sent. */
  queued(bytes: number, now: number): number {
    this.#drainedBytes += Math.max(0, this.#queuedBytes + this.#sentBytes - bytes);
    // Small chunks must not shorten the epochs: a queue that grows slowly would then pass for a constant one.
    this.#samples += Math.min(1, (this.#sentBytes || CHUNK_BYTES) / CHUNK_BYTES);
    this.#queuedBytes = bytes;
    this.#sentBytes = 0;
    this.#floor = Math.min(this.#floor, bytes);
    if (Number.isNaN(this.#epochAt)) return this.#startEpoch(now);
    const elapsedMs = now - this.#epochAt;
    this.#lowest = Math.min(this.#lowest, bytes);
    const busy = this.#lateMs > LATE_MS;
    // Slow start is over before a peer can turn out to be slow, so any queue in it is of our making: all epochs count.
    const floor = Math.min(this.#floor, this.#starting ? this.#minFloor : Math.min(...this.#floors));
    const mustLast = busy || (!this.#starting && bytes - floor <= ONE_CHUNK_BYTES);
    const above = (mustLast ? this.#lowest : bytes) - floor;
    const limit = Math.min(
      this.#starting ? MAX_QUEUE_BYTES / 2 : MAX_QUEUE_BYTES,
      Math.max(MIN_QUEUE_BYTES, (this.#capacity * QUEUE_MS) / second),
    );
    if (above > limit) {
      if (
        elapsedMs < this.#congestedAfterMs(busy) ||
        (this.#drainedBytes < MEASURABLE_BYTES && elapsedMs < second)
      )
        return this.#starting && !this.#isUnpaced ? above : 0;
      // No uplink is that slow, so the receiver is gone.
      return this.#drainedBytes === 0 ? this.#startEpoch(now) : this.#congested(above, elapsedMs, now);
    }
    const samples = this.#cleanEpochs >= RECOVERY_EPOCHS ? RECOVERY_SAMPLES : SAMPLES;
    const enough = this.#samples >= samples || elapsedMs >= LONG_EPOCH_MS;
    if (this.#starting ? elapsedMs < START_EPOCH_MS : !enough || elapsedMs < EPOCH_MS) return 0;
    const measured = (this.#drainedBytes * second) / elapsedMs;
    this.#isFirstQueue = this.#starting;
    if (above > limit / 2) this.#cleanEpochs = 0;
    else if (this.#limited) this.#probe(measured);
    this.#capacity = Math.max(this.#capacity, measured);
    return this.#startEpoch(now);
  }

  get #isUnpaced(): boolean {
    return this.#capacity >= this.#options.uplinkFreeBytesPerSecond;
  }

  /** How long a queue has to last before the uplink counts as full. */
  #congestedAfterMs(busy: boolean): number {
    // Even on a fast uplink, connections pause for a second or more after lost packets.
    if (this.#isUnpaced) return LONG_EPOCH_MS;
    return busy ? EPOCH_MS : CONGESTED_EPOCH_MS;
  }

  #congested(above: number, elapsedMs: number, now: number): number {
    const measured = (this.#drainedBytes * second) / elapsedMs;
    const gained = measured > GAIN * this.#congestedRate && measured > MIN_DRAINED_SHARE * this.#capacity;
    this.#congestedRate = measured;
    const fell = measured < MIN_KEPT_SHARE * this.#capacity;
    if (this.#starting && gained) return this.#startEpoch(now);
    this.#capacity = Math.max(
      MIN_BYTES_PER_SECOND,
      measured,
      this.#starting || this.#isUnpaced ? 0 : this.#capacity * MIN_KEPT_SHARE,
    );
    // The first queue is weak evidence, and one slow peer may cause a deep drop. Recover quickly from both.
    this.#cleanEpochs = this.#isFirstQueue || fell ? RECOVERY_EPOCHS : 0;
    this.#starting = false;
    this.#startEpoch(now);
    // A chunk counts until its last byte has left, so half of one is gone already. And a wrong measurement must not stop
    // uploads for longer than it takes to make a better one.
    return this.#isUnpaced ? 0 : Math.max(0, Math.min(above - CHUNK_BYTES / 2, this.#capacity));
  }

  #probe(measured: number): void {
    const step = this.#starting ? MAX_PROBE : Math.min(MAX_PROBE, PROBE * PROBE_GROWTH ** this.#cleanEpochs);
    const capacity = this.#capacity;
    this.#capacity = Math.min(capacity * (1 + step), Math.max(capacity, MAX_OVER_MEASURED * measured));
    this.#cleanEpochs++;
  }

  /** Returns 0: nothing has to drain first. */
  #startEpoch(now: number): number {
    this.#floors.push(this.#floor);
    if (this.#floors.length > FLOOR_EPOCHS) this.#floors.shift();
    this.#minFloor = Math.min(this.#minFloor, this.#floor);
    this.#floor = this.#queuedBytes;
    this.#lowest = Number.POSITIVE_INFINITY;
    this.#lateMs *= LATENESS_DECAY;
    this.#epochAt = now;
    this.#drainedBytes = 0;
    this.#samples = 0;
    this.#limited = false;
    return 0;
  }
}
