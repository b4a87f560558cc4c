import { promisifyRequest } from "idb-keyval";
import { lastOf } from "../../base/compat.ts";
import { RivuletError } from "../../base/errors.ts";
import type { Connection } from "./connection.ts";

/*
 * The records of the database, which pages share with the Service Worker: the bytes of each piece under its hash, and
 * the records below. Each piece has records of its own, because pieces arrive one by one. A segment that the manifest
 * service has hashed is stored like one large piece, and so is a complete file, once the Service Worker has joined it.
 */

/** The database of pages that do not name another. */
export const DATABASE = "rivulet";
/** The database of segment-index.ts. */
export const SEGMENT_INDEX = "rivulet-segments";
/** Followed by a segment's Merkle root: its bytes. */
export const SEGMENT = "segment:";
/** Followed by a complete file's Merkle root: its bytes, as a Blob. */
export const FILE = "file:";
/** Followed by a piece's hash: its size and last use. */
const INDEX = "index:";
/** Followed by the names of the Service Worker's records. */
const WORKER = "worker:";
/** Followed by a manifest's URL: what the Service Worker knows of its files. */
export const CATALOGUE = "worker:catalogue:";
/** Which media players get their files from the Service Worker (site/service-worker/players.ts). */
export const PLAYERS = "worker:players";
/** Since when pages have had no other viewers, by manifest. */
export const ALONE = "worker:alone";
/** Listed files that were requested with credentials (site/service-worker/personal-files.ts). */
export const PERSONAL = "worker:personal";
/** The origin's response headers for listed files (site/service-worker/validation.ts). */
export const HEADS = "worker:heads";
/** The stored files of prefetched pages (site/service-worker/next-pages.ts). */
export const NEXT_PAGES = "worker:next-pages";
/** The last write that the browser refused (browser-quota.ts). Pages write it, under the prefix that eviction spares. */
export const REFUSAL = "worker:refusal";
/** The segments that were last used before this time have been deleted (old-segments.ts). Pages write it too. */
export const SWEPT = "worker:swept";

/** The keys with this prefix. It must end in a colon: `;` is the next character. */
export function rangeUnder(prefix: string): IDBKeyRange {
  return IDBKeyRange.bound(prefix, `${prefix.slice(0, -1)};`);
}

/** The records with this prefix, by the rest of their keys. */
export async function recordsUnder(store: IDBObjectStore, prefix: string): Promise<[string, unknown][]> {
  const range = rangeUnder(prefix);
  const [keys, values] = await Promise.all([
    promisifyRequest(store.getAllKeys(range)),
    promisifyRequest<unknown[]>(store.getAll(range)),
  ]);
  return keys.map((key, i) => [String(key).slice(prefix.length), values[i]]);
}

/** The key of a piece's index record. */
export function indexKey(hash: string): string {
  return INDEX + hash;
}

/** The new value of each key. Undefined deletes it. */
export type RecordChanges = ReadonlyMap<IDBValidKey, unknown>;

/** An index record: what is stored about a piece besides its bytes. */
export interface IndexEntry {
  readonly sizeBytes: number;
  /** When it was last used, ms since 1970, so that uses can be compared across visits. */
  readonly usedAt: number;
  /** Its file is larger than the store's quota. */
  readonly isOversized?: true;
  /** Of a complete file: its pieces' hashes, by which a new deployment still finds those that did not change. */
  readonly file?: { readonly pieceBytes: number; readonly hashes: readonly string[] };
}

/** Reads all index records. `strays` are the keys of incomplete pieces, and of anything unknown. */
export async function readIndex(store: IDBObjectStore) {
  const [keys, records] = await Promise.all([
    promisifyRequest(store.getAllKeys()),
    recordsUnder(store, INDEX),
  ]);
  const strays = new Set(keys.filter((key) => !(typeof key === "string" && key.startsWith(WORKER))));
  const entries = new Map<string, IndexEntry>();
  for (const [hash, entry] of records) {
    if (!isIndexEntry(entry) || !strays.delete(hash)) continue;
    strays.delete(indexKey(hash));
    entries.set(hash, entry);
  }
  return { entries, strays: [...strays] };
}

/**
 * Makes all of the changes or, when it rejects, none, so a crash cannot separate a piece from its index record. No record
 * covers several pieces, so two tabs that write at the same time do not undo each other's changes.
 */
export function commit(database: Connection, changes: RecordChanges): Promise<void> {
  return database.store("readwrite", (store) => {
    try {
      for (const [key, value] of changes) {
        if (value === undefined) store.delete(key);
        else store.put(value, key);
      }
    } catch (error) {
      // Otherwise the requests made so far would be committed.
      store.transaction.abort();
      throw error;
    }
    // By itself the browser commits only after the last result, and the page may be about to end.
    store.transaction.commit();
    return promisifyRequest(store.transaction);
  });
}

function isIndexEntry(value: unknown): value is IndexEntry {
  if (typeof value !== "object" || value === null || !("sizeBytes" in value && "usedAt" in value))
    return false;
  return [value.sizeBytes, value.usedAt].every((n) => Number.isFinite(n) && Number(n) >= 0);
}

/** The error of a page whose pieces cannot be written. */
export function writeProblem(cause: unknown): RivuletError {
  return new RivuletError(
    isQuotaError(cause) ? "storage-full" : "storage-unavailable",
    `Pieces cannot be written to IndexedDB: ${cause}. They stay in memory until writing works again.`,
    { cause },
  );
}

/** As the browser's own refusal. */
export function noRoom(): DOMException {
  return new DOMException("The browser's quota has no room beside the site's own data", "QuotaExceededError");
}

export function isQuotaError(error: unknown): boolean {
  return error instanceof Error && error.name === "QuotaExceededError";
}

/** The index records as this page knows them, in order of use. Another tab may have changed the database since. */
export class PieceIndex {
  /** In order of use: the first is the least recently used. */
  readonly entries = new Map<string, IndexEntry>();
  readonly #now: () => number;
  #lastUse = 0;
  /** The size of all pieces, and of those whose file is larger than the quota. */
  bytes = 0;
  oversizedBytes = 0;

  constructor(now: () => number) {
    this.#now = now;
  }

  get(hash: string): IndexEntry | undefined {
    return this.entries.get(hash);
  }

  delete(hash: string): void {
    this.#count(this.get(hash), -1);
    this.entries.delete(hash);
  }

  #set(hash: string, entry: IndexEntry): void {
    this.delete(hash);
    this.entries.set(hash, entry);
    this.#count(entry, 1);
  }

  #count(entry: IndexEntry | undefined, sign: 1 | -1): void {
    const bytes = sign * (entry?.sizeBytes ?? 0);
    this.bytes += bytes;
    if (entry?.isOversized) this.oversizedBytes += bytes;
  }

  /** Uses within one millisecond keep their order, and a clock that was set back does not make older pieces newer. */
  use(hash: string, sizeBytes: number, isOversized: boolean = this.get(hash)?.isOversized ?? false): void {
    this.#lastUse = Math.max(this.#now(), this.#lastUse + 1);
    const file = this.get(hash)?.file;
    const usedAt = this.#lastUse;
    this.#set(hash, { sizeBytes, usedAt, ...(isOversized && { isOversized }), ...(file && { file }) });
  }

  /** Takes over what the database has. Later uses that are not written yet stay. */
  refresh(stored: ReadonlyMap<string, IndexEntry>): void {
    const merged = [...stored].map(([hash, entry]): [string, IndexEntry] => {
      const known = this.entries.get(hash);
      return [hash, known && known.usedAt > entry.usedAt ? { ...entry, usedAt: known.usedAt } : entry];
    });
    this.entries.clear();
    this.bytes = this.oversizedBytes = 0;
    for (const [hash, entry] of merged.sort(([, a], [, b]) => a.usedAt - b.usedAt)) this.#set(hash, entry);
    this.#lastUse = Math.max(this.#lastUse, lastOf(merged)?.[1].usedAt ?? 0);
  }

  /** Removes the least recently used pieces until this many bytes are free, and returns their hashes. */
  evict(bytesToFree: number, mayEvict: (hash: string, entry: IndexEntry) => boolean): string[] {
    const evicted: string[] = [];
    let left = bytesToFree;
    for (const [hash, entry] of this.entries) {
      if (left <= 0) break;
      if (!mayEvict(hash, entry)) continue;
      left -= entry.sizeBytes;
      this.delete(hash);
      evicted.push(hash);
    }
    return evicted;
  }
}
