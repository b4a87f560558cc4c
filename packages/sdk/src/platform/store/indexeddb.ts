import { get } from "idb-keyval";
import { ByteCache } from "../../base/byte-cache.ts";
import { MIB } from "../../base/bytes.ts";
import { sequence } from "../../base/concurrency.ts";
import { RivuletError } from "../../base/errors.ts";
import { minute, second } from "../../base/time.ts";
import type { PieceStore } from "../../engine/ports.ts";
import { DEADLINE_MS, withDeadline } from "./deadline.ts";
import { noRoom, type PieceIndex, SEGMENT, writeProblem } from "./indexeddb-records.ts";
import { locatePieces, type PieceLocation, readJoinedPiece } from "./joined-pieces.ts";
import { ownBuffer } from "./memory.ts";
import { bytesOf, RecordStore, type RecordWrite } from "./record-store.ts";

export interface IndexedDbStoreOptions {
  /** Name of the database, which belongs to this store alone. */
  readonly name: string;
  /** How many bytes of pieces to keep on disk. */
  readonly quotaBytes: number;
  /** How many bytes of recently used pieces to keep in memory as well. */
  readonly memoryBytes?: number;
  /** How many bytes may wait to be written. A piece for which there is no room stays in memory only. */
  readonly pendingBytes?: number;
  /** How old the knowledge of what other tabs stored may be, ms. */
  readonly refreshMs?: number;
  /** When a read counts as a miss, and a write as failed, ms. */
  readonly deadlineMs?: number;
  /** Called once, with `storage-full` or `storage-unavailable`, when pieces first have to stay in memory. */
  readonly onProblem: (error: RivuletError) => void;
}

const DEFAULTS = {
  memoryBytes: 32 * MIB,
  pendingBytes: 32 * MIB,
  refreshMs: 5 * second,
  deadlineMs: DEADLINE_MS,
};

/** Uses are collected for this long before they are written. */
const USE_DELAY_MS = 10 * second;

/** After a failed write none is tried for this long. The pause doubles with each failure in a row. */
const FIRST_PAUSE_MS = 5 * second;
const LONGEST_PAUSE_MS = 5 * minute;

/**
 * Pieces in IndexedDB, with the recent ones in memory. The bytes given to `put` can be read immediately. Its promise
 * settles when they are on disk or the write has failed, so a caller that awaits it keeps pace with the disk. Pieces that come
 * during a transaction share the next one.
 */
export class IndexedDbStore implements PieceStore {
  readonly #options: IndexedDbStoreOptions & typeof DEFAULTS;
  readonly #records: RecordStore;
  readonly #index: PieceIndex;
  readonly #memory: ByteCache<string>;
  /** Waiting to be written, or being written. */
  readonly #pending = new Map<string, RecordWrite>();
  /** Pieces whose last use is not written yet. */
  readonly #used = new Set<string>();
  #useTimer: ReturnType<typeof setTimeout> | undefined;
  /** Reads that are under way, so that a piece is read once for all callers. A change of the piece removes its read. */
  readonly #reads = new Map<string, Promise<Uint8Array | undefined>>();
  /** Everything that changes the index runs here, one after another. */
  readonly #serially = sequence();
  /** Callers share it. With a turn for each, a download faster than the disk would queue them, and their bytes, without limit. */
  #nextWrite: Promise<void> | undefined;
  /** As of the last refresh: only the Service Worker joins files. */
  #joined = new Map<string, PieceLocation>();
  #refreshing: Promise<void> | undefined;
  #refreshedAt = 0;
  #pausedUntil = 0;
  #pauseMs = FIRST_PAUSE_MS;
  #hasReported = false;
  #onChange: (() => void) | undefined;
  #closing: Promise<void> | undefined;

  private constructor(options: IndexedDbStoreOptions) {
    this.#options = { ...DEFAULTS, ...options };
    this.#records = new RecordStore(options.name, options.quotaBytes, {
      onGone: () => {
        this.#refreshedAt = 0;
        this.#onChange?.();
      },
      // Memory stands in for a full disk. An oversized file's pieces stay too, as the page may not have read them yet.
      onEvicted: (hash) => {
        if (this.#records.allowedBytes === options.quotaBytes) this.#memory.delete(hash);
      },
      onNoRoom: () => this.#report(noRoom()),
      onRefreshed: () => {
        this.#joined = locatePieces(this.#index.entries);
      },
    });
    this.#index = this.#records.index;
    this.#memory = new ByteCache(this.#options.memoryBytes);
  }

  /** @throws RivuletError `storage-unavailable` when the browser does not let this page use IndexedDB. */
  static async open(options: IndexedDbStoreOptions): Promise<IndexedDbStore> {
    try {
      const store = new IndexedDbStore(options);
      // The caller has its own, longer limit for this first read.
      await store.#refresh();
      store.#records.database = withDeadline(store.#records.database, store.#options.deadlineMs);
      return store;
    } catch (cause) {
      throw new RivuletError("storage-unavailable", `IndexedDB cannot be used here: ${cause}`, { cause });
    }
  }

  async present(hashes: readonly string[], mayBeOutdated = false): Promise<ReadonlySet<string>> {
    const isOld = !mayBeOutdated && this.#isIndexOld;
    // Another tab may have stored the missing ones. If the index cannot be read, the known one is used.
    if (isOld && !this.#closing && !hashes.every((hash) => this.#has(hash)))
      await this.#refresh().catch(() => undefined);
    return new Set(hashes.filter((hash) => this.#has(hash)));
  }

  async get(hash: string): Promise<Uint8Array | undefined> {
    const pending = this.#pending.get(hash);
    if (pending) return pending.bytes;
    // A segment is used when it is played. Peers' reads would keep what those have already, and evict what they need next.
    if (hash.startsWith(SEGMENT)) this.#records.spared.read(hash);
    else this.touch([hash]);
    const held = this.#memory.get(hash);
    if (held || this.#closing) return held;
    return this.#reads.get(hash) ?? this.#read(hash);
  }

  async put(hash: string, bytes: Uint8Array, fileBytes = 0): Promise<void> {
    if (this.#closing) return;
    const { pendingBytes } = this.#options;
    const own = ownBuffer(bytes);
    this.#reads.delete(hash);
    this.#remember(hash, own);
    if (!this.#isPaused && own.byteLength <= pendingBytes - bytesOf(this.#pending))
      await this.#enqueue(hash, { bytes: own, fileBytes });
    else this.#onChange?.();
  }

  touch(hashes: readonly string[]): void {
    for (const hash of this.#closing ? [] : hashes) {
      const key = this.#keyOf(hash);
      const entry = this.#index.get(key);
      if (entry) this.#use(key, entry.sizeBytes);
    }
  }

  played(hash: string, title: unknown): void {
    this.#records.spared.played(hash, title);
  }

  watch(onChange: () => void): void {
    this.#onChange = onChange;
  }

  async delete(hash: string): Promise<void> {
    if (this.#closing) return;
    const key = this.#keyOf(hash);
    this.#reads.delete(hash);
    this.#memory.delete(hash);
    this.#index.delete(key);
    if (!this.#isPaused) await this.#enqueue(key, { bytes: undefined });
  }

  close(): Promise<void> {
    this.#closing ??= this.#serially(async () => {
      await this.#write();
      this.#memory.clear();
      this.#index.refresh(new Map());
      // The browser may have closed the connection already.
      await this.#records.database.close().catch(() => undefined);
    });
    return this.#closing;
  }

  get #isPaused(): boolean {
    return Date.now() < this.#pausedUntil;
  }

  get #isIndexOld(): boolean {
    return Date.now() - this.#refreshedAt >= this.#options.refreshMs;
  }

  #has(hash: string): boolean {
    const pending = this.#pending.get(hash);
    return pending
      ? pending.bytes !== undefined
      : this.#memory.has(hash) || this.#index.get(this.#keyOf(hash)) !== undefined;
  }

  /** That of the record with the piece's bytes. */
  #keyOf(hash: string): string {
    const [file = ""] = this.#joined.get(hash) ?? [];
    return this.#index.get(file) && !this.#index.get(hash) ? file : hash;
  }

  /** Whoever reads whole segments has a memory cache for them. */
  #remember(hash: string, bytes: Uint8Array): void {
    if (!hash.startsWith(SEGMENT)) this.#memory.put(hash, bytes);
  }

  #use(hash: string, sizeBytes: number): void {
    this.#index.use(hash, sizeBytes);
    this.#used.add(hash);
    this.#useTimer ??= setTimeout(() => this.#serially(() => this.#write()), USE_DELAY_MS);
  }

  #read(hash: string): Promise<Uint8Array | undefined> {
    const read = this.#readRecord(hash)
      .then(async (bytes) => {
        if (bytes || !this.#has(hash) || this.#closing) return bytes;
        // The Service Worker has joined its file. Or another tab, or `forget`, has removed it, and probably more.
        await this.#refresh();
        return this.#readRecord(hash);
      })
      .catch(() => undefined)
      .then((bytes) => {
        if (this.#reads.get(hash) !== read) return this.get(hash);
        this.#reads.delete(hash);
        // Another tab may have stored the piece, so it need not be in the index. An incomplete piece is deleted.
        const entry = this.#index.get(hash);
        const isKnown = this.#has(hash);
        if (bytes instanceof Uint8Array && (!entry || entry.sizeBytes === bytes.byteLength)) {
          if (!isKnown && !this.#closing) this.#use(hash, bytes.byteLength);
          this.#remember(hash, bytes);
          return bytes;
        }
        if (isKnown) void this.delete(hash);
        return undefined;
      });
    this.#reads.set(hash, read);
    return read;
  }

  #readRecord(hash: string): Promise<unknown> {
    const { store } = this.#records.database;
    const location = this.#keyOf(hash) !== hash && this.#joined.get(hash);
    return location ? readJoinedPiece(location, store) : get(hash, store);
  }

  async #enqueue(hash: string, write: RecordWrite): Promise<void> {
    this.#pending.delete(hash);
    this.#pending.set(hash, write);
    this.#nextWrite ??= this.#serially(() => this.#write());
    await this.#nextWrite;
  }

  #refresh(): Promise<void> {
    this.#refreshing ??= this.#serially(async () => {
      this.#refreshing = undefined;
      await this.#records.refresh();
      this.#refreshedAt = Date.now();
      this.#onChange?.();
    });
    return this.#refreshing;
  }

  /** Writes the pending pieces, and the last use of those that were used. */
  async #write(): Promise<void> {
    clearTimeout(this.#useTimer);
    this.#useTimer = undefined;
    this.#nextWrite = undefined;
    const batch = new Map(this.#pending);
    const used = [...this.#used];
    this.#used.clear();
    try {
      if (this.#isPaused) for (const hash of batch.keys()) this.#index.delete(hash);
      else if (batch.size + used.length > 0) {
        await this.#records.recount();
        await this.#records.write(batch, used);
        if (bytesOf(batch) > 0) this.#pauseMs = FIRST_PAUSE_MS;
      }
    } catch (cause) {
      // When only uses were lost, evictions are a little less accurate, and writing continues.
      if (batch.size > 0) this.#pause(cause);
    }
    // A newer write of the same piece stays.
    for (const [hash, write] of batch) if (this.#pending.get(hash) === write) this.#pending.delete(hash);
    this.#onChange?.();
  }

  #pause(cause: unknown): void {
    this.#pausedUntil = Date.now() + this.#pauseMs;
    this.#pauseMs = Math.min(LONGEST_PAUSE_MS, 2 * this.#pauseMs);
    this.#report(cause);
  }

  #report(cause: unknown): void {
    if (!this.#hasReported) this.#options.onProblem(writeProblem(cause));
    this.#hasReported = true;
  }
}
