import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import type { Environment } from "#sdk/client/environment.ts";
import type { RivuletOptions } from "#sdk/client/options.ts";
import { browserConditions } from "#sdk/platform/conditions.ts";
import { MemoryStore } from "#sdk/platform/store/memory.ts";
import { sleep } from "#sdk/platform/timers.ts";
import { memoryStorage } from "#test/support/client/memory-storage.ts";
import { bytesOf, PIECE_BYTES } from "../../../../support/client/sample.ts";
import { bytesIn, openSite } from "../../../../support/client/site.ts";
import { waitFor } from "../../../../support/wait-for.ts";

const text = (body: string) => new TextEncoder().encode(body);
const FILES = {
  "next.html": text('<script src="app.js"></script><img src="rare.png">'),
  "app.js": text('load("model.glb")'),
  "model.glb": bytesOf(3 * PIECE_BYTES, 20),
  "a.png": bytesOf(PIECE_BYTES, 21),
  "b.png": bytesOf(PIECE_BYTES, 22),
  "rare.png": bytesOf(PIECE_BYTES, 23),
};
const NEXT_BYTES = FILES["next.html"].length + FILES["app.js"].length + FILES["model.glb"].length;
/** Long enough for a plan, and for a peer in memory to respond. */
const NOTHING_FOR_MS = 150;

/** A peer has all files but `rare.png`. */
async function stage(t: TestContext) {
  const { origin, visit } = await openSite(t, FILES);
  const holder = visit().rivulet;
  await holder.ready;
  for (const [name, bytes] of Object.entries(FILES))
    if (name !== "rare.png") await holder.adopt(`/${name}`, bytes);
  return {
    origin,
    holder,
    fileRequests: () => origin.log.requests().filter(({ path }) => path !== "/rivulet.json"),
    reader: (options: Partial<RivuletOptions> = {}, environment: Partial<Environment> = {}) =>
      visit({ options, environment }),
  };
}

test("a page named before Rivulet runs comes from a peer with all that it loads, and the origin gets no request", async (t) => {
  const { reader, fileRequests } = await stage(t);
  const { rivulet } = reader();
  rivulet.prefetch("/next");
  await waitFor(() => rivulet.has("/model.glb"));
  const { prefetchedBytes, prefetchUnusedBytes, peerBytes } = rivulet.stats;
  assert.deepEqual([prefetchedBytes, prefetchUnusedBytes, peerBytes], [NEXT_BYTES, NEXT_BYTES, 0]);
  assert.deepEqual([rivulet.has("/rare.png"), fileRequests()], [false, []]);
});

test("a file that a peer gets later is prefetched then", async (t) => {
  const { reader, holder } = await stage(t);
  const { rivulet } = reader();
  rivulet.prefetch(["/rare.png", "/a.png"]);
  await waitFor(() => rivulet.has("/a.png"));
  await holder.adopt("/rare.png", FILES["rare.png"]);
  await waitFor(() => rivulet.has("/rare.png"));
});

test("the next page counts what it uses once, and the rest stays unused", async (t) => {
  const { reader } = await stage(t);
  const store = Object.assign(new MemoryStore({ quotaBytes: 100 * PIECE_BYTES }), { close: async () => {} });
  const browser = { store: async () => store, storage: memoryStorage() };
  const first = reader({}, browser).rivulet;
  first.prefetch(["/a.png", "/model.glb"]);
  await waitFor(() => first.has("/model.glb") && first.has("/a.png"));
  await first.destroy();
  const { rivulet } = reader({}, browser);
  for (const _ of [1, 2])
    assert.deepEqual(await bytesIn(await rivulet.fetch("/model.glb")), FILES["model.glb"]);
  const { prefetchedBytes, prefetchUsedBytes, prefetchUnusedBytes } = rivulet.stats;
  assert.deepEqual(
    [prefetchedBytes, prefetchUsedBytes, prefetchUnusedBytes],
    [0, 3 * PIECE_BYTES, PIECE_BYTES],
  );
});

test("only whole files within the budget are prefetched, and each route has a budget of its own", async (t) => {
  const { reader } = await stage(t);
  const { rivulet, moveTo } = reader({ prefetchBytes: 1.5 * PIECE_BYTES });
  rivulet.prefetch(["/model.glb", "/a.png", "/b.png"]);
  await waitFor(() => rivulet.has("/a.png"));
  rivulet.prefetch("/b.png");
  await sleep(NOTHING_FOR_MS);
  assert.equal(rivulet.stats.prefetchedBytes, PIECE_BYTES);
  moveTo("/other");
  rivulet.prefetch([]);
  await waitFor(() => rivulet.has("/b.png"));
});

test("nothing is prefetched without a budget, in data-saver mode or on a metered connection, whatever the site allows", async (t) => {
  const { reader } = await stage(t);
  const on = (connection: object): Partial<Environment> => ({
    conditions: (policy) => browserConditions(policy, { connection }),
  });
  const readers = [
    reader({ prefetchBytes: 0 }),
    reader({ saveData: "ignore" }, on({ saveData: true })),
    reader({ metered: "ignore" }, on({ type: "cellular" })),
    reader({}, on({ type: "wifi" })),
  ];
  for (const { rivulet } of readers) rivulet.prefetch("/a.png");
  await Promise.all(readers.map(({ first }) => first("peer-connected")));
  await waitFor(() => readers[3]?.rivulet.has("/a.png"));
  await sleep(NOTHING_FOR_MS);
  assert.deepEqual(
    readers.map(({ rivulet }) => rivulet.stats.prefetchedBytes),
    [0, 0, 0, PIECE_BYTES],
  );
});

test("a file in the HTTP cache is scanned but not prefetched, and the site learns what the store has of a page", async (t) => {
  const { reader, origin } = await stage(t);
  const stored: unknown[] = [];
  const { rivulet } = reader(
    {},
    {
      prefetchSite: {
        readCached: async (url) => (url.endsWith("/app.js") ? FILES["app.js"].slice().buffer : undefined),
        onStored: (...report) => stored.push(report),
      },
    },
  );
  rivulet.prefetch("/next.html");
  await waitFor(() => stored.length > 0);
  assert.deepEqual(stored, [[`${origin.url}/next.html`, [`${origin.url}/model.glb`]]]);
  assert.equal(rivulet.has("/app.js"), false);
});
