/** Fewer viewers do not fill an origin, and may all be on slow links. */
const MIN_BLAMING = 3;
/** Up to this share, viewers who find the origin slow are limited by their own links. */
const MAX_BLAMING_SHARE = 3 / 4;
/** A flash crowd: so many viewers have joined in about this time, and are this share of the audience. */
const CROWD = { viewers: 8, ms: 6000, share: 1 / 20 };

/** Tells a full origin from slow links, by how many members of a swarm blame it. */
export class OriginCensus {
  #others = 0;
  #blaming = 0;
  /** Decays exponentially. */
  #newcomers = { count: 0, at: 0 };

  get size(): number {
    return this.#others + this.#blaming;
  }

  /** A flash crowd fills an origin before earlier viewers, who get most from peers, have measured it again. */
  isFull(now: number): boolean {
    const isCrowd = this.#newcomersAt(now) >= Math.max(CROWD.viewers, CROWD.share * this.size);
    return isCrowd || (this.#blaming >= MIN_BLAMING && this.#blaming > MAX_BLAMING_SHARE * this.size);
  }

  count(blamesOrigin: boolean | undefined, change: 1 | -1): void {
    if (blamesOrigin) this.#blaming += change;
    else if (blamesOrigin === false) this.#others += change;
  }

  joined(now: number): void {
    this.#newcomers = { count: this.#newcomersAt(now) + 1, at: now };
  }

  #newcomersAt(now: number): number {
    const { count, at } = this.#newcomers;
    return count * Math.exp(Math.min(0, at - now) / CROWD.ms);
  }
}
