import { clear, get, keys, set } from "idb-keyval";
import { concatBytes, KIB, MIB } from "#sdk/base/bytes.ts";
import { merkleRoot } from "#sdk/content/merkle.ts";
import { sha256 } from "#sdk/platform/crypto.ts";
import { DATABASE, indexKey, REFUSAL } from "#sdk/platform/store/indexeddb-records.ts";
import { fileKey } from "#sdk/platform/store/whole-files.ts";
import { joinFile } from "#sdk/site/service-worker/file-joiner.ts";
import type { ListedFile } from "#sdk/site/service-worker/listed-files.ts";
import { isAllStored, namesOf, storedPart } from "#sdk/site/service-worker/stored-part.ts";
import { equal, hashOf, piece, same } from "../contracts/piece-store.ts";
import { failingPuts, openQuietly, rawStore, replacing } from "./indexeddb-stage.ts";
import { describe, it } from "./mocha.ts";

const PIECE_BYTES = 64 * KIB;
const SIZE = MIB + 1000;
const raw = rawStore(DATABASE);
const openStore = (quotaBytes = 10 * MIB) => openQuietly({ name: DATABASE, quotaBytes, memoryBytes: 0 });

/** A file of 17 pieces. Its versions differ in the second. */
async function fileOf(version = 0) {
  const lengthOf = (at: number) => Math.min(PIECE_BYTES, SIZE - at * PIECE_BYTES);
  const pieces = Array.from({ length: 17 }, (_, at) => piece(at === 1 ? 100 + version : at, lengthOf(at)));
  const hashes = concatBytes(await Promise.all(pieces.map((one) => sha256(one))));
  const root = await merkleRoot(hashes, sha256);
  const listed = { sizeBytes: SIZE, pieceBytes: PIECE_BYTES, hashes, root } as ListedFile;
  return { listed, pieces, names: namesOf(listed), key: fileKey(root), bytes: concatBytes(pieces) };
}
type File = Awaited<ReturnType<typeof fileOf>>;

/** Stores those of its pieces that an engine does not find. Returns their number. */
async function download({ names, pieces }: File): Promise<number> {
  const store = await openStore();
  const stored = await store.present(names);
  for (const [at, name] of names.entries())
    if (!stored.has(name)) await store.put(name, pieces[at] as Uint8Array);
  await store.close();
  return names.length - stored.size;
}

async function downloaded(): Promise<File> {
  const file = await fileOf();
  await clear(raw);
  await download(file);
  return file;
}

async function joined(): Promise<File> {
  const file = await downloaded();
  await joinFile(file.listed, () => []);
  return file;
}

/** What the Service Worker reads of a range. */
async function served({ listed }: File, start = 0, end = SIZE): Promise<Uint8Array> {
  const part = await storedPart(listed, { start, end }, () => undefined);
  const chunks: Uint8Array[] = [];
  for (let chunk = await part?.read(); chunk; chunk = await part?.read()) chunks.push(chunk);
  return concatBytes(chunks);
}

async function hasOnly(...records: string[]): Promise<void> {
  equal((await keys(raw)).join(), [...records, ...records.map(indexKey)].sort().join());
}

describe("a complete file in the store", () => {
  it("becomes one record, of which the Service Worker reads any range", async () => {
    const file = await joined();
    await hasOnly(file.key);
    for (const [start, end] of [
      [0, SIZE],
      [70_000, 70_001],
      [1, SIZE - 1],
      [MIB, SIZE],
    ] as const)
      same(await served(file, start, end), file.bytes.slice(start, end));
  });

  it("still has its pieces for engines, also for one that was running", async () => {
    const { listed, names, pieces } = await downloaded();
    const running = await openStore();
    await joinFile(listed, () => []);
    for (const store of [running, await openStore()]) {
      const read = await Promise.all(names.map((name) => store.get(name)));
      for (const [at, bytes] of pieces.entries()) same(read[at], bytes);
      equal((await store.present(names)).size, names.length);
      await store.close();
    }
    equal((await keys(raw)).length, 2);
    equal(await download(await fileOf()), 0);
  });

  it("counts for the quota, and is evicted by the last use of any of its pieces", async () => {
    const { key, names } = await joined();
    const store = await openStore(SIZE + 1500);
    await store.put(hashOf(1), piece(1, 1000));
    await store.get(names[3] as string);
    await store.put(hashOf(2), piece(2, 1000));
    await hasOnly(key, hashOf(2));
    await store.put(hashOf(3), piece(3, 1000));
    equal((await store.present(names)).size, 0);
    await store.close();
    await hasOnly(hashOf(2), hashOf(3));
  });

  it("gives its unchanged pieces to the next version, which replaces it unless it is listed too", async () => {
    const [first, second, third] = [await joined(), await fileOf(1), await fileOf(2)];
    equal(await download(second), 1);
    equal(await isAllStored(second.listed), true);
    same(await served(second), second.bytes);
    await joinFile(second.listed, () => []);
    await hasOnly(second.key);
    equal((await served(first)).byteLength, PIECE_BYTES);
    await download(third);
    await joinFile(third.listed, () => [second.listed.root]);
    await hasOnly(second.key, third.key);
    same(await served(third), third.bytes);
  });

  it("is served up to a flipped bit, and deleted", async () => {
    const file = await joined();
    const damaged = file.bytes.map((byte, at) => (at === 900_000 ? byte ^ 1 : byte));
    await set(file.key, new Blob([damaged]), raw);
    const read = await served(file);
    equal(read.byteLength > 0 && read.byteLength <= 900_000, true);
    same(read, file.bytes.slice(0, read.byteLength));
    await hasOnly();
  });

  it("is deleted if its record is too short, or if an engine finds a piece damaged", async () => {
    const file = await joined();
    await set(file.key, new Blob([file.bytes.slice(0, MIB)]), raw);
    equal((await served(file, MIB)).byteLength, 0);
    await hasOnly();
    await joined();
    const store = await openStore();
    await store.delete(file.names[2] as string);
    await store.close();
    await hasOnly();
  });

  it("stays in pieces if one is missing or damaged", async () => {
    const { listed, names } = await downloaded();
    await set(names[5] as string, piece(99, PIECE_BYTES), raw);
    await joinFile(listed, () => []).catch(() => undefined);
    await hasOnly(...names);
    const store = await openStore();
    await store.delete(names[5] as string);
    await store.close();
    await joinFile(listed, () => []);
    await hasOnly(...names.toSpliced(5, 1));
  });

  it("loses nothing to a full disk, or to a transaction that ends midway", async () => {
    const { listed, names } = await downloaded();
    const join = () => joinFile(listed, () => []).catch(() => undefined);
    await failingPuts({ name: "QuotaExceededError", times: 1 }, join);
    await hasOnly(...names);
    const remove = IDBObjectStore.prototype.delete;
    const value = function (this: IDBObjectStore, key: IDBValidKey | IDBKeyRange) {
      const request = remove.call(this, key);
      if (key === names[8]) request.onsuccess = () => this.transaction.abort();
      return request;
    };
    await replacing(IDBObjectStore.prototype, { member: "delete", value }, join);
    await hasOnly(...names);
  });

  it("is not written once the visitor has had the store cleared", async () => {
    const { listed } = await downloaded();
    await joinFile(listed, () => {
      void clear(raw);
      return [];
    });
    await hasOnly();
  });

  // Last, since the refusal is remembered.
  it("stays in pieces where a second copy would take the room of the site's own", async () => {
    const { listed, key } = await downloaded();
    const { usage = 0 } = await navigator.storage.estimate();
    await set(REFUSAL, { usageBytes: usage + 1.5 * SIZE, at: Date.now() }, raw);
    await joinFile(listed, () => []);
    equal(await get(key, raw), undefined);
    await clear(raw);
  });
});
