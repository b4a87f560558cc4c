import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import { MIB } from "#sdk/base/bytes.ts";
import { SEGMENT } from "#sdk/platform/store/indexeddb-records.ts";
import { launchFirefox } from "../../support/firefox.ts";
import { fullTest } from "../../support/full.ts";
import type { Viewer } from "../../support/pages/stage.ts";
import { stats, waitForStats } from "../../support/pages/visit.ts";
import { waitFor } from "../../support/wait-for.ts";
import { complaints } from "./support/cdn-stage.ts";
import { numberedSegments, openMappedStage } from "./support/mapped-stage.ts";

const SIZE = 300_000;
const SIZES = [SIZE, SIZE, SIZE, SIZE];
const SHARED = [1, 2, 3];

/** The keys of all IndexedDB records that hold bytes. */
const records = ({ page }: Viewer) =>
  page.evaluate(`(async () => {
    const done = (request) => new Promise((resolve) => (request.onsuccess = () => resolve(request.result)));
    const keys = [];
    for (const { name } of await indexedDB.databases()) {
      const database = await done(indexedDB.open(name));
      for (const storeName of database.objectStoreNames) {
        const store = database.transaction(storeName).objectStore(storeName);
        const [all, values] = await Promise.all([done(store.getAllKeys()), done(store.getAll())]);
        keys.push(...all.filter((_, at) => (values[at].byteLength ?? values[at].size) > 1000));
      }
      database.close();
    }
    return keys;
  })()`) as Promise<string[]>;

/** Alice has all four segments from the origin, and Bob the last three from her. */
async function twoViewers(t: TestContext, cacheControl?: string) {
  const stage = await openMappedStage(t, numberedSegments(SIZES), cacheControl);
  const [alice, bob] = [await stage.visit(), await stage.visit()];
  await stage.play(alice, [0, ...SHARED], 0);
  await stage.join(bob);
  await stage.play(bob, SHARED);
  await waitForStats(bob, ({ peerBytes }) => peerBytes === SHARED.length * SIZE);
  await waitFor(async () => (await records(bob)).length === SHARED.length);
  stage.downloads();
  return { ...stage, alice, bob };
}

test("a segment is on disk once, and is not downloaded again after a seek or a reload, with or without a peer", async (t) => {
  const { alice, bob, play, downloads, visit, join } = await twoViewers(t);
  assert.deepEqual(await records(alice), []);
  assert.ok((await records(bob)).every((key) => key.startsWith(SEGMENT)));
  for (const viewer of [alice, bob]) await play(viewer, [0, ...SHARED], 0);
  await alice.page.close();
  await waitForStats(bob, ({ peers }) => peers.length === 0);
  await play(bob, [0, ...SHARED], 0);

  await bob.page.reload();
  await waitFor(() =>
    bob.page.evaluate("performance.getEntriesByType('resource').some(({ name }) => /-stored/.test(name))"),
  );
  await play(bob, [0, ...SHARED], 0);
  assert.deepEqual([downloads(), (await stats(bob)).storeBytes], [[], SHARED.length * SIZE]);

  await bob.page.reload();
  await play(bob, [0], 0);
  const carol = await visit();
  await join(carol);
  await play(carol, SHARED);
  await waitForStats(carol, ({ peerBytes }) => peerBytes === SHARED.length * SIZE);
  assert.deepEqual([downloads(), complaints(bob, carol)], [[0], []]);

  await bob.page.evaluate("Rivulet.forget()");
  await waitFor(() => bob.page.evaluate("indexedDB.databases().then((all) => all.length === 1)"));
  assert.deepEqual(await records(bob), []);
});

fullTest("a paused viewer seeds again after the tab was frozen", async (t) => {
  const { alice, bob, play, downloads, visit, join } = await twoViewers(t);
  await alice.page.close();
  const session = await bob.page.createCDPSession();
  for (const state of ["frozen", "active"] as const)
    await session.send("Page.setWebLifecycleState", { state });
  const carol = await visit();
  await join(carol);
  await play(carol, SHARED);
  assert.deepEqual(downloads(), [0]);
});

fullTest("a new broadcast under old names replaces stale segments", async (t) => {
  const { bob, play, publish } = await twoViewers(t, "no-cache");
  publish(numberedSegments([SIZE + 1, SIZE + 1, SIZE + 1, SIZE + 1], "second"));
  await bob.page.reload();
  await play(bob, [0, ...SHARED]);
});

for (const name of ["Chromium", "Firefox"])
  fullTest(
    `a lone viewer in ${name} stores nothing, and later seeds the whole video from the HTTP cache`,
    async (t) => {
      const all = Array.from({ length: 16 }, (_, number) => number);
      const { visit, join, play, downloads } = await openMappedStage(
        t,
        numberedSegments(all.map(() => 2 * MIB)),
      );
      const firefox = name === "Firefox" ? await launchFirefox() : undefined;
      t.after(() => firefox?.close());
      const alice = await visit("", undefined, firefox?.browser);
      await play(alice, all, 0);
      assert.deepEqual(await alice.page.evaluate("Promise.all([indexedDB.databases(), caches.keys()])"), [
        [],
        [],
      ]);
      downloads();
      const bob = await visit();
      await join(bob);
      await play(bob, all.slice(1));
      assert.deepEqual([downloads(), await records(alice)], [[0], []]);
    },
  );
