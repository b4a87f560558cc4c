/** Fewer viewers do not fill an origin, and may all be on slow links. */
const MIN_BLAMING = 3;
/** Up to this share, viewers who find the origin slow are limited by their own links. */
const MAX_BLAMING_SHARE = 3 / 4;
/** The latest findings count once they are this many times likelier beside a full origin than in the audience so far. */
const ALARM = Math.log(1000);
/** Peers relieve the origin at once, so later findings are good while its cause lasts. */
const ALARM_MS = 30_000;

/** Tells a full origin from slow links, by how many members of a swarm blame it. */
export class OriginCensus {
  #others = 0;
  #blaming = 0;
  /** A log-likelihood ratio. */
  #score = 0;
  #alarmAt = Number.NEGATIVE_INFINITY;

  get size(): number {
    return this.#others + this.#blaming;
  }

  isFull(now: number): boolean {
    const areEnough = this.#blaming >= MIN_BLAMING;
    if (areEnough && this.#score >= ALARM) [this.#score, this.#alarmAt] = [0, now];
    return now < this.#alarmAt + ALARM_MS || (areEnough && this.#blaming > MAX_BLAMING_SHARE * this.size);
  }

  count(blamesOrigin: boolean | undefined, change: 1 | -1): void {
    if (blamesOrigin) this.#blaming += change;
    else if (blamesOrigin === false) this.#others += change;
  }

  /**
   * A member has a new finding, which is not counted yet. Earlier viewers get most from peers, and are the last to measure that the
   * origin has become full. So a CUSUM test (Page 1954) looks for a rise in the share of those who blame it.
   */
  found(blamesOrigin: boolean): void {
    const usual = Math.min(MAX_BLAMING_SHARE, (this.#blaming + 1) / (this.size + 2));
    const odds = blamesOrigin ? MAX_BLAMING_SHARE / usual : (1 - MAX_BLAMING_SHARE) / (1 - usual);
    this.#score = Math.max(0, this.#score + Math.log(odds));
  }
}
