import type { PageStorage, StoredEntry } from "#sdk/client/page-storage.ts";

/** One visitor's storage. */
export function memoryStorage(
  given: Partial<Record<StoredEntry, string>> = {},
): PageStorage & { readonly entries: Map<string, string> } {
  const entries = new Map(Object.entries(given));
  return {
    entries,
    read: (entry) => entries.get(entry),
    write: (entry, value) => void (value === undefined ? entries.delete(entry) : entries.set(entry, value)),
  };
}
