import { attempt } from "../base/attempt.ts";

/** What a page leaves for the next one, as strings. Undefined: there is none, and `write` removes it. */
export interface PageStorage {
  read(entry: StoredEntry): string | undefined;
  write(entry: StoredEntry, value: string | undefined): void;
}

/** All entries, so that `forget` removes them without loading the code that wrote them. */
export const STORED_ENTRIES = [
  "site policy",
  "rollout lot",
  "nat",
  "origin bandwidth",
  "manifest parts",
  "prefetched",
  "confirmed files",
  "played tracks",
  "segments",
  "watched",
  "tracker out of reach",
  "peers out of reach",
  "others out of reach",
] as const;
export type StoredEntry = (typeof STORED_ENTRIES)[number];

/** Kept in `localStorage`. Where that is forbidden or full, each page starts as the visitor's first one does. */
export const pageStorage: PageStorage = {
  read: (entry) => attempt(() => localStorage.getItem(`rivulet: ${entry}`)) ?? undefined,
  write(entry, value) {
    const key = `rivulet: ${entry}`;
    attempt(() => (value === undefined ? localStorage.removeItem(key) : localStorage.setItem(key, value)));
  },
};
