/** An engine that has not started after this many segments perhaps never will. */
const MAX_WAITING = 6;

/** Limits the segments that are held in memory for an engine that is starting. */
export class WaitingSegments {
  #count = 0;

  /** Resolves when the start has ended, in whatever way; immediately, with false, if too many wait already. */
  async hold(start: Promise<unknown>): Promise<boolean> {
    if (this.#count >= MAX_WAITING) return false;
    this.#count++;
    await start.catch(() => undefined);
    this.#count--;
    return true;
  }
}
