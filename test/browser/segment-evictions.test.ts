import { clear, promisifyRequest } from "idb-keyval";
import type { IndexedDbStore } from "#sdk/platform/store/indexeddb.ts";
import { SEGMENT } from "#sdk/platform/store/indexeddb-records.ts";
import { RecordWriter } from "#sdk/platform/store/record-writer.ts";
import { equal, hashOf, piece } from "../contracts/piece-store.ts";
import { failingPuts, newDatabase, openQuietly, rawStore } from "./indexeddb-stage.ts";
import { describe, it } from "./mocha.ts";

const ALL = Array.from({ length: 12 }, (_, n) => n);
const keyOf = (n: number) => SEGMENT + hashOf(n);

async function held(store: IndexedDbStore): Promise<string> {
  const keys = await store.present(ALL.map(keyOf), true);
  return ALL.filter((n) => keys.has(keyOf(n))).join();
}

async function onDisk(name: string): Promise<string> {
  const store = await openQuietly({ name });
  return held(store).finally(() => store.close());
}

/** Each stores segments of 25 bytes within a quota of 100. */
const pages = {
  async "without an engine"(name: string) {
    const writer = new RecordWriter(name, 100, new AbortController().signal);
    return async (title: string, numbers: number[]) => {
      for (const n of numbers) await writer.put(keyOf(n), piece(n, 25), title);
    };
  },
  async "with an engine"(name: string) {
    const store = await openQuietly({ name, quotaBytes: 100 });
    return async (title: string, numbers: number[]) => {
      for (const n of numbers) {
        store.played(keyOf(n), title);
        await store.put(keyOf(n), piece(n, 25));
      }
    };
  },
};

for (const [kind, open] of Object.entries(pages))
  describe(`A page ${kind}`, () => {
    it("keeps its title's beginning in three quarters of the quota, which a later page evicts", async () => {
      const name = newDatabase();
      await (await open(name))("A", [0, 1, 2, 3, 4, 5]);
      equal(await onDisk(name), "0,1,2,5");
      await (await open(name))("B", [6]);
      equal(await onDisk(name), "1,2,5,6");
    });

    it("gives that share to its next title, as far as that needs it", async () => {
      const name = newDatabase();
      const play = await open(name);
      await play("A", [0, 1, 2, 3, 4]);
      await play("B", [5]);
      equal(await onDisk(name), "0,1,4,5");
      await play("B", [6, 7, 8, 9]);
      equal(await onDisk(name), "5,6,7,9");
    });
  });

describe("Beyond the first quarter of the quota, a segment", () => {
  /** Plays 0 to 2, does something with each of them, and plays on. */
  async function heldAfter(use: (store: IndexedDbStore, key: string) => Promise<unknown>) {
    const store = await openQuietly({ name: newDatabase(), quotaBytes: 100 });
    for (const n of [0, 1, 2, 3, 4, 5, 6, 7]) {
      if (n === 3) for (const earlier of [0, 1, 2]) await use(store, keyOf(earlier));
      store.played(keyOf(n), "A");
      await store.put(keyOf(n), piece(n, 25));
    }
    return held(store);
  }

  it("makes room for a later one once a peer has read it", async () => {
    equal(await heldAfter((store, key) => store.get(key)), "0,3,4,7");
  });

  it("stays if it was read for the page's own player", async () => {
    equal(await heldAfter((store, key) => store.get(key).then(() => store.played(key, "A"))), "0,1,2,7");
  });
});

describe("IndexedDbStore tells its listener", () => {
  /** A store with segments 0 and 1. `told` resolves once the listener has found that it holds these. */
  async function watched() {
    const name = newDatabase();
    const store = await openQuietly({ name, quotaBytes: 50, refreshMs: 0, onProblem: () => undefined });
    for (const n of [0, 1]) await store.put(keyOf(n), piece(n, 25));
    const told = (expected: string) =>
      new Promise<void>((resolve) => store.watch(async () => (await held(store)) === expected && resolve()));
    return { name, store, told };
  }

  it("of its own evictions", async () => {
    const { store, told } = await watched();
    await Promise.all([told("1,2"), store.put(keyOf(2), piece(2, 25))]);
  });

  it("of a segment that it does not write", async () => {
    const { store, told } = await watched();
    await Promise.all([told("0,1"), store.put(keyOf(2), piece(2, 51))]);
    await failingPuts({ name: "UnknownError", times: 2 }, () => store.put(keyOf(3), piece(3, 0)));
    await Promise.all([told("0,1"), store.put(keyOf(4), piece(4, 25))]);
  });

  it("that the database was deleted", async () => {
    const { name, told } = await watched();
    await Promise.all([told(""), promisifyRequest(indexedDB.deleteDatabase(name))]);
  });

  it("of all that somebody else has removed, after the first read that misses", async () => {
    const { name, store, told } = await watched();
    await clear(rawStore(name));
    await Promise.all([told(""), store.get(keyOf(0))]);
  });
});
