import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import { SEGMENT } from "#sdk/platform/store/indexeddb-records.ts";
import { stats, waitForStats } from "../../support/pages/visit.ts";
import { waitFor } from "../../support/wait-for.ts";
import { clearHttpCache, indexEntries, records, reloadWithStore } from "./support/browser-storage.ts";
import { complaints } from "./support/cdn-stage.ts";
import { numberedSegments, openMappedStage } from "./support/mapped-stage.ts";
import { untilReceived } from "./support/peer-bytes.ts";

const SIZE = 300_000;
const SIZES = [SIZE, SIZE, SIZE, SIZE];
const SHARED = [1, 2, 3];

/** Alice has all four segments from the origin, and Bob the last three from her. */
async function twoViewers(t: TestContext, cacheControl?: string) {
  const stage = await openMappedStage(t, numberedSegments(SIZES), { cacheControl });
  const [alice, bob] = [await stage.visit(), await stage.visit()];
  await stage.play(alice, [0, ...SHARED], 0);
  await stage.join(bob);
  await stage.playFromPeers(bob, SHARED);
  await untilReceived(bob, SHARED.length * SIZE);
  await waitFor(async () => (await records(bob)).length === SIZES.length);
  await waitFor(async () => (await indexEntries(bob)).length === SIZES.length);
  stage.downloads();
  return { ...stage, alice, bob };
}

test("a segment is one record, and is not downloaded again after a seek or a reload, with or without a peer", async (t) => {
  const { alice, bob, play, playFromPeers, request, downloads, visit, join } = await twoViewers(t);
  assert.ok((await records(bob)).every((key) => key.startsWith(SEGMENT)));
  for (const viewer of [alice, bob]) await play(viewer, [0, ...SHARED], 0);
  await alice.page.close();
  await waitForStats(bob, ({ peers }) => peers.length === 0);
  await play(bob, [0, ...SHARED], 0);

  await reloadWithStore(bob);
  await play(bob, [0, ...SHARED], 0);
  assert.deepEqual([downloads(), (await stats(bob)).storeBytes], [[], SHARED.length * SIZE]);

  await bob.page.reload();
  await request(bob, 0, 0, 1);
  const carol = await visit();
  await join(carol);
  await playFromPeers(carol, SHARED);
  await untilReceived(carol, SHARED.length * SIZE);
  assert.deepEqual([downloads(), complaints(bob, carol)], [[0], []]);

  await bob.page.evaluate("Rivulet.forget()");
  await waitFor(() => bob.page.evaluate("indexedDB.databases().then((all) => all.length === 1)"));
  assert.deepEqual(await records(bob), []);
});

test("a paused viewer seeds again after the tab was frozen", async (t) => {
  const { alice, bob, playFromPeers, downloads, visit, join } = await twoViewers(t);
  await alice.page.close();
  const session = await bob.page.createCDPSession();
  for (const state of ["frozen", "active"] as const)
    await session.send("Page.setWebLifecycleState", { state });
  const carol = await visit();
  await join(carol);
  await playFromPeers(carol, SHARED);
  assert.deepEqual(downloads(), [0]);
});

test("a new broadcast under old names replaces stale segments", async (t) => {
  const { bob, play, publish } = await twoViewers(t, "no-cache");
  publish(numberedSegments([SIZE + 1, SIZE + 1, SIZE + 1, SIZE + 1], "second"));
  await bob.page.reload();
  await play(bob, [0, ...SHARED]);
});

const SECOND = numberedSegments(SIZES, "second");
const ALL = [0, ...SHARED];

for (const hasEngine of [false, true]) {
  const where = hasEngine ? "with an engine" : "without an engine";

  /** Bob is alone, and comes back after the owner has done something. */
  async function returningViewer(t: TestContext) {
    const stage = await twoViewers(t);
    await stage.alice.page.close();
    const reload = async () => {
      await reloadWithStore(stage.bob);
      if (!hasEngine) return;
      await stage.bob.page.evaluate("Rivulet.current.ready");
      await waitForStats(stage.bob, ({ tracker }) => tracker === "up");
    };
    await reload();
    return { ...stage, reload };
  }

  test(`${where}, a take-down or a re-encode shows when the HTTP cache would show it`, async (t) => {
    const { bob, cdn, play, request, publish, reload } = await returningViewer(t);
    publish(SECOND);
    await play(bob, ALL, undefined, numberedSegments(SIZES));

    await clearHttpCache(bob);
    cdn.faults.set("*", { status: 404 });
    await reload();
    for (const number of ALL) assert.equal(await request(bob, number), 404);

    cdn.faults.clear();
    await reload();
    await play(bob, ALL);
  });

  test(`${where}, a viewer who has seen the new version gets no old segment from the HTTP cache`, async (t) => {
    const { bob, play, publish } = await returningViewer(t);
    publish(SECOND);
    await play(bob, [2, 3, 0, 1], 0);
  });

  test(`${where}, nothing stored is played after Clear-Site-Data`, async (t) => {
    const { bob, site, play, publish } = await returningViewer(t);
    await play(bob, ALL);
    publish(SECOND);
    site.faults.set("/logout", { status: 200, headers: { "Clear-Site-Data": '"storage"' } });
    await bob.page.evaluate("fetch('/logout').then(() => undefined)");
    await clearHttpCache(bob);
    assert.deepEqual(await records(bob), []);
    await play(bob, ALL, 0);
  });
}
