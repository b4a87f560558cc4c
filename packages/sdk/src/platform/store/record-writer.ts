import { sequence } from "../../base/concurrency.ts";
import { throwIfAborted } from "../abort.ts";
import { noRoom } from "./indexeddb-records.ts";
import { RecordStore } from "./record-store.ts";

/** Adds records to the database of `IndexedDbStore`, within the same quota, for a page that has no engine and reads nothing. */
export class RecordWriter {
  readonly #records: RecordStore;
  readonly #signal: AbortSignal;
  readonly #serially = sequence();

  /** Nothing is written once the signal has aborted. */
  constructor(name: string, quotaBytes: number, signal: AbortSignal) {
    this.#records = new RecordStore(name, quotaBytes);
    this.#signal = signal;
  }

  /**
   * `title`: that of the segment, whose beginning later writes do not evict.
   * @throws DOMException when storage is forbidden or full.
   */
  put(key: string, bytes: Uint8Array, title?: string): Promise<void> {
    const records = this.#records;
    return this.#serially(async () => {
      throwIfAborted(this.#signal);
      await records.recount();
      throwIfAborted(this.#signal);
      records.spared.played(key, title);
      const isStored = records.index.get(key);
      if (isStored) records.index.use(key, bytes.byteLength);
      await records.write(new Map(isStored ? [] : [[key, { bytes }]]), [key]);
      if (!records.index.get(key)) throw noRoom();
    });
  }
}
