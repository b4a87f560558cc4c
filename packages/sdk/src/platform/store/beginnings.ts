import type { PieceIndex } from "./indexeddb-records.ts";

/**
 * The first segments that this page has stored of its titles. Newcomers need a title's beginning, which plain LRU would evict
 * first. Nothing of this is stored: for other pages they are records like any other.
 */
export class Beginnings {
  /** The title of each key, in the order in which they were added. */
  readonly #titles = new Map<string, unknown>();
  #playing: unknown;

  /** `title`: any value that is the same for the segments of one title. */
  add(key: string, title: unknown): void {
    this.#playing = title;
    this.#titles.set(key, title);
  }

  /** Releases the latest keys, first those of other titles than the one being played, until the rest fits. Returns the rest. */
  within(maxBytes: number, index: PieceIndex): Pick<ReadonlySet<string>, "has"> {
    const sizeOf = (key: string) => index.get(key)?.sizeBytes ?? 0;
    const latestFirst = [...this.#titles].reverse();
    const others = latestFirst.filter(([, title]) => title !== this.#playing);
    let bytes = latestFirst.reduce((sum, [key]) => sum + sizeOf(key), 0);
    for (const [key] of [...others, ...latestFirst])
      if (bytes > maxBytes && this.#titles.delete(key)) bytes -= sizeOf(key);
    return this.#titles;
  }
}
