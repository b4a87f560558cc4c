/** Fewer viewers do not fill an origin, and may all be on slow links. */
const MIN_BLAMING = 3;
/** Up to this share, viewers who find the origin slow are limited by their own links. */
const MAX_BLAMING_SHARE = 3 / 4;
/** The share of newcomers who find a full origin slow. */
const FULL_SHARE = 0.95;
/** The odds that raise the alarm, for each member: a larger audience has more chances of a false one. */
const ODDS_PER_MEMBER = 10;
/** The score falls by 1 in this time, so slow viewers who come one by one raise no alarm. */
const LEAK_MS = 2000;
/** Peers relieve the origin at once, so later findings are good while the cause lasts. */
const ALARM_MS = 30_000;
/**
 * If the alarm ended then, newcomers would avoid peers and fill the origin again. So it lasts while this share blames the origin. Viewers
 * on slow links have tried peers by then, and no longer do. A smaller audience may be mostly slow by chance.
 */
const LASTING_SHARE = 1 / 4;
const MIN_LASTING_SIZE = 20;

/** Tells a full origin from slow links, by how many members of a swarm blame it. */
export class OriginCensus {
  #others = 0;
  #blaming = 0;
  /** A log-likelihood ratio. */
  #score = 0;
  #joinedAt = Number.NEGATIVE_INFINITY;
  #alarmAt = Number.NEGATIVE_INFINITY;

  get size(): number {
    return this.#others + this.#blaming;
  }

  isFull(now: number): boolean {
    const areEnough = this.#blaming >= MIN_BLAMING;
    if (areEnough && this.#score >= Math.log(ODDS_PER_MEMBER * this.size))
      [this.#score, this.#alarmAt] = [0, now];
    const share = now < this.#alarmAt + ALARM_MS ? LASTING_SHARE : MAX_BLAMING_SHARE;
    if (this.size >= MIN_LASTING_SIZE && this.#blaming > share * this.size) this.#alarmAt = now;
    return now < this.#alarmAt + ALARM_MS || (areEnough && this.#blaming > MAX_BLAMING_SHARE * this.size);
  }

  count(blamesOrigin: boolean | undefined, change: 1 | -1): void {
    if (blamesOrigin) this.#blaming += change;
    else if (blamesOrigin === false) this.#others += change;
  }

  /**
   * A member's first finding, which is not counted yet. Earlier viewers get most from peers, and are the last to measure that the
   * origin has become full. So a CUSUM test (Page 1954) looks for a rise in the share of newcomers who blame it.
   */
  found(blamesOrigin: boolean, joinedAt: number): void {
    const usual = Math.min(FULL_SHARE, (this.#blaming + 1) / (this.size + 2));
    const odds = blamesOrigin ? FULL_SHARE / usual : (1 - FULL_SHARE) / (1 - usual);
    const leak = Math.max(0, joinedAt - this.#joinedAt) / LEAK_MS;
    this.#joinedAt = Math.max(this.#joinedAt, joinedAt);
    this.#score = Math.max(0, Math.max(0, this.#score - leak) + Math.log(odds));
  }
}
