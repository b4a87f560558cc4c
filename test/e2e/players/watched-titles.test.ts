import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import { fullTest } from "../../support/full.ts";
import type { Viewer } from "../../support/pages/stage.ts";
import { waitForStats } from "../../support/pages/visit.ts";
import { waitFor } from "../../support/wait-for.ts";
import { indexEntries } from "./support/browser-storage.ts";
import { complaints } from "./support/cdn-stage.ts";
import { numberedSegments, openMappedStage } from "./support/mapped-stage.ts";
import { offeredSwarms, scriptsOf, TRACK_OFFERS } from "./support/offered-swarms.ts";

const ALL = [0, 1, 2, 3, 4, 5];

async function openSite(t: TestContext) {
  const stage = await openMappedStage(t, numberedSegments(ALL.map(() => 100_000)));
  const untilOffers = (viewer: Viewer, count: number) =>
    waitFor(async () => (await offeredSwarms(viewer)) === count);
  return {
    ...stage,
    untilOffers,
    /** It has watched the title alone, and is on a page without a player now. */
    async returningVisitor(): Promise<Viewer> {
      const viewer = await stage.visit("data-seed-watched");
      await stage.play(viewer, ALL);
      await waitFor(async () => (await indexEntries(viewer)).length === ALL.length);
      await viewer.page.evaluateOnNewDocument(TRACK_OFFERS);
      await viewer.page.reload();
      await untilOffers(viewer, 1);
      stage.downloads();
      return viewer;
    },
  };
}

test("a page without a player loads the engine only when a newcomer wants a watched title, and seeds it", async (t) => {
  const { returningVisitor, visit, play, join, playFromPeers, downloads } = await openSite(t);
  const alice = await returningVisitor();
  // Its own announce has had the response that could have woken it.
  assert.deepEqual(await scriptsOf(alice), ["rivulet", "waiting-reports", "watched"]);

  const bob = await visit();
  await play(bob, [0], 0);
  await join(bob, 1);
  await playFromPeers(bob, ALL.slice(2));
  assert.deepEqual([downloads(), complaints(alice, bob)], [[0, 1], []]);
  assert.deepEqual(await scriptsOf(alice), ["rivulet", "viewer", "waiting-reports", "watched", "worker"]);
  assert.ok(!(await scriptsOf(bob)).includes("watched"));
});

for (const hasEngine of [false, true]) {
  const ends: Record<
    string,
    (stage: Awaited<ReturnType<typeof openSite>>, viewer: Viewer) => Promise<unknown>
  > = {
    stopSeeding: ({ cdn }, { page }) =>
      page.evaluate(`Rivulet.current.stopSeeding("${cdn.url}/video/index.m3u8")`),
    async "stopSeeding in another tab"({ visit, cdn }, { context }) {
      const { page } = await visit("", undefined, context);
      await page.evaluate(`Rivulet.current.stopSeeding("${cdn.url}/video/index.m3u8")`);
    },
    "forget() in another tab": async ({ visit }, { context }) =>
      (await visit('data-consent="required"', undefined, context)).page.evaluate("Rivulet.forget()"),
    "Clear-Site-Data"({ site }, { page }) {
      site.faults.set("/logout", { status: 200, headers: { "Clear-Site-Data": '"storage"' } });
      return page.evaluate("fetch('/logout').then(() => undefined)");
    },
  };
  for (const [what, end] of Object.entries(ends))
    fullTest(`${what} ends the offer of a page ${hasEngine ? "with" : "without"} an engine`, async (t) => {
      const stage = await openSite(t);
      const alice = await stage.returningVisitor();
      if (hasEngine) {
        await alice.page.evaluate("Rivulet.current.ready");
        await waitFor(() => alice.page.evaluate("[...offers.values()].some(({ free }) => free)"));
      }
      await end(stage, alice);
      await stage.untilOffers(alice, 0);
      assert.equal(await alice.page.evaluate("localStorage['rivulet: watched']"), undefined);
    });
}

fullTest(
  "a page without an engine offers nothing while uploads are off, nor what the store has evicted",
  async (t) => {
    const { returningVisitor, untilOffers } = await openSite(t);
    const alice = await returningVisitor();
    const setUpload = (isOn: boolean) => alice.page.evaluate(`Rivulet.current.setUpload(${isOn})`);
    for (const isOn of [false, true]) {
      await setUpload(isOn);
      await untilOffers(alice, Number(isOn));
    }
    await alice.page.evaluate(`new Promise((resolve) => {
    const request = indexedDB.open("rivulet");
    request.onsuccess = () => (request.result.transaction("pieces", "readwrite").objectStore("pieces").clear().onsuccess = () => resolve());
  })`);
    await setUpload(true);
    await untilOffers(alice, 0);
  },
);

fullTest("the offer follows the site's policy, and returns on a new connection", async (t) => {
  const { returningVisitor, untilOffers, server } = await openSite(t);
  const alice = await returningVisitor();
  server.setPolicies({ "*": { uploads: false } });
  await untilOffers(alice, 0);
  server.setPolicies({});
  await untilOffers(alice, 1);
  await alice.page.evaluate("offers.clear(); socket.close()");
  await untilOffers(alice, 1);
  await waitForStats(alice, ({ tracker }) => tracker === "up");
  assert.deepEqual(await scriptsOf(alice), ["rivulet", "waiting-reports", "watched"]);
});

fullTest("a viewer of another rendition starts no engine", async (t) => {
  const { returningVisitor, visit, cdn } = await openSite(t);
  const alice = await returningVisitor();
  const bob = await visit();
  for (const number of [0, 1, 2]) {
    cdn.files.set(`/video/low-${number}.ts`, new Uint8Array(50_000).fill(number));
    const playback = JSON.stringify({ dueInMs: 60_000, playlist: `${cdn.url}/video/index.m3u8` });
    await bob.page.evaluate(
      `Rivulet.current.fetch("${cdn.url}/video/low-${number}.ts", { playback: ${playback} }).then((one) => one.arrayBuffer()).then(() => 0)`,
    );
  }
  // A segment waits for the responses to the page's announces, and a listed peer would have started its engine.
  assert.deepEqual(
    [await offeredSwarms(alice), await bob.page.evaluate("Rivulet.current.role")],
    [1, undefined],
  );
  for (const viewer of [alice, bob]) assert.ok(!(await scriptsOf(viewer)).includes("viewer"));
});

for (const [what, options, why] of [
  ["from the page's own origin", { isSameOrigin: true }, /its cookies/],
  ["with private responses", { cacheControl: "private" }, /forbid storage/],
] as const)
  fullTest(`a title ${what} is neither stored nor listed, and the console says why`, async (t) => {
    const { visit, play } = await openMappedStage(t, numberedSegments([100_000, 100_000]), options);
    const alice = await visit("data-seed-watched");
    await play(alice, [0, 1]);
    await waitFor(() => complaints(alice).length > 0);
    assert.match(complaints(alice).join(), why);
    assert.deepEqual(
      [await alice.page.evaluate("localStorage['rivulet: watched']"), await indexEntries(alice)],
      [undefined, []],
    );
  });

fullTest("below a prefix, a title on the page's own origin with a query is seeded", async (t) => {
  const stage = await openMappedStage(t, numberedSegments(ALL.map(() => 100_000)), { isSameOrigin: true });
  const open = async (attributes: string) => {
    const viewer = await stage.visit(attributes);
    await viewer.page.evaluate("signature = '?v=2'");
    return viewer;
  };
  const alice = await open('data-seed-watched="/clips/ /video/"');
  await stage.play(alice, ALL);
  await waitFor(async () => (await indexEntries(alice)).length === ALL.length);
  await alice.page.evaluateOnNewDocument(TRACK_OFFERS);
  await alice.page.reload();
  await waitFor(() => offeredSwarms(alice));
  const bob = await open("");
  await stage.play(bob, [0], 0);
  await stage.join(bob, 1);
  await stage.playFromPeers(bob, ALL.slice(2));
  assert.deepEqual(complaints(alice, bob), []);
});

fullTest("a tab with the option does not lead one without it", async (t) => {
  const { visit, play } = await openSite(t);
  const leader = await visit("data-seed-watched");
  await leader.page.evaluate("Rivulet.current.ready");
  const other = await visit("", undefined, leader.context);
  await other.page.evaluate("Rivulet.current.ready");
  await play(other, ALL);
  await waitFor(async () => (await indexEntries(other)).length === ALL.length);
  assert.equal(await leader.page.evaluate("localStorage['rivulet: watched']"), undefined);
});
