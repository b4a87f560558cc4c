import { FILE } from "#sdk/platform/store/indexeddb-records.ts";

/** Installs the part of IndexedDB that reads single records. `counts.reads` is of pieces. */
export function fakeRecords() {
  const stored = new Map<string, unknown>();
  const counts = { transactions: 0, reads: 0 };
  const request = (result: unknown) => {
    const made: { result: unknown; onsuccess?: () => void } = { result };
    setImmediate(() => made.onsuccess?.());
    return made;
  };
  const get = (key: string) => {
    if (!key.startsWith(FILE)) counts.reads++;
    return request(stored.get(key));
  };
  const getKey = (key: string) => request(stored.has(key) ? key : undefined);
  const transaction = () => {
    counts.transactions++;
    return { objectStore: () => ({ get, getKey }) };
  };
  Object.assign(globalThis, { indexedDB: { open: () => request({ transaction }) } });
  return { stored, counts };
}
