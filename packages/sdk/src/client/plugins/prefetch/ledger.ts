/** How much was prefetched for pages that the visitor had not opened yet, and what became of it. */
export interface PrefetchStats {
  /** Bytes that this page prefetched from peers. */
  readonly prefetchedBytes: number;
  /** Prefetched bytes that this page used, also those that an earlier page prefetched. */
  readonly prefetchUsedBytes: number;
  /** Prefetched bytes in this browser that no page has used yet. */
  readonly prefetchUnusedBytes: number;
}

/** The unused bytes of each file, by its URL. */
type Unused = readonly (readonly [url: string, bytes: number])[];

/** Where the unused bytes are kept for the next page. */
export interface UnusedStorage {
  read(): Unused;
  write(unused: Unused): void;
}

const KEY = "rivulet: prefetched";

/** `localStorage`. Where that is forbidden or full, the next page does not count what it uses of earlier ones. */
export const storedUnused: UnusedStorage = {
  read() {
    try {
      const entries: Unused = JSON.parse(localStorage.getItem(KEY) ?? "[]");
      return entries.filter(([, bytes]) => bytes > 0);
    } catch {
      return [];
    }
  },
  write(unused) {
    try {
      if (unused.length > 0) localStorage.setItem(KEY, JSON.stringify(unused));
      else localStorage.removeItem(KEY);
    } catch {
      // See above.
    }
  },
};

/** Beyond this the oldest files are forgotten. */
const MAX_FILES = 300;

/** Counts prefetched bytes until a page uses them. */
export class PrefetchLedger {
  readonly #storage: UnusedStorage | undefined;
  readonly #unused: Map<string, number>;
  #prefetchedBytes = 0;
  #usedBytes = 0;

  constructor(storage: UnusedStorage | undefined) {
    this.#storage = storage;
    this.#unused = new Map(storage?.read());
  }

  get stats(): PrefetchStats {
    return {
      prefetchedBytes: this.#prefetchedBytes,
      prefetchUsedBytes: this.#usedBytes,
      prefetchUnusedBytes: [...this.#unused.values()].reduce((sum, bytes) => sum + bytes, 0),
    };
  }

  prefetched(url: string, bytes: number): void {
    this.#prefetchedBytes += bytes;
    this.#change(url, bytes);
  }

  /** A page got this many bytes of a file without the origin. */
  delivered(url: string, bytes: number): void {
    const usedBytes = Math.min(bytes, this.#unused.get(url) ?? 0);
    this.#usedBytes += usedBytes;
    if (usedBytes > 0) this.#change(url, -usedBytes);
  }

  #change(url: string, by: number): void {
    const bytes = (this.#unused.get(url) ?? 0) + by;
    this.#unused.delete(url);
    if (bytes > 0) this.#unused.set(url, bytes);
    const [oldest] = this.#unused.keys();
    if (oldest && this.#unused.size > MAX_FILES) this.#unused.delete(oldest);
    this.#storage?.write([...this.#unused]);
  }
}
