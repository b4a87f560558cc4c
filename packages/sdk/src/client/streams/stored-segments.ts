/** The hashes of the segments that earlier pages played last, as JSON. Their pieces are probably in the store. */
export interface StoredSegments {
  read(): string | undefined;
  write(text: string | undefined): void;
}

const KEY = "rivulet: segments";

/** Kept in `localStorage`. Where that is forbidden, a reload takes its segments from peers or the origin. */
export const storedSegments: StoredSegments = {
  read() {
    try {
      return localStorage.getItem(KEY) ?? undefined;
    } catch {
      return undefined;
    }
  },
  write(text) {
    try {
      if (text) localStorage.setItem(KEY, text);
      else localStorage.removeItem(KEY);
    } catch {
      // See above.
    }
  },
};
