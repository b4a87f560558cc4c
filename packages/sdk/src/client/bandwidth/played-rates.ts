import { second } from "../../base/time.ts";
import { MIN_SAMPLE_MS } from "./sending-rate.ts";

/** A shorter segment, as at a high playback rate, counts as this long: no measurement could show any headroom for it. */
const MIN_DURATION_MS = 3 * MIN_SAMPLE_MS;
/** The weight of a new segment in the mean. A larger one may begin a higher rendition, and counts twice. */
const WEIGHT = 1 / 4;
/** Players start low, so a first segment counts as HD video, if the ladder has that. 2.5 Mbit/s. */
const START_BYTES_PER_SECOND = 312_500;
/** A player that loads nothing for two segments and this long has paused or ended. */
const IDLE_MS = 2 * second;

interface Segment {
  readonly playlist?: string | undefined;
  readonly lengthBytes: number;
  readonly topBitrate?: number | undefined;
}

/** What a page's players need together, in bytes per second. */
export interface PlayedRates {
  readonly played: number;
  /** If each played the highest rendition of its ladder. */
  readonly top: number;
  /** Without the player that needs most. */
  readonly others: number;
}

/** Follows the bit rates of a page's players, by the sizes of their segments: a playlist may declare many times as much. */
export class Players {
  readonly #byPlaylist = new Map<string | undefined, Record<"mean" | "played" | "top" | "idleAt", number>>();

  loaded({ playlist, lengthBytes, topBitrate = 0 }: Segment, durationMs: number, now: number): PlayedRates {
    const countedMs = Math.max(durationMs, MIN_DURATION_MS);
    const current = (lengthBytes * second) / countedMs;
    const before = this.#byPlaylist.get(playlist)?.mean;
    const mean = before ? before + (current - before) * WEIGHT * (current > before ? 2 : 1) : current;
    const ownTop = ((topBitrate / 8) * durationMs) / countedMs || mean;
    this.#byPlaylist.set(playlist, {
      mean,
      played: before ? mean : Math.max(mean, Math.min(ownTop, START_BYTES_PER_SECOND)),
      top: ownTop,
      idleAt: now + 2 * durationMs + IDLE_MS,
    });
    let [played, top, most] = [0, 0, 0];
    for (const [key, one] of this.#byPlaylist)
      if (one.idleAt < now) this.#byPlaylist.delete(key);
      else [played, top, most] = [played + one.played, top + one.top, Math.max(most, one.played)];
    return { played, top, others: played - most };
  }
}
