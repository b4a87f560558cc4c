import { keys, promisifyRequest } from "idb-keyval";
import type { RivuletError } from "#sdk/base/errors.ts";
import type { PieceStore } from "#sdk/engine/ports.ts";
import { IndexedDbStore } from "#sdk/platform/store/indexeddb.ts";
import { MemoryStore } from "#sdk/platform/store/memory.ts";
import { openStore } from "#sdk/platform/store/open.ts";
import { equal, hashOf, piece, present, same } from "../contracts/piece-store.ts";
import {
  blockDatabase,
  failingPuts,
  newDatabase,
  openQuietly,
  rawStore,
  replacing,
} from "./indexeddb-stage.ts";
import { describe, it } from "./mocha.ts";

/** Opens the store of a page, and what it was told. */
async function open(
  name: string,
  options: { readonly openWaitMs?: number; readonly openTimeoutMs?: number } = {},
): Promise<{ store: PieceStore; told: () => string }> {
  const problems: RivuletError[] = [];
  const onProblem = (error: RivuletError) => void problems.push(error);
  const base = { kind: "indexeddb", name, quotaBytes: 10_000, memoryBytes: 10_000 } as const;
  const store = await openStore({ ...base, ...options, onProblem });
  return { store, told: () => problems.map(({ code }) => code).join() };
}

/** What a page without a disk can expect. */
async function checkMemoryOnly({ store, told }: Awaited<ReturnType<typeof open>>): Promise<void> {
  equal(store instanceof MemoryStore, true);
  equal(told(), "storage-unavailable");
  await store.put(hashOf(1), piece(1, 100));
  same(await store.get(hashOf(1)), piece(1, 100));
  await store.close();
  equal(told(), "storage-unavailable");
}

describe("openStore", () => {
  it("opens IndexedDB where it may", async () => {
    const { store, told } = await open(newDatabase());
    equal(store instanceof IndexedDbStore, true);
    equal(told(), "");
    await store.close();
  });

  it("falls back to memory, and says so once, when opening IndexedDB throws", () => {
    const value = () => {
      throw new DOMException("The operation is insecure.", "SecurityError");
    };
    return replacing(IDBFactory.prototype, { member: "open", value }, async () => {
      await checkMemoryOnly(await open(newDatabase()));
    });
  });

  it("falls back to memory when there is no IndexedDB at all", async () => {
    const nothing = { member: "indexedDB", value: undefined } as const;
    await replacing<{ indexedDB: IDBFactory | undefined }, "indexedDB">(globalThis, nothing, async () => {
      await checkMemoryOnly(await open(newDatabase()));
    });
  });

  it("falls back to memory when the browser does not respond", async () => {
    const { open: openDatabase } = IDBFactory.prototype;
    // A request that waits for ever: nobody hears its events.
    const value = function (this: IDBFactory, ...args: Parameters<typeof openDatabase>) {
      const request = openDatabase.apply(this, args);
      return Object.create(IDBOpenDBRequest.prototype, {
        onsuccess: { set: () => {} },
        onerror: { set: () => {} },
        onupgradeneeded: { set: () => {} },
        result: { get: () => request.result },
      });
    };
    await replacing(IDBFactory.prototype, { member: "open", value }, async () => {
      await checkMemoryOnly(await open(newDatabase(), { openTimeoutMs: 50 }));
    });
  });

  it("works before a slow database is open, reports nothing, and writes the pieces when it is", async () => {
    const name = newDatabase();
    const release = await blockDatabase(name);
    const { store, told } = await open(name, { openWaitMs: 10 });
    await store.put(hashOf(1), piece(1, 100));
    await store.put(hashOf(2), piece(2, 100));
    await store.delete(hashOf(2));
    same(await store.get(hashOf(1)), piece(1, 100));
    release();
    while (!(await keys(rawStore(name))).includes(hashOf(1))) same(await store.get(hashOf(1)), piece(1, 100));
    await store.put(hashOf(3), piece(3, 100));
    await store.close();
    const next = await openQuietly({ name });
    same(await next.get(hashOf(1)), piece(1, 100));
    equal(await next.get(hashOf(2)), undefined);
    same(await next.get(hashOf(3)), piece(3, 100));
    equal(told(), "");
    await next.close();
  });

  it("leaves a slow database closed when the page has closed its store meanwhile", async () => {
    const name = newDatabase();
    const release = await blockDatabase(name);
    const { store } = await open(name, { openWaitMs: 10 });
    await store.close();
    release();
    // Deleting waits for every open connection.
    await promisifyRequest(indexedDB.deleteDatabase(name));
  });

  it("falls back to memory when the database is not the store's own", async () => {
    const name = newDatabase();
    await new Promise((resolve, reject) => {
      const request = indexedDB.open(name);
      request.onupgradeneeded = () => request.result.createObjectStore("somebody else's");
      request.onsuccess = resolve;
      request.onerror = reject;
    });
    await checkMemoryOnly(await open(name));
  });
});

describe("IndexedDbStore, when the site changes its database", () => {
  it("lets it be deleted, knows that the pieces are gone, and stores new ones", async () => {
    const name = newDatabase();
    const store = await openQuietly({ name, memoryBytes: 0 });
    await store.put(hashOf(1), piece(1, 100));
    await promisifyRequest(indexedDB.deleteDatabase(name));
    present(await store.present([hashOf(1)]), []);
    await store.put(hashOf(2), piece(2, 100));
    same(await store.get(hashOf(2)), piece(2, 100));
    await store.close();
  });

  it("lets a later release upgrade it, and keeps out of it", async () => {
    const name = newDatabase();
    const { store, told } = await open(name);
    (await promisifyRequest(indexedDB.open(name, 2))).close();
    await store.put(hashOf(1), piece(1, 100));
    equal(told(), "storage-unavailable");
    await store.close();
  });
});

describe("IndexedDbStore, when a write fails", () => {
  it("writes again after a pause", async () => {
    const name = newDatabase();
    const { store } = await open(name);
    await failingPuts({ name: "UnknownError", times: 2 }, () => store.put(hashOf(1), piece(1, 100)));
    const later = Date.now() + 6000;
    await replacing(Date, { member: "now", value: () => later }, () => store.put(hashOf(2), piece(2, 100)));
    await store.close();
    const after = await openQuietly({ name });
    present(await after.present([1, 2].map(hashOf)), [2]);
    await after.close();
  });

  it("opens a connection again that was lost without an event", async () => {
    const { store, told } = await open(newDatabase());
    const { transaction } = IDBDatabase.prototype;
    let lost: IDBDatabase | undefined;
    const value = function (this: IDBDatabase, ...args: Parameters<typeof transaction>) {
      lost ??= this;
      lost.close();
      return transaction.apply(this, args);
    };
    await replacing(IDBDatabase.prototype, { member: "transaction", value }, () =>
      store.put(hashOf(1), piece(1, 100)),
    );
    equal(told(), "");
    await store.close();
  });

  for (const failure of ["QuotaExceededError", "InvalidStateError"]) {
    it(`gets over a single ${failure}`, async () => {
      const name = newDatabase();
      const { store, told } = await open(name);
      await store.put(hashOf(2), piece(2, 100));
      await failingPuts({ name: failure, times: 1 }, async () => {
        await store.put(hashOf(1), piece(1, 100));
      });
      await store.close();
      equal(told(), "");
      const after = await openQuietly({ name });
      same(await after.get(hashOf(1)), piece(1, 100));
      await after.close();
    });
  }

  for (const [failure, code] of [
    ["QuotaExceededError", "storage-full"],
    ["UnknownError", "storage-unavailable"],
  ] as const) {
    it(`goes on in memory after a lasting ${failure}, and says ${code} once`, async () => {
      const name = newDatabase();
      const { store, told } = await open(name);
      await failingPuts({ name: failure, times: Number.POSITIVE_INFINITY }, async (tried) => {
        await store.put(hashOf(2), piece(2, 100));
        equal(told(), code);
        const before = tried();
        await Promise.all([3, 4].map((n) => store.put(hashOf(n), piece(n, 100))));
        equal(tried(), before);
      });
      for (const n of [2, 3, 4]) same(await store.get(hashOf(n)), piece(n, 100));
      await store.delete(hashOf(3));
      present(await store.present([2, 3, 4].map(hashOf)), [2, 4]);
      await store.close();
      equal(told(), code);
      const after = await openQuietly({ name });
      present(await after.present([2, 3, 4].map(hashOf)), []);
      await after.close();
    });
  }

  it("leaves nothing half done when a write of several pieces fails in its midst", async () => {
    const name = newDatabase();
    const { store, told } = await open(name);
    const { put } = IDBObjectStore.prototype;
    const value = function (this: IDBObjectStore, ...args: Parameters<typeof put>) {
      if (args[1] === hashOf(2)) throw new DOMException("as the test wants it", "DataError");
      return put.apply(this, args);
    };
    await replacing(IDBObjectStore.prototype, { member: "put", value }, async () => {
      await Promise.all([1, 2].map((n) => store.put(hashOf(n), piece(n, 100))));
    });
    equal(told(), "storage-unavailable");
    await store.close();
    equal((await keys(rawStore(name))).length, 0);
  });
});
