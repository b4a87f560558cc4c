import { Beginnings } from "./beginnings.ts";
import { type Connection, connect } from "./connection.ts";
import { commit, indexKey, isQuotaError, PieceIndex, readIndex } from "./indexeddb-records.ts";

/** The new state of a record: these bytes, or undefined to delete it. */
export interface RecordWrite {
  readonly bytes: Uint8Array | undefined;
  /** Its file is larger than the quota. */
  readonly isOversized?: boolean;
}

type Batch = ReadonlyMap<string, RecordWrite>;

/** Other tabs' writes count towards the quota too, so the index is read again after this share of it was written. */
const RECOUNT_SHARE = 1 / 4;
/** When the store is full, files that are larger than its quota keep this share of it. */
const OVERSIZED_SHARE = 1 / 4;
/** A page's own writes do not evict the beginning of its title, up to this share of the quota. */
const BEGINNING_SHARE = 1 / 2;

interface RecordStoreListener {
  /** The database was deleted, or the browser has closed it. */
  onGone?(): void;
  /** Not called for the pieces of oversized files that make room for each other. */
  onEvicted?(key: string): void;
}

/**
 * Writes records and evicts the least recently used, for pages with and without an engine. The caller runs one `refresh` or
 * `write` at a time.
 */
export class RecordStore {
  readonly index = new PieceIndex(Date.now);
  readonly beginnings = new Beginnings();
  database: Connection;
  /** `quotaBytes`, or less where the browser's quota is small. */
  allowedBytes: number;
  /** Resolves when `allowedBytes` is that of the last `refresh`. */
  estimated: Promise<void> | undefined;
  readonly #quotaBytes: number;
  readonly #listener: RecordStoreListener;
  /** Since the index was last read. */
  #writtenBytes = Number.POSITIVE_INFINITY;

  constructor(name: string, quotaBytes: number, listener: RecordStoreListener = {}) {
    this.allowedBytes = this.#quotaBytes = quotaBytes;
    this.#listener = listener;
    this.database = connect(name, () => {
      this.index.refresh(new Map());
      this.#writtenBytes = Number.POSITIVE_INFINITY;
      listener.onGone?.();
    });
  }

  get needsRecount(): boolean {
    return this.#writtenBytes > this.allowedBytes * RECOUNT_SHARE;
  }

  /** Reads the index again, deletes incomplete records, and evicts when the store is over its quota. */
  async refresh(): Promise<void> {
    const { entries, strays } = await this.database.store("readonly", readIndex);
    this.index.refresh(entries);
    this.#writtenBytes = 0;
    // No read waits for the browser's estimate.
    this.estimated = allowedBytes(this.#quotaBytes, this.index.bytes).then((bytes) => {
      this.allowedBytes = bytes;
    });
    const changes = new Map<IDBValidKey, unknown>(strays.map((key) => [key, undefined]));
    this.#evict(changes, this.index.bytes - this.allowedBytes);
    // Reading may work where writing does not. The first write reports that.
    await this.#commit(changes).catch(() => undefined);
  }

  /**
   * Writes the batch, and the last use of the `used` records, in one transaction.
   * @throws DOMException when storage is forbidden or full.
   */
  async write(batch: Batch, used: readonly string[]): Promise<void> {
    const { index } = this;
    const changes = new Map<IDBValidKey, unknown>();
    this.#writtenBytes += bytesOf(batch);
    for (const [key, { bytes, isOversized }] of batch) {
      changes.set(key, bytes);
      if (bytes) index.use(key, bytes.byteLength, isOversized);
      else index.delete(key);
    }
    for (const key of [...batch.keys(), ...used]) changes.set(indexKey(key), index.get(key));
    this.#evict(changes, index.bytes - this.allowedBytes);
    try {
      await this.#commit(changes).catch(async (error: unknown) => {
        if (isQuotaError(error)) await this.#makeRoom(batch);
        await this.#commit(changes);
      });
    } catch (error) {
      for (const key of batch.keys()) index.delete(key);
      this.#writtenBytes = Number.POSITIVE_INFINITY;
      throw error;
    }
  }

  async #commit(changes: Map<IDBValidKey, unknown>): Promise<void> {
    if (changes.size > 0) await commit(this.database, changes);
  }

  /** The browser's quota is smaller than ours, and it may free deleted bytes late: so more than needed is deleted. */
  #makeRoom(batch: Batch): Promise<void> {
    const evicted = new Map<IDBValidKey, unknown>();
    this.#evict(evicted, Math.max(2 * bytesOf(batch), this.index.bytes / 8), batch);
    return this.#commit(evicted);
  }

  #evict(changes: Map<IDBValidKey, unknown>, bytesToFree: number, except?: Batch): void {
    if (bytesToFree <= 0) return;
    const { index } = this;
    const { bytes: heldBytes, oversizedBytes } = index;
    const excessBytes = Math.min(bytesToFree, oversizedBytes - this.allowedBytes * OVERSIZED_SHARE);
    const beginning = this.beginnings.within(this.allowedBytes * BEGINNING_SHARE, index);
    const mayEvict = (key: string) => !except?.has(key) && !beginning.has(key);
    const oversized = index.evict(excessBytes, (key, entry) => entry.isOversized === true && mayEvict(key));
    const others = index.evict(bytesToFree - (heldBytes - index.bytes), mayEvict);
    for (const key of others) this.#listener.onEvicted?.(key);
    for (const key of [...oversized, ...others]) changes.set(key, undefined).set(indexKey(key), undefined);
  }
}

export function bytesOf(batch: Batch): number {
  let sum = 0;
  for (const { bytes } of batch.values()) sum += bytes?.byteLength ?? 0;
  return sum;
}

/** The browser's quota is shared with the site's own data. `ownBytes` of its usage are ours, and we take half of what the rest leaves. */
async function allowedBytes(quotaBytes: number, ownBytes: number): Promise<number> {
  try {
    const { quota = Number.POSITIVE_INFINITY, usage = 0 } = await navigator.storage.estimate();
    return Math.min(quotaBytes, (quota - usage + ownBytes) / 2);
  } catch {
    return quotaBytes;
  }
}
