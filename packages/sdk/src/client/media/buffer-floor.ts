import { second } from "../../base/time.ts";
import type { Playback } from "../playback.ts";

/** Waiting for peers never takes a VOD buffer below this share of the player's target, or below this much. */
const VOD_SHARE = 2 / 3;
const MAX_VOD_FLOOR_MS = 20 * second;
/**
 * The same for the mean of a live buffer: half, and a margin for the time that players take to append a segment. The rest is all the time
 * that a segment has to reach an audience.
 */
const LIVE_SHARE = 0.55;
/**
 * After the start or a seek, the buffer may reach its floor this much later than from a fast origin alone. A slow origin
 * needs long to make up for a wrong estimate, so the delay shrinks with its spare bandwidth.
 */
const FILL_DELAY_MS = 12 * second;

/** How much must still be buffered when a segment arrives; 0 for a player that states no target. */
export function bufferFloorMs({ targetMs = 0, durationMs = 0, live }: Playback): number {
  // The mean buffer is half a segment more than what is left when one arrives.
  const floorMs = live
    ? LIVE_SHARE * (targetMs + durationMs / 2) - durationMs / 2
    : Math.min(MAX_VOD_FLOOR_MS, VOD_SHARE * targetMs);
  // A player may not know its target yet.
  return Math.max(0, floorMs) || 0;
}

/**
 * The buffer that one track must have, over time. It rises steadily from where the player starts or seeks, up to the floor.
 * Time that one segment does not spend waiting for peers is left for the next ones.
 */
export class BufferRamp {
  #requiredMs = 0;
  /** In a live stream: what earlier segments have left above the floor, or taken below it. The next ones make up for that. */
  #creditMs = 0;
  #at = 0;
  #dueInMs = Number.POSITIVE_INFINITY;

  /** How long a segment that is requested now may take. `originMs`: how long the origin alone needs for it. */
  budgetMs(playback: Playback, originMs: number, now: number): number {
    const { dueInMs, durationMs } = playback;
    const floorMs = bufferFloorMs(playback);
    if (!floorMs || !durationMs) return Number.POSITIVE_INFINITY;
    const spareShare = Math.max(0, 1 - originMs / durationMs);
    const originFillMs = (floorMs * (1 - spareShare)) / spareShare;
    const growth = floorMs / (originFillMs + spareShare * FILL_DELAY_MS);
    const startsOver = dueInMs < this.#dueInMs - durationMs;
    // Nothing was played while the first segment loaded, so the origin alone would have gained that time too.
    const gainedMs = (growth + Number(this.#dueInMs === 0)) * (now - this.#at);
    // The segment itself adds its duration.
    this.#requiredMs = startsOver ? dueInMs - durationMs : this.#requiredMs + gainedMs;
    this.#at = now;
    this.#dueInMs = dueInMs;
    return Math.max(0, dueInMs - floorMs + this.#creditMs, (dueInMs - this.#requiredMs) / (1 + growth));
  }

  /** A segment has taken this long. */
  arrived(playback: Playback, ms: number): void {
    const floorMs = bufferFloorMs(playback);
    const creditMs = this.#creditMs + playback.dueInMs - ms - floorMs;
    if (playback.live && playback.dueInMs > floorMs)
      this.#creditMs = Math.max(-floorMs / 4, Math.min(creditMs, floorMs / 2));
  }
}
