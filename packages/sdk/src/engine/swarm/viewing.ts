import { minute, second } from "../../base/time.ts";
import type { Playing } from "../../protocol/signaling/announce.ts";

/** The interval of announces for more sources. It doubles while they bring too few. */
const FIRST_SEARCH_MS = 2 * second;
const LAST_SEARCH_MS = 2 * minute;
/** A position goes stale fastest while it is close to the start, where most viewers are. */
const FIRST_UPDATE_MS = 10 * second;
/** Longer than any segment. */
const IDLE_MS = 30 * second;

/** The time in which the page's player loads one content, and when to announce during it. */
export class Viewing {
  /** When it ends, unless the player requests another segment. */
  idleAt = 0;
  /** The tracker has paired us with a viewer of our track, so it tells them from others. */
  hasMatches = false;
  #track: number;
  #startedAt: number;
  #searchMs = FIRST_SEARCH_MS;
  #searchAt: number;
  #updateAt: number;

  constructor(track: number, now: number) {
    this.#track = track;
    this.#startedAt = now;
    this.#searchAt = now;
    this.#updateAt = now;
  }

  /** The player has requested a segment. True if that is worth an announce. */
  requested(playing: Playing, lacksSources: boolean, now: number): boolean {
    if (playing.track !== this.#track) [this.#startedAt, this.#updateAt] = [now, now];
    this.#track = playing.track;
    this.idleAt = now + IDLE_MS;
    if (!lacksSources || now === this.#startedAt) this.#searchMs = FIRST_SEARCH_MS;
    if (now < this.#updateAt && !(lacksSources && now >= this.#searchAt)) return false;
    const playedMs = Math.max(FIRST_UPDATE_MS, now - this.#startedAt);
    this.#updateAt = playing.segment === undefined ? Number.POSITIVE_INFINITY : now + playedMs;
    this.#searchAt = now + this.#searchMs;
    this.#searchMs = Math.min(LAST_SEARCH_MS, 2 * this.#searchMs);
    return true;
  }
}
