import { minute, second } from "../../base/time.ts";
import { SendingRate } from "./sending-rate.ts";

/** Peers count for this long after the last byte that was exchanged with them. */
const SHARING_MS = 1 * minute;
/** Longer than a usual segment. */
const STALE_MS = 6 * second;
/** Short transfers are bound by round trips, so the larger segments of a higher rendition come faster. */
const HEADROOM = 1.5;
/** After a longer pause between two uploads, nothing had been requested. */
const MAX_GAP_MS = 200;
/** The ceiling doubles in this time. Each further failed attempt multiplies that, so that ABR does not flap. */
const FIRST_DOUBLING_MS = 6 * second;
const BACKOFF = 4;
const MAX_DOUBLING_MS = 3 * minute;
/** Late segments this close together are one failed attempt, and those this far apart are unrelated. */
const ATTEMPT_MS = 10 * second;
const FORGET_MS = 10 * minute;
const MIN_CEILING_BYTES_PER_SECOND = 25_000;
/** A rate this many times below the peak shows slow peers or a starved page, and one that has grown by this factor their end. */
const COLLAPSE = 4;
const RECOVERY = 2;
/** A ceiling this many times above the peak has long allowed the next attempt, which has succeeded. */
const OUTGROWN = 4;

/**
 * What a player can expect of peers. Their rate shows what their connections carry, but not whether the origin can feed them
 * a higher rendition. Only an attempt shows that, so a segment that comes late sets a ceiling. It ends with its cause.
 */
export class SwarmBandwidth {
  readonly #rate = new SendingRate();
  readonly #uploads = new SendingRate();
  #sharedAt = Number.NEGATIVE_INFINITY;
  /** The highest measured rate, and the lowest since the last late segment. */
  #peak = 0;
  #lowest = 0;
  #ceiling: Readonly<Record<"bytesPerSecond" | "at" | "doublingMs", number>> | undefined;

  /** The peers' rate while requests to them were pending; 0 until it is measured. */
  get measured(): number {
    return this.#rate.bytesPerSecond || this.#uploads.bytesPerSecond;
  }

  isSharing(now: number): boolean {
    return now < this.#sharedAt + SHARING_MS;
  }

  /**
   * Bytes per second; 0 without peers. Beside a full origin, a viewer who is alone in its rendition could not measure
   * them again, so it returns to their best rate.
   */
  expected(now: number, isOriginFull = false): number {
    const isStale = isOriginFull && now > this.#sharedAt + STALE_MS;
    const rate = isStale ? Math.max(this.#peak, this.measured) : this.measured;
    return Math.min(this.isSharing(now) ? HEADROOM * rate : 0, this.#ceilingAt(now));
  }

  received(bytes: number, busyMs: number, now: number): void {
    this.#rate.add(bytes, busyMs);
    this.#sharedAt = now;
  }

  /** The first viewer to request each live segment only ever uploads, and a downlink is no slower than its uplink. */
  uploaded(bytes: number, gapMs: number, now: number): void {
    this.#uploads.add(bytes, Math.min(MAX_GAP_MS, gapMs));
    this.#sharedAt = now;
  }

  /** The last peer has left. */
  left(): void {
    this.#sharedAt = Number.NEGATIVE_INFINITY;
  }

  /** A player's segment has ended. `isLate`: it has used up its budget. */
  loaded(bytesPerSecond: number, isLate: boolean, now: number): void {
    this.#rate.endSample();
    const { measured } = this;
    const peak = Math.max(this.#peak, measured);
    const lowest = isLate ? measured : Math.min(this.#lowest, measured);
    [this.#peak, this.#lowest] = [peak, lowest];
    if (isLate) return this.#setCeiling(bytesPerSecond, now);
    const hasRecovered = COLLAPSE * lowest < peak && measured > Math.max(RECOVERY * lowest, peak / COLLAPSE);
    if (hasRecovered || this.#ceilingAt(now) > OUTGROWN * peak) this.#ceiling = undefined;
  }

  #ceilingAt(now: number): number {
    const ceiling = this.#ceiling;
    return ceiling
      ? ceiling.bytesPerSecond * 2 ** ((now - ceiling.at) / ceiling.doublingMs)
      : Number.POSITIVE_INFINITY;
  }

  #setCeiling(bytesPerSecond: number, now: number): void {
    let { doublingMs, at } = this.#ceiling ?? { doublingMs: FIRST_DOUBLING_MS, at: now };
    if (now >= at + FORGET_MS) doublingMs = FIRST_DOUBLING_MS;
    else if (now >= at + ATTEMPT_MS) doublingMs = Math.min(MAX_DOUBLING_MS, BACKOFF * doublingMs);
    this.#ceiling = {
      bytesPerSecond: Math.max(MIN_CEILING_BYTES_PER_SECOND, bytesPerSecond),
      at: now,
      doublingMs,
    };
  }
}
