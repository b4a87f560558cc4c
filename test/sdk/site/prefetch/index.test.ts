import assert from "node:assert/strict";
import { createHash } from "node:crypto";
import { type TestContext, test } from "node:test";
import { parseContentId } from "#sdk/base/ids.ts";
import { buildManifest } from "#sdk/cli/manifest-builder.ts";
import type { Environment } from "#sdk/client/environment.ts";
import type { RivuletOptions } from "#sdk/client/options.ts";
import { formatManifest } from "#sdk/content/manifest.ts";
import { partPath } from "#sdk/content/manifest-parts.ts";
import { formatRoutes } from "#sdk/content/routes.ts";
import { browserConditions } from "#sdk/platform/conditions.ts";
import { MemoryStore } from "#sdk/platform/store/memory.ts";
import { sleep } from "#sdk/platform/timers.ts";
import { plant } from "#test/support/cli/run-cli.ts";
import { memoryStorage } from "#test/support/client/memory-storage.ts";
import { openVirtualSite } from "#test/support/client/virtual-site.ts";
import { bytesOf, manifestOf, PIECE_BYTES } from "../../../support/client/sample.ts";
import { bytesIn } from "../../../support/client/site.ts";
import { waitFor } from "../../../support/wait-for.ts";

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
async function stage(t: TestContext, options = {}) {
  const { origin, visit } = await openVirtualSite(t, FILES);
  const built = await buildManifest({ directory: plant(t, FILES), ...options });
  origin.files.set("/rivulet.json", text(built.text));
  for (const { id, bytes } of [...built.parts, ...built.routeParts])
    origin.files.set(`/${partPath(id)}`, bytes);
  const holder = visit().rivulet;
  await holder.ready;
  for (const [name, bytes] of Object.entries(FILES))
    if (name !== "rare.png") await holder.adopt(`/${name}`, bytes);
  return {
    origin,
    holder,
    table: built.routeParts.map(({ id }) => `/${partPath(id)}`).join(),
    fileRequests: () => origin.log.downloads().filter(({ path }) => path !== "/rivulet.json"),
    reader: (options: Partial<RivuletOptions> = {}, environment: Partial<Environment> = {}) =>
      visit({ options, environment }),
  };
}

test("a page named before Rivulet runs comes from a peer with all that it loads, and the origin sends none of it", async (t) => {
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

test("a file in the HTTP cache is not prefetched, and the site learns what the store has of a page", async (t) => {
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

test("a link leads to its page's files but not to its HTML, for one request of the route table", async (t) => {
  const { reader, origin, table, fileRequests } = await stage(t, { hasPartsFolder: true });
  const { rivulet } = reader();
  await rivulet.ready;
  rivulet.client.prefetchFor(
    {},
    { page: origin.url, hints: ["other", "next"].map((path) => ["link", `${origin.url}/${path}`]) },
  );
  await waitFor(() => rivulet.has("/model.glb") && rivulet.has("/app.js"));
  assert.deepEqual([rivulet.has("/next.html"), fileRequests().map(({ path }) => path)], [false, [table]]);
});

test("a visitor without peers does not load the route table", async (t) => {
  const { holder, fileRequests } = await stage(t, { hasPartsFolder: true });
  holder.prefetch("/next");
  await sleep(NOTHING_FOR_MS);
  assert.deepEqual(fileRequests(), []);
});

test("a route table that is missing or altered is not used, and named files still come", async (t) => {
  const { reader, origin, table } = await stage(t, { hasPartsFolder: true });
  for (const body of ['{"files":["b.png"],"rows":[["next",[0],[]]]}', undefined]) {
    if (body) origin.files.set(table, text(body));
    else origin.files.delete(table);
    const { rivulet, of } = reader();
    rivulet.prefetch(["/next", "/a.png"]);
    await waitFor(() => rivulet.has("/a.png"));
    await sleep(NOTHING_FOR_MS);
    assert.deepEqual([rivulet.has("/b.png"), of("problem")], [false, []]);
  }
});

test("with a split manifest, a link loads the parts that list its page's files, but only a few", async (t) => {
  const { origin, visit } = await openVirtualSite(t);
  const names = [..."abcdefg"].map((name) => `${name}.png`);
  const parts = [];
  for (const [at, from] of names.entries()) {
    origin.files.set(`/${from}`, bytesOf(100, at));
    const bytes = text(formatManifest(await manifestOf({ [from]: bytesOf(100, at) })));
    const id = parseContentId(createHash("sha256").update(bytes).digest("hex"));
    origin.files.set(`/${partPath(id)}`, bytes);
    parts.push({ from, id });
  }
  const routes = JSON.parse(formatRoutes([["next", { files: names, guesses: [] }]]));
  origin.files.set("/rivulet.json", text(formatManifest({ base: undefined, parts, routes, resources: [] })));
  const [holder, reader] = [visit(), visit()];
  await Promise.all([holder.rivulet.ready, reader.rivulet.ready]);
  for (const name of names)
    await holder.rivulet.adopt(`/${name}`, await bytesIn(await holder.rivulet.fetch(`/${name}`)));
  await bytesIn(await reader.rivulet.fetch("/a.png"));
  reader.rivulet.client.prefetchFor({}, { page: origin.url, hints: [["link", `${origin.url}/next`]] });
  await waitFor(() => reader.rivulet.has("/e.png"));
  assert.equal(reader.plain.filter((path) => path.startsWith("/rivulet-parts/")).length, 5);
});
