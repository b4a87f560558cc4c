import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { fullTest } from "#test/support/full.ts";
import { openStage, type Stage, type StageOptions, type Viewer } from "../../support/pages/stage.ts";
import { assertRight, fetchAll, type RivuletWindow, stats, waitForStats } from "../../support/pages/visit.ts";
import { waitFor } from "../../support/wait-for.ts";

declare const window: RivuletWindow;

const SIZES = { "a.bin": 600_000, "b.bin": 200_000, "small.bin": 5_000, "empty.bin": 0 };
const NAMES = Object.keys(SIZES);

async function withStage(
  options: Partial<StageOptions>,
  run: (stage: Stage) => Promise<void>,
): Promise<void> {
  const stage = await openStage({ sizes: SIZES, latencyMs: 10, ...options });
  try {
    await run(stage);
  } finally {
    await stage.close();
  }
}

describe("an origin in trouble", () => {
  fullTest("that knows no Range still serves every file, about once", () =>
    withStage({ ranges: false }, async (stage) => {
      const viewer = await stage.open();
      assertRight(stage, await fetchAll(viewer, NAMES));
      assert.ok(stage.copies() <= 1.05, `${stage.copies()} copies`);
      const range = await viewer.page.evaluate(async () => {
        const response = await window.Rivulet.current?.fetch("/assets/a.bin", {
          headers: { range: "bytes=100-199" },
        });
        return { status: response?.status, bytes: (await response?.arrayBuffer())?.byteLength };
      });
      assert.deepEqual(range, { status: 206, bytes: 100 });
    }),
  );

  fullTest("that only confirms its files is made up for by one peer that has everything", () =>
    withStage({}, async (stage) => {
      const seeder = await stage.open();
      assertRight(stage, await fetchAll(seeder, NAMES));
      // An empty file has no last byte, so its probe is a HEAD.
      for (const name of NAMES.filter((one) => one !== "empty.bin"))
        stage.origin.faults.set(`/assets/${name}`, { down: true, exceptProbes: true });
      const before = stage.originBytes();
      const viewer = await stage.open();
      await waitForStats(viewer, ({ peers }) => peers.length === 1);
      assertRight(stage, await fetchAll(viewer, NAMES));
      assert.equal(stage.originBytes(), before);
      assert.equal((await stats(viewer)).peerBytes, stage.totalBytes);
    }),
  );

  it("sends no file on a second visit: the pieces come from IndexedDB, verified again", () =>
    withStage({}, async (stage) => {
      const viewer = await stage.open();
      assertRight(stage, await fetchAll(viewer, NAMES));
      await waitUntilStored(stage, viewer);
      const before = stage.originBytes();
      await viewer.page.reload();
      assertRight(stage, await fetchAll(viewer, NAMES));
      assert.equal(stage.originBytes(), before, "only probes reached the origin");
      assert.equal((await stats(viewer)).storeBytes, stage.totalBytes);
    }));

  fullTest("sends what was damaged in IndexedDB, and nothing else", () =>
    withStage({}, async (stage) => {
      const viewer = await stage.open();
      assertRight(stage, await fetchAll(viewer, NAMES));
      await waitUntilStored(stage, viewer);
      const damaged = await viewer.page.evaluate(damageOnePiece);
      const before = stage.originBytes();
      await viewer.page.reload();
      assertRight(stage, await fetchAll(viewer, NAMES));
      assert.equal(stage.originBytes() - before, damaged);
    }),
  );
});

/** Pieces are written to IndexedDB some time after the page has got them. */
async function waitUntilStored(stage: Stage, { page }: Viewer): Promise<void> {
  await waitFor(() => page.evaluate(storedPieceBytes), { until: (bytes) => bytes >= stage.totalBytes });
}

/** Runs in the page. */
async function storedPieceBytes(): Promise<number> {
  let bytes = 0;
  for (const { name = "" } of await indexedDB.databases()) {
    const opening = indexedDB.open(name);
    await new Promise((resolve) => opening.addEventListener("success", resolve));
    const database = opening.result;
    for (const storeName of database.objectStoreNames) {
      const reading = database.transaction(storeName).objectStore(storeName).getAll();
      await new Promise((resolve) => reading.addEventListener("success", resolve));
      for (const value of reading.result) if (value instanceof Uint8Array) bytes += value.byteLength;
    }
    database.close();
  }
  return bytes;
}

/** Flips a bit in one stored piece; returns the piece's length. Runs in the page. */
async function damageOnePiece(): Promise<number> {
  const settled = <T>(request: IDBRequest<T>) =>
    new Promise<T>((resolve, reject) => {
      request.onsuccess = () => resolve(request.result);
      request.onerror = () => reject(request.error);
    });
  for (const { name } of await indexedDB.databases()) {
    const database = await settled(indexedDB.open(name ?? ""));
    for (const storeName of database.objectStoreNames) {
      const store = database.transaction(storeName, "readwrite").objectStore(storeName);
      for (const key of await settled(store.getAllKeys())) {
        const value: unknown = await settled(store.get(key));
        if (!(value instanceof Uint8Array) || value.byteLength < 60_000) continue;
        value[100] = (value[100] ?? 0) ^ 1;
        await settled(store.put(value, key));
        database.close();
        return value.byteLength;
      }
    }
    database.close();
  }
  throw new Error("IndexedDB holds no piece.");
}
