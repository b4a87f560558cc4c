import { promisifyRequest, type UseStore } from "idb-keyval";
import { connect } from "./connection.ts";
import { CATALOGUE, DATABASE, recordsUnder } from "./indexeddb-records.ts";

/*
 * The database as a Service Worker uses it: it writes the records under `worker:` and reads pieces. This is
 * bundled into a script of a few kilobytes, so it imports little.
 */

/** Opens the database at the first use. */
export const store: UseStore = connect(DATABASE).store;

function read(keys: readonly string[]): Promise<unknown[]> {
  return store("readonly", (records) => Promise.all(keys.map((key) => promisifyRequest(records.get(key)))));
}

function write(change: (records: IDBObjectStore) => void): Promise<void> {
  return store("readwrite", (records) => {
    change(records);
    return promisifyRequest(records.transaction);
  });
}

/** A site has few manifests at a time. Beyond this number the one that was written least recently is deleted. */
const MAX_CATALOGUES = 8;

interface CatalogueRecord {
  /** Ms since 1970. */
  readonly writtenAt: number;
  readonly value: unknown;
}

/**
 * Stores any cloneable value for a manifest, in place of the one before.
 * @throws DOMException when storage is forbidden or full.
 */
export async function writeCatalogue(manifestUrl: string, value: unknown): Promise<void> {
  return store("readwrite", async (records) => {
    const others = (await catalogues(records)).filter(([other]) => other !== manifestUrl);
    // Newest first. Malformed records count as oldest.
    others.sort(([, a], [, b]) => (b?.writtenAt ?? 0) - (a?.writtenAt ?? 0));
    // This one is the newest even if the clock was set back.
    const writtenAt = Math.max(Date.now(), (others[0]?.[1]?.writtenAt ?? 0) + 1);
    records.put({ writtenAt, value } satisfies CatalogueRecord, CATALOGUE + manifestUrl);
    for (const [old] of others.slice(MAX_CATALOGUES - 1)) records.delete(CATALOGUE + old);
    await promisifyRequest(records.transaction);
  });
}

/**
 * The stored values, by their manifest's URL.
 * @throws DOMException when storage is forbidden.
 */
export async function readCatalogues(): Promise<Map<string, unknown>> {
  const found = await store("readonly", catalogues);
  return new Map(found.flatMap(([url, record]) => (record ? [[url, record.value]] : [])));
}

/** @throws DOMException when storage is forbidden. */
export async function deleteCatalogue(manifestUrl: string): Promise<void> {
  return write((records) => records.delete(CATALOGUE + manifestUrl));
}

async function catalogues(records: IDBObjectStore): Promise<[string, CatalogueRecord | undefined][]> {
  return (await recordsUnder(records, CATALOGUE)).map(([url, value]) => [url, asCatalogue(value)]);
}

function asCatalogue(value: unknown): CatalogueRecord | undefined {
  const fits = typeof value === "object" && value !== null && "writtenAt" in value && "value" in value;
  return fits && typeof value.writtenAt === "number" ? (value as CatalogueRecord) : undefined;
}

/** The origin's latest response for a listed file. It is stored under these names. */
export interface OriginHead {
  /** The Merkle root that the manifest had for the file then. */
  readonly root: Uint8Array;
  /** False when the origin's response was another file, or one that is chosen for each visitor. */
  readonly isListed: boolean;
  /** The headers are proved to be those of the listed bytes. Older stored records lack it. */
  readonly isConfirmed?: boolean;
  /** The origin has sent the file to a page, and the Service Worker has not seen its headers. */
  readonly wasSent?: boolean;
  /** All headers but those of the single response: its length and its range. */
  readonly headers: readonly (readonly [name: string, value: string])[];
  /** Ms since 1970. */
  readonly saidAt: number;
  /** The browser's own cache has the whole file too. */
  readonly isCached: boolean;
}

/**
 * Stores a map that the Service Worker needs again after the browser has ended and restarted it, in place of the one before.
 * @throws DOMException when storage is forbidden or full.
 */
export async function writeRecords(key: string, map: ReadonlyMap<string, unknown>): Promise<void> {
  return write((records) => records.put(map, key));
}

/** @throws DOMException when storage is forbidden. */
export async function readRecords(key: string): Promise<ReadonlyMap<string, unknown>> {
  const [map] = await read([key]);
  return map instanceof Map ? map : new Map();
}

/**
 * The pieces with these hashes (lower-case hex), read in one transaction; undefined for those that are missing. They
 * are not verified, and a disk may be damaged.
 * @throws DOMException when storage is forbidden.
 */
export async function readPieces(hashes: readonly string[]): Promise<(Uint8Array | undefined)[]> {
  const values = await read(hashes);
  return values.map((value) => (value instanceof Uint8Array ? value : undefined));
}

/**
 * Whether the store has all pieces with these hashes. Their bytes are not read.
 * @throws DOMException when storage is forbidden.
 */
export async function hasPieces(hashes: readonly string[]): Promise<boolean> {
  const keys = await store("readonly", (records) =>
    Promise.all(hashes.map((hash) => promisifyRequest(records.getKey(hash)))),
  );
  return !keys.includes(undefined);
}

/**
 * Removes all pieces and all of the Service Worker's records. The database itself stays, empty: deleting it would wait for
 * frozen tabs, and block pages that want to open it.
 * @throws DOMException when storage is forbidden.
 */
export async function clearAll(): Promise<void> {
  return write((records) => records.clear());
}
