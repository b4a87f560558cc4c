import assert from "node:assert/strict";
import { after, type TestContext, test } from "node:test";
import { MIB } from "#sdk/base/bytes.ts";
import { formatManifest } from "#sdk/content/manifest.ts";
import { isAccessCheck } from "#test/support/withhold.ts";
import { type Chromium, launchChromium, WITHOUT_GPU } from "../../support/chromium.ts";
import { resourceOf } from "../../support/client/sample.ts";
import { type Firefox, launchFirefox } from "../../support/firefox.ts";
import type { Viewer } from "../../support/pages/stage.ts";
import { stats, waitForStats } from "../../support/pages/visit.ts";
import { waitFor } from "../../support/wait-for.ts";
import { clearHttpCache, indexEntries, records } from "./support/browser-storage.ts";
import { numberedSegments, openMappedStage } from "./support/mapped-stage.ts";

/* What pages report as saved, beside the CDN's log. */

type MappedStage = Awaited<ReturnType<typeof openMappedStage>>;

const SIZE = 2 * MIB;
/** A page holds 12 segments in memory. After this many, the four that a newcomer plays have left it. */
const LONG = 16;
const upTo = (length: number) => Array.from({ length }, (_, number) => number);
const video = (length: number) => numberedSegments(upTo(length).map(() => SIZE));

/** WebDriver BiDi cannot clear the HTTP cache, so this Firefox has none. */
const NO_CACHE = { "browser.cache.disk.enable": false, "browser.cache.memory.enable": false };

let firefox: Promise<Firefox> | undefined;
let chromium: Promise<Chromium> | undefined;
after(() => Promise.all([firefox, chromium].map(async (launched) => (await launched)?.close())));

/** Tests share these browsers: each has its own origins, and so its own storage. A stage's own windows are private ones. */
const WINDOWS = {
  "a private window of Chromium": () => undefined,
  Firefox: () => (firefox ??= launchFirefox(NO_CACHE)),
  Chromium: () => (chromium ??= launchChromium({ args: WITHOUT_GPU })),
};

async function visitIn(t: TestContext, stage: MappedStage, name: keyof typeof WINDOWS): Promise<Viewer> {
  const launched = await WINDOWS[name]();
  const viewer = await stage.visit("", undefined, launched?.browser.defaultBrowserContext());
  if (launched) t.after(() => viewer.page.close());
  return viewer;
}

/** Plays at the pace of the disk, which is far faster than any video. */
async function watchAlone(
  { play }: MappedStage,
  viewer: Viewer,
  kept: (viewer: Viewer) => Promise<unknown[]> = indexEntries,
) {
  await play(viewer, [0]);
  await waitForStats(viewer, ({ tracker }) => tracker === "up");
  await play(viewer, upTo(LONG).slice(1));
  await waitFor(async () => (await kept(viewer)).length === LONG, { seconds: 60 });
}

/** A newcomer plays the first segments. Returns the bytes that the CDN has saved, which the page's stats must not overstate. */
async function newcomer(
  stage: MappedStage,
  count: number,
  attributes = "",
  play = stage.play,
): Promise<number> {
  const { cdn, visit, join } = stage;
  cdn.log.reset();
  const viewer = await visit(attributes);
  await join(viewer);
  await play(viewer, upTo(count).slice(1));
  const { peerBytes } = await stats(viewer);
  await viewer.close();
  const sent = cdn.log
    .requests()
    .filter(({ path, headers }) => path.endsWith(".ts") && !isAccessCheck(headers));
  const savedBytes = count * SIZE - sent.reduce((sum, { bytes }) => sum + bytes, 0);
  assert.ok(peerBytes <= 1.03 * savedBytes, `${peerBytes} bytes were reported, and ${savedBytes} saved`);
  return savedBytes;
}

/** The CDN sends a newcomer only the first segment. */
async function assertSaved(stage: MappedStage, attributes = ""): Promise<void> {
  const count = 4;
  const savedBytes = await newcomer(stage, count, attributes, stage.playFromPeers);
  assert.ok(savedBytes >= (count - 1) * SIZE, `the CDN saved ${savedBytes} bytes`);
}

for (const [name, reloads] of [
  ["Firefox", true],
  ["Chromium", true],
  ["a private window of Chromium", false],
] as const)
  test(`in ${name}, a viewer who was alone for 32 MiB serves the beginning without an HTTP cache${reloads ? ", after a reload" : ""}`, async (t) => {
    const stage = await openMappedStage(t, video(LONG + 1));
    const alice = await visitIn(t, stage, name);
    await watchAlone(stage, alice);
    if (name.endsWith("Chromium")) await clearHttpCache(alice);
    if (reloads) await alice.page.reload();
    await stage.request(alice, LONG, undefined, LONG + 1);
    await assertSaved(stage);
  });

for (const name of ["a private window of Chromium", "Firefox"] as const)
  test(`in ${name}, a viewer who has lost all its copies downloads nothing for a peer`, async (t) => {
    const stage = await openMappedStage(t, video(LONG));
    const alice = await visitIn(t, stage, name);
    await watchAlone(stage, alice);
    await alice.page.evaluate("Rivulet.current.ready");
    if (name.endsWith("Chromium")) await clearHttpCache(alice);
    await alice.page.evaluate(
      "new Promise((done) => (indexedDB.deleteDatabase('rivulet').onsuccess = () => done()))",
    );
    assert.equal(await newcomer(stage, 4), 0);
  });

test("video on the page's own origin is seeded from the HTTP cache, whose misses stay off the network", async (t) => {
  const stage = await openMappedStage(t, video(LONG), { isSameOrigin: true });
  const alice = await visitIn(t, stage, "Chromium");
  await watchAlone(stage, alice);
  await assertSaved(stage);
  assert.deepEqual(await records(alice), []);
  await clearHttpCache(alice);
  await alice.page.reload();
  await stage.play(alice, [LONG - 1]);
  assert.equal(await newcomer(stage, 4), 0);
});

test("a lone viewer's segments are seeded with a published manifest too", async (t) => {
  const segments = video(LONG);
  const stage = await openMappedStage(t, segments);
  const resources = await Promise.all(segments.map((bytes, number) => resourceOf(`${number}.ts`, bytes)));
  stage.cdn.files.set("/video/rivulet.json", Buffer.from(formatManifest({ base: undefined, resources })));
  const manifest = `data-manifest="${stage.cdn.url}/video/rivulet.json" data-stream-discovery="false"`;
  const alice = await stage.visit(manifest);
  await watchAlone(stage, alice, records);
  await clearHttpCache(alice);
  await assertSaved(stage, manifest);
});

test("a lone viewer stores nothing of a short visit, and goes on storing a long one beyond its quota", async (t) => {
  const { visit, play } = await openMappedStage(t, video(20));
  const viewer = await visit(`data-quota-bytes="${8 * SIZE}"`);
  await play(viewer, upTo(12));
  assert.deepEqual(await viewer.page.evaluate("indexedDB.databases()"), []);
  await play(viewer, upTo(20).slice(12));
  await waitFor(async () => (await indexEntries(viewer)).length >= 20);
  assert.deepEqual(
    new Set((await indexEntries(viewer)).map(({ place }) => place.file)),
    new Set(upTo(20).map((number) => `${number}.ts`)),
  );
});

for (const [attributes, cacheControl] of [['data-store="memory"'], ['data-upload="false"'], ["", "private"]])
  test(`with ${attributes || cacheControl}, a lone viewer stores nothing`, async (t) => {
    const { visit, play } = await openMappedStage(t, video(20), { cacheControl });
    const viewer = await visit(attributes);
    await play(viewer, upTo(20));
    assert.deepEqual(await viewer.page.evaluate("indexedDB.databases()"), []);
  });
