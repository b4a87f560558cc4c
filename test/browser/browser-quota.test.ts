import { getMany } from "idb-keyval";
import { MIB } from "#sdk/base/bytes.ts";
import { minute } from "#sdk/base/time.ts";
import { RecordStore } from "#sdk/platform/store/record-store.ts";
import { RecordWriter } from "#sdk/platform/store/record-writer.ts";
import { equal, hashOf, piece, same } from "../contracts/piece-store.ts";
import { failingPuts, newDatabase, openQuietly, rawStore, replacing } from "./indexeddb-stage.ts";
import { describe, it } from "./mocha.ts";

const GIB = 2 ** 30;
const SIZE = 100;
const ALL = Array.from({ length: 20 }, (_, n) => n);
const FULL = { name: "QuotaExceededError", times: 1 };

interface Origin {
  readonly name: string;
  /** Of the site's own data. */
  siteBytes: number;
  /** The number of records on disk. */
  count(): Promise<number>;
}

/** The browser estimates this quota; without one, far more than there is. */
function withOrigin(quota: number | undefined, run: (origin: Origin) => Promise<void>): Promise<void> {
  const name = newDatabase();
  const count = async () => (await getMany(ALL.map(hashOf), rawStore(name))).filter(Boolean).length;
  const origin = { name, siteBytes: 1000, count };
  const value = async () => {
    const usage = origin.siteBytes + SIZE * (await count());
    return { usage, quota: quota ?? usage + 10 * GIB };
  };
  return replacing(navigator.storage, { member: "estimate", value }, () => run(origin));
}

function after(ms: number, run: () => Promise<void>): Promise<void> {
  const later = Date.now() + ms;
  return replacing(Date, { member: "now", value: () => later }, run);
}

/** A new page, which stores the records with these numbers. Both kinds of page have one `RecordStore`. */
function page(name: string): (numbers: readonly number[]) => Promise<void> {
  const writer = new RecordWriter(name, 2 * GIB, new AbortController().signal);
  return async (numbers) => {
    for (const n of numbers) await writer.put(hashOf(n), piece(n, SIZE));
  };
}

describe("Where only a refused write shows the browser's quota", () => {
  /** The browser refuses the eighth record. */
  async function fill(name: string) {
    const store = page(name);
    await store(ALL.slice(0, 7));
    await failingPuts(FULL, () => store([7]));
    return store;
  }

  it("the site gets half of the room back, and keeps it", () =>
    withOrigin(undefined, async ({ name, count }) => {
      const store = await fill(name);
      equal(await count(), 4);
      await store(ALL.slice(8));
      equal(await count(), 4);
    }));

  it("later pages know that quota for a week, and leave room for the site's new data", () =>
    withOrigin(undefined, async (origin) => {
      await fill(origin.name);
      origin.siteBytes += 4 * SIZE;
      await page(origin.name)(ALL.slice(8, 14));
      equal(await origin.count(), 2);
      await after(8 * 24 * 60 * minute, () => page(origin.name)(ALL.slice(14)));
      equal(await origin.count(), 8);
    }));

  it("pieces that the disk has no room for stay in memory", () =>
    withOrigin(undefined, async ({ name, count }) => {
      await fill(name);
      const store = await openQuietly({ name });
      for (const n of ALL.slice(8)) await store.put(hashOf(n), piece(n, SIZE));
      equal(await count(), 4);
      same(await store.get(hashOf(8)), piece(8, SIZE));
      await store.close();
    }));
});

describe("When the site's data grows while a page runs", () => {
  it("the store shrinks before it has written half of what it held", () =>
    withOrigin(2600, async (origin) => {
      const store = await openQuietly({ name: origin.name });
      for (const n of ALL.slice(0, 10)) await store.put(hashOf(n), piece(n, SIZE));
      equal(await origin.count(), 8);
      origin.siteBytes += 8 * SIZE;
      for (const n of ALL.slice(10, 14)) await store.put(hashOf(n), piece(n, SIZE));
      equal(await origin.count(), 4);
      await store.close();
    }));

  it("a minute later the next write notices it, and a lone page learns that nothing fits", () =>
    withOrigin(9000, async (origin) => {
      const store = page(origin.name);
      await store([0, 1]);
      origin.siteBytes = 8900;
      const outcome = after(2 * minute, () => store([2])).catch((error: Error) => error.name);
      equal(await outcome, "QuotaExceededError");
      equal(await origin.count(), 0);
    }));
});

describe("Beside a page's large files, which the site may store itself,", () => {
  /** The site's data leaves 21 MiB. Each file has pieces of 1 MiB. Returns how many the disk has in the end. */
  async function storedOf(fileMibs: readonly number[]): Promise<number> {
    let stored = 0;
    const records = new RecordStore(newDatabase(), 2 * GIB);
    const value = async () => ({ usage: records.index.bytes, quota: 21 * MIB });
    await replacing(navigator.storage, { member: "estimate", value }, async () => {
      for (const [file, mibs] of fileMibs.entries())
        for (let at = 0; at < mibs; at++) {
          await records.recount();
          const write = { bytes: new Uint8Array(MIB), fileBytes: mibs * MIB };
          await records.write(new Map([[`${file} ${at}`, write]]), []);
        }
      stored = records.index.bytes / MIB;
    });
    await records.database.close();
    return stored;
  }

  for (const [name, fileMibs, storedMibs] of [
    ["the store keeps a file that fits twice", [10], 10],
    ["the store keeps nothing of a file that fits once", [11], 0],
    ["the store evicts earlier files to make room for the site's copy", [3, 3, 3, 17], 4],
    ["the store leaves room for all shards of a model", [4, 4, 4, 4], 5],
    ["files that exceed the quota together do not keep the store empty", Array(9).fill(4), 10],
    ["a file that the site cannot store evicts nothing", [3, 22], 3],
  ] as const)
    it(name, async () => equal(await storedOf(fileMibs), storedMibs));
});

describe("A browser that never gives its estimate", () => {
  it("does not keep the store from writing", () =>
    replacing(
      navigator.storage,
      { member: "estimate", value: () => new Promise<never>(() => undefined) },
      () => {
        const { setTimeout } = window;
        const sooner = (run: () => void, ms = 0) => setTimeout(run, ms / 100);
        return replacing(window, { member: "setTimeout", value: sooner as never }, () =>
          page(newDatabase())([0]),
        );
      },
    ));
});
