import { minute, second } from "../../base/time.ts";
import { SendingRate } from "./sending-rate.ts";

/** Peers count for this long after the last byte that was exchanged with them. */
const SHARING_MS = 30 * second;
/** Short transfers are bound by round trips, so the larger segments of a higher rendition come faster. */
const HEADROOM = 1.5;
/** After a longer pause between two uploads, nothing had been requested. */
const MAX_GAP_MS = 200;
/** How long a late segment caps the estimate. Each further failed attempt multiplies that, so that ABR does not flap. */
const FIRST_HOLD_MS = 10 * second;
const HOLD_GROWTH = 4;
const MAX_HOLD_MS = 5 * minute;

/**
 * What a player can expect of peers. Their rate shows what their connections carry, but not whether the origin can feed them
 * a higher rendition. Only an attempt shows that, so a segment that comes late sets a ceiling.
 */
export class SwarmBandwidth {
  readonly #rate = new SendingRate();
  readonly #uploads = new SendingRate();
  #sharedAt = Number.NEGATIVE_INFINITY;
  #ceiling = { bytesPerSecond: 0, until: Number.NEGATIVE_INFINITY, holdMs: 0 };

  /** The peers' rate while requests to them were pending; 0 until it is measured. */
  get measured(): number {
    return this.#rate.bytesPerSecond || this.#uploads.bytesPerSecond;
  }

  isSharing(now: number): boolean {
    return now < this.#sharedAt + SHARING_MS;
  }

  /** Bytes per second; 0 without peers. */
  expected(now: number): number {
    const rate = this.isSharing(now) ? HEADROOM * this.measured : 0;
    return now < this.#ceiling.until ? Math.min(rate, this.#ceiling.bytesPerSecond) : rate;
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

  /** A player's segment is complete. `isLate`: it has used up its budget. */
  loaded(bytesPerSecond: number, isLate: boolean, now: number): void {
    this.#rate.endSample();
    if (!isLate) return;
    let { holdMs, until } = this.#ceiling;
    if (now >= until + MAX_HOLD_MS) holdMs = FIRST_HOLD_MS;
    else if (now >= until) holdMs = Math.min(MAX_HOLD_MS, HOLD_GROWTH * holdMs);
    this.#ceiling = { bytesPerSecond, until: now + holdMs, holdMs };
  }
}
