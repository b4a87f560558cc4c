import type { PieceIndex } from "./indexeddb-records.ts";

/** Of the quota: for a title's beginning, which every newcomer needs. */
const BEGINNING_SHARE = 1 / 4;
/** With the segments after it that no peer has read. One that has been read has a second copy, and makes room for a later one. */
const UNREAD_SHARE = 3 / 4;

/**
 * The segments that this page's own writes do not evict. Plain LRU would keep only the latest of a long title, which are of no
 * use to a viewer who is far behind. Nothing of this is stored: for other pages they are records like any other.
 */
export class SparedSegments {
  /** In the order in which they were first played. */
  readonly #segments = new Map<string, { readonly title: unknown; isRead?: true }>();
  #playing: unknown;

  /** `title`: any value that is the same for the segments of one title. A read for the page's own player is forgotten. */
  played(key: string, title: unknown): void {
    this.#playing = title;
    this.#segments.set(key, { title });
  }

  read(key: string): void {
    const segment = this.#segments.get(key);
    if (segment) segment.isRead = true;
  }

  /** Returns the earliest that fit, first those of the title being played. The others are spared no longer. */
  within(quotaBytes: number, index: PieceIndex): Pick<ReadonlySet<string>, "has"> {
    let bytes = 0;
    for (const isPlaying of [true, false])
      for (const [key, { title, isRead }] of this.#segments) {
        if ((title === this.#playing) !== isPlaying) continue;
        const withIt = bytes + (index.get(key)?.sizeBytes ?? 0);
        if (withIt <= quotaBytes * (isRead ? BEGINNING_SHARE : UNREAD_SHARE)) bytes = withIt;
        else this.#segments.delete(key);
      }
    return this.#segments;
  }
}
