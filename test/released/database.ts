import type { Page } from "puppeteer-core";

/** Creates a fixture's IndexedDB database at the page's origin. `localized` replaces what named the recording's hosts. */
export function restoreDatabase(
  page: Page,
  database: object,
  localized = (json: string) => json,
): Promise<void> {
  const json = JSON.stringify(database, (_, value) =>
    value instanceof Uint8Array ? { $bytes: [...value] } : value,
  );
  return page.evaluate(restore, localized(json));
}

/** Runs in the page. */
function restore(json: string): Promise<void> {
  const {
    name,
    version,
    store,
    indexes = [],
    records,
  } = JSON.parse(json, (_, value) => {
    if (value?.$bytes) return Uint8Array.from(value.$bytes);
    if (value?.$map) return new Map(value.$map);
    return value?.$undefined ? undefined : value;
  });
  return new Promise((resolve, reject) => {
    const opening = indexedDB.open(name, version);
    opening.onupgradeneeded = () => {
      const created = opening.result.createObjectStore(store);
      for (const field of indexes) created.createIndex(field, field);
      for (const [key, value] of Object.entries(records)) created.put(value, key);
    };
    opening.onsuccess = () => resolve(opening.result.close());
    opening.onerror = () => reject(opening.error);
  });
}
