import { promisifyRequest } from "idb-keyval";
import { minute, second } from "../../base/time.ts";
import { within } from "../timers.ts";
import { BrowserQuota } from "./browser-quota.ts";
import { type Connection, connect } from "./connection.ts";
import { commit, indexKey, isQuotaError, PieceIndex, REFUSAL, readIndex } from "./indexeddb-records.ts";
import { SparedSegments } from "./spared-segments.ts";

/** The new state of a record: these bytes, or undefined to delete it. */
export interface RecordWrite {
  readonly bytes: Uint8Array | undefined;
  /** The size of the file that it is a piece of. */
  readonly fileBytes?: number;
}

type Batch = ReadonlyMap<string, RecordWrite>;

/** A write reads the index and the browser's estimate again after this share of the quota was written, or after this time. */
const RECOUNT_SHARE = 1 / 4;
const RECOUNT_MS = 1 * minute;
/** How long a write waits for the browser's estimate. Measuring the quota takes seconds on a busy device. */
const ESTIMATE_MS = 10 * second;
/** When the store is full, files that are larger than its quota keep this share of it. */
const OVERSIZED_SHARE = 1 / 4;

interface RecordStoreListener {
  /** The database was deleted, or the browser has closed it. */
  onGone?(): void;
  /** Not called for the pieces of oversized files that make room for each other. */
  onEvicted?(key: string): void;
  /** A record is left out, because the browser's quota is small. */
  onNoRoom?(): void;
  /** The index has been read again. */
  onRefreshed?(): void;
}

/**
 * Writes records and evicts the least recently used, for pages with and without an engine. The caller makes one call at a
 * time.
 */
export class RecordStore {
  readonly index = new PieceIndex(Date.now);
  readonly spared = new SparedSegments();
  database: Connection;
  readonly #quotaBytes: number;
  readonly #browser = new BrowserQuota();
  readonly #listener: RecordStoreListener;
  #estimating: Promise<void> | undefined;
  /** When the index was last read, and what was written since. */
  #countedAt = 0;
  #writtenBytes = 0;

  constructor(name: string, quotaBytes: number, listener: RecordStoreListener = {}) {
    this.#quotaBytes = quotaBytes;
    this.#listener = listener;
    this.database = connect(name, () => {
      this.index.refresh(new Map());
      this.#countedAt = 0;
      listener.onGone?.();
    });
  }

  /** `quotaBytes`, or less where the browser's quota is small. */
  get allowedBytes(): number {
    return Math.min(this.#quotaBytes, this.#browser.allowedBytes);
  }

  /** Reads the index again, deletes incomplete records, and evicts when the store is over its quota. */
  async refresh(): Promise<void> {
    const [{ entries, strays }, refusal] = await this.database.store("readonly", (store) =>
      Promise.all([readIndex(store), promisifyRequest(store.get(REFUSAL))]),
    );
    this.index.refresh(entries);
    this.#listener.onRefreshed?.();
    this.#countedAt = Date.now();
    this.#writtenBytes = 0;
    const changes = new Map<IDBValidKey, unknown>(strays.map((key) => [key, undefined]));
    this.#evict(changes, this.index.bytes - this.#quotaBytes);
    // Reading may work where writing does not. The first write reports that.
    await this.#commit(changes).catch(() => undefined);
    this.#browser.learn(refusal);
    // No read waits for the browser's estimate.
    this.#estimating = within(ESTIMATE_MS, this.#browser.estimate(this.index.bytes));
  }

  /** Call it before `write`. Other tabs and the site itself write too, so now and then it counts what they have left. */
  async recount(): Promise<void> {
    if (this.#writtenBytes > this.allowedBytes * RECOUNT_SHARE || Date.now() - this.#countedAt > RECOUNT_MS)
      await this.refresh();
    await this.#estimating;
  }

  /**
   * Writes the batch, and the last use of the `used` records, in one transaction. It leaves out a record that exceeds the quota.
   * @throws DOMException when storage is forbidden or full.
   */
  async write(batch: Batch, used: readonly string[]): Promise<void> {
    for (const { bytes, fileBytes = 0 } of batch.values())
      this.#browser.loaded(bytes?.byteLength ?? 0, fileBytes);
    try {
      await this.#write(batch, used);
    } catch (error) {
      await this.recount();
      if (isQuotaError(error)) {
        await this.#makeRoom(bytesOf(batch));
        if (bytesOf(batch) > this.allowedBytes) throw error;
      }
      await this.#write(batch, used);
    }
  }

  async #write(batch: Batch, used: readonly string[]): Promise<void> {
    const { index, allowedBytes } = this;
    const changes = new Map<IDBValidKey, unknown>();
    this.#writtenBytes += bytesOf(batch);
    for (const [key, { bytes, fileBytes = 0 }] of batch) {
      if (!bytes) index.delete(key);
      else if (this.#hasRoom(bytes.byteLength, fileBytes))
        index.use(key, bytes.byteLength, fileBytes > allowedBytes);
      else continue;
      changes.set(key, bytes).set(indexKey(key), index.get(key));
    }
    for (const key of used) if (index.get(key)) changes.set(indexKey(key), index.get(key));
    this.#evict(changes, index.bytes - allowedBytes);
    try {
      await this.#commit(changes);
    } catch (error) {
      for (const key of batch.keys()) index.delete(key);
      this.#countedAt = 0;
      throw error;
    }
  }

  /** Where the browser's quota is the limit, a file that exceeds it is left out whole: its evicted pieces would count for a while. */
  #hasRoom(recordBytes: number, fileBytes: number): boolean {
    const { allowedBytes } = this;
    if (allowedBytes === this.#quotaBytes) return recordBytes <= allowedBytes;
    const hasRoom = Math.max(recordBytes, fileBytes) <= allowedBytes;
    if (!hasRoom) this.#listener.onNoRoom?.();
    return hasRoom;
  }

  async #commit(changes: Map<IDBValidKey, unknown>): Promise<void> {
    if (changes.size > 0) await commit(this.database, changes);
  }

  /** Gives the site its half back, and tells later pages. A full disk may refuse all but a transaction that only deletes. */
  async #makeRoom(batchBytes: number): Promise<void> {
    const neededBytes = this.index.bytes + batchBytes;
    const evicted = new Map<IDBValidKey, unknown>();
    this.#browser.refused(neededBytes);
    this.#evict(evicted, neededBytes - this.allowedBytes);
    await this.#commit(evicted);
    await this.#commit(new Map([[REFUSAL, this.#browser.refusal]]));
  }

  #evict(changes: Map<IDBValidKey, unknown>, bytesToFree: number): void {
    if (bytesToFree <= 0) return;
    const { index, allowedBytes } = this;
    const { bytes: heldBytes, oversizedBytes } = index;
    const excessBytes = Math.min(bytesToFree, oversizedBytes - allowedBytes * OVERSIZED_SHARE);
    const spared = this.spared.within(allowedBytes, index);
    const oversized = index.evict(excessBytes, (_, entry) => entry.isOversized === true);
    const others = index.evict(bytesToFree - (heldBytes - index.bytes), (key) => !spared.has(key));
    for (const key of others) this.#listener.onEvicted?.(key);
    for (const key of [...oversized, ...others]) changes.set(key, undefined).set(indexKey(key), undefined);
  }
}

export function bytesOf(batch: Batch): number {
  let sum = 0;
  for (const { bytes } of batch.values()) sum += bytes?.byteLength ?? 0;
  return sum;
}
