import assert from "node:assert/strict";
import { test } from "node:test";
import { KIB } from "#sdk/base/bytes.ts";
import { fetchAll, waitForStats } from "../../support/pages/visit.ts";
import { controlled, get, openWorkerStage, servePage, text, workerTag } from "../site/support/worker-page.ts";

const SIZES = {
  "model.glb": 300 * KIB,
  "changing.glb": 40 * KIB,
  "named.bin": 20 * KIB,
  "private.glb": 20 * KIB,
  "late.glb": 20 * KIB,
};
const CSP = `<meta http-equiv="Content-Security-Policy" content="require-trusted-types-for 'script'">`;
const TEXTS = {
  "app.js": 'import { load } from "./load.js"; load("model.glb"); export const other = "changing.glb";',
  "load.js":
    "export const load = async (url) => { document.title = (await (await fetch(url)).arrayBuffer()).byteLength; };",
  "excluded.html": '<p data-model="private.glb">',
  "late.html": '<p data-model="late.glb">',
};

test("the files of a linked page come from a peer before the click, and from the store after it", async (t) => {
  const files = Object.fromEntries(Object.entries(TEXTS).map(([name, body]) => [name, text(body)]));
  const stage = await openWorkerStage({ sizes: SIZES, files });
  t.after(() => stage.close());
  const { log } = stage.origin;
  const next = text(`${workerTag(stage)}<script type="module" src="app.js"></script>`);
  await stage.deploy("next.html", next);
  const links = `<a href="/assets/next.html#top">next</a> <a href="/assets/private.glb">download</a>
    <p data-rivulet-prefetch="off"><a href="/assets/excluded.html">excluded</a></p>`;
  servePage(
    stage,
    "/first.html",
    workerTag(stage, 'data-prefetch="*.bin"').replace("<title>", `${CSP}<title>`) + links,
  );
  await fetchAll(await stage.open(), [...stage.hashes.keys()]);
  const sizes = new Map(
    [...stage.origin.files].map(([path, { length }]) => [path.replace("/assets/", ""), length]),
  );
  const sizeOf = (names: string) =>
    names.split(" ").reduce((sum, name) => sum + (sizes.get(name) ?? Number.NaN), 0);
  const assetRequests = () => log.downloads().filter(({ path }) => path.startsWith("/assets/"));

  log.reset();
  const reader = await stage.open("/first.html");
  const { page } = reader;
  assert.equal(await controlled(page), true);
  await page.evaluate(() =>
    document.body.append(Object.assign(document.createElement("a"), { href: "/assets/late" })),
  );
  const [used, unused] = ["app.js load.js model.glb", "changing.glb named.bin late.glb"];
  const expected = sizeOf(`${used} ${unused}`);
  const before = await waitForStats(reader, ({ prefetchedBytes = 0 }) => prefetchedBytes >= expected);
  assert.deepEqual([before.prefetchedBytes, assetRequests(), reader.console], [expected, [], []]);

  stage.origin.files.set("/assets/changing.glb", text("another version"));
  await Promise.all([page.waitForNavigation(), page.click("a")]);
  await page.waitForFunction((size) => document.title === size, {}, String(SIZES["model.glb"]));
  for (const name of used.split(" "))
    assert.ok(log.bytes(`/assets/${name}`) <= 1, `${name} came from the origin`);
  assert.equal((await get(page, "changing.glb")).bytes, "another version".length);
  const after = await waitForStats(reader, ({ prefetchUsedBytes = 0 }) => prefetchUsedBytes >= sizeOf(used));
  assert.deepEqual([after.prefetchUsedBytes, after.prefetchUnusedBytes], [sizeOf(used), sizeOf(unused)]);
  const scriptRequests = assetRequests().filter(({ path }) => path.endsWith(".js"));
  assert.deepEqual(
    scriptRequests.map(({ method }) => method),
    ["HEAD", "HEAD"],
    "validated with the navigation",
  );
});
