import { get, promisifyRequest } from "idb-keyval";
import { toHex } from "../../base/bytes.ts";
import { BrowserQuota } from "./browser-quota.ts";
import { FILE, type IndexEntry, indexKey, REFUSAL, recordsUnder } from "./indexeddb-records.ts";
import { locatePieces, type PieceLocation, readJoinedPiece } from "./joined-pieces.ts";
import { readPieces, store } from "./listed-files.ts";

/*
 * The records of complete files, as the Service Worker reads and writes them. Browsers read one Blob several times as fast
 * as its pieces. Nothing here is verified, and every function rejects where storage is forbidden.
 */

/** Nobody else adds a file, so this is read again only after a write. Pages may have evicted some. */
let joined: Promise<ReadonlyMap<string, PieceLocation>> | undefined;
const browserQuota = new BrowserQuota();

function joinedPieces(): Promise<ReadonlyMap<string, PieceLocation>> {
  joined ??= store("readonly", (records) => recordsUnder(records, indexKey(FILE)))
    .then((found) => locatePieces(found.map(([root, entry]) => [FILE + root, entry as IndexEntry])))
    .catch(() => new Map());
  return joined;
}

export function fileKey(root: Uint8Array): string {
  return FILE + toHex(root);
}

export async function readWholeFile(key: string): Promise<Blob | undefined> {
  const blob = await get<unknown>(key, store);
  return blob instanceof Blob ? blob : undefined;
}

/** As `readPieces`, and also those that are in a complete file, such as that of an earlier deployment. */
export async function findPieces(hashes: readonly string[]): Promise<(Uint8Array | undefined)[]> {
  const pieces = await readPieces(hashes);
  if (pieces.every(Boolean)) return pieces;
  const locations = await joinedPieces();
  const find = (hash: string, at: number) => {
    const location = locations.get(hash);
    return pieces[at] ?? (location && readJoinedPiece(location, store).catch(() => undefined));
  };
  return Promise.all(hashes.map(find));
}

/** For each piece, the key of the record that has it. Its bytes are not read. */
export async function recordKeys(hashes: readonly string[]): Promise<(string | undefined)[]> {
  const own = await store("readonly", (records) => storedAmong(records, hashes));
  if (!own.has(undefined)) return [...hashes];
  const locations = await joinedPieces();
  const keys = hashes.map((hash) => (own.has(hash) ? hash : locations.get(hash)?.[0]));
  const stored = await store("readonly", (records) => storedAmong(records, new Set(keys)));
  return keys.map((key) => (stored.has(key) ? key : undefined));
}

/** The keys of the records that have these pieces; undefined if one is missing. */
export async function recordsWith(hashes: readonly string[]): Promise<ReadonlySet<string> | undefined> {
  const keys = await recordKeys(hashes);
  return keys.every((key) => key !== undefined) ? new Set(keys) : undefined;
}

/** Has undefined if one is missing. */
async function storedAmong(
  records: IDBObjectStore,
  keys: Iterable<string | undefined>,
): Promise<Set<unknown>> {
  const requests = [...keys].flatMap((key) => (key ? promisifyRequest(records.getKey(key)) : []));
  return new Set(await Promise.all(requests));
}

/** Until its pieces are deleted, a file is on disk twice. That must leave room for the site's own copy. */
export async function hasRoomToJoin(sizeBytes: number): Promise<boolean> {
  browserQuota.learn(await get(REFUSAL, store));
  await browserQuota.estimate(0);
  return sizeBytes <= browserQuota.allowedBytes;
}

interface JoinedFile {
  readonly blob: Blob;
  readonly file: Required<IndexEntry>["file"];
  /** The keys of the records that it was made of, and of those to delete. */
  readonly sources: ReadonlySet<string>;
  readonly replaced: readonly string[];
}

/**
 * Replaces records with the file in one transaction, so that a crash or a full disk leaves them as they were. Writes nothing
 * if a source is gone: the visitor may have withdrawn their consent.
 */
export async function writeWholeFile(
  key: string,
  { blob, file, sources, replaced }: JoinedFile,
): Promise<void> {
  await store("readwrite", async (records) => {
    if ((await storedAmong(records, sources)).has(undefined)) return;
    const entry: IndexEntry = { sizeBytes: blob.size, usedAt: Date.now(), file };
    // First, so that nothing is deleted if it throws.
    records.put(blob, key);
    records.put(entry, indexKey(key));
    await deleteRecords(records, replaced);
  });
  joined = undefined;
}

export function deleteWholeFile(key: string): Promise<void> {
  return store("readwrite", (records) => deleteRecords(records, [key]));
}

function deleteRecords(records: IDBObjectStore, keys: readonly string[]): Promise<void> {
  for (const key of keys) {
    records.delete(key);
    records.delete(indexKey(key));
  }
  return promisifyRequest(records.transaction);
}
