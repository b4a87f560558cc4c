import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import type { BrowserContext } from "puppeteer-core";
import { MIB } from "#sdk/base/bytes.ts";
import { formatManifest } from "#sdk/content/manifest.ts";
import { launchChromium } from "../../support/chromium.ts";
import { resourceOf } from "../../support/client/sample.ts";
import { launchFirefox } from "../../support/firefox.ts";
import type { Viewer } from "../../support/pages/stage.ts";
import { stats, waitForStats } from "../../support/pages/visit.ts";
import { waitFor } from "../../support/wait-for.ts";
import { clearHttpCache, indexEntries, records } from "./support/browser-storage.ts";
import { numberedSegments, openMappedStage } from "./support/mapped-stage.ts";

/* What pages report as saved, beside the CDN's log. */

type MappedStage = Awaited<ReturnType<typeof openMappedStage>>;

const SIZE = 2 * MIB;
const upTo = (length: number) => Array.from({ length }, (_, number) => number);
const video = (length: number) => numberedSegments(upTo(length).map(() => SIZE));

/** WebDriver BiDi cannot clear the HTTP cache, so this Firefox has none. */
const NO_CACHE = { "browser.cache.disk.enable": false, "browser.cache.memory.enable": false };
/** By default a private window sends Global Privacy Control, and then has no peers at all. */
const PRIVATE = {
  "browser.privatebrowsing.autostart": true,
  "privacy.globalprivacycontrol.pbmode.enabled": false,
};

/** A stage's own windows are private ones of Chromium. */
const WINDOWS = [
  ["a private window of Chromium", undefined],
  ["Firefox", () => launchFirefox(NO_CACHE)],
  ["Chromium", () => launchChromium()],
  ["a private window of Firefox", () => launchFirefox({ ...NO_CACHE, ...PRIVATE })],
] as const;

async function windowOf(
  t: TestContext,
  launch: (typeof WINDOWS)[number][1],
): Promise<BrowserContext | undefined> {
  const launched = await launch?.();
  t.after(() => launched?.close());
  return launched?.browser.defaultBrowserContext();
}

/** Plays at the pace of the disk, which is far faster than any video. */
async function watchAlone(
  { play }: MappedStage,
  viewer: Viewer,
  count: number,
  kept: (viewer: Viewer) => Promise<unknown[]> = indexEntries,
) {
  await play(viewer, [0]);
  await waitForStats(viewer, ({ tracker }) => tracker === "up");
  for (let end = 16; end < count + 16; end += 16) {
    await play(viewer, upTo(count).slice(Math.max(1, end - 16), end));
    await waitFor(async () => (await kept(viewer)).length === Math.min(end, count), { seconds: 60 });
  }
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
  const sent = cdn.log.requests().filter(({ path }) => path.endsWith(".ts"));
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

for (const [[name, launch], reloads] of [
  ...WINDOWS.map((window) => [window, true] as const),
  [WINDOWS[0], false] as const,
])
  test(`in ${name}, a viewer who was alone for 50 MB serves the beginning without an HTTP cache${reloads ? ", after a reload" : ""}`, async (t) => {
    const stage = await openMappedStage(t, video(25));
    const alice = await stage.visit("", undefined, await windowOf(t, launch));
    await watchAlone(stage, alice, 24);
    if (name.endsWith("Chromium")) await clearHttpCache(alice);
    if (reloads) await alice.page.reload();
    await stage.play(alice, [24]);
    await assertSaved(stage);
  });

for (const [name, launch] of WINDOWS.slice(0, 2))
  test(`in ${name}, a viewer who has lost all its copies downloads nothing for a peer`, async (t) => {
    const stage = await openMappedStage(t, video(16));
    const alice = await stage.visit("", undefined, await windowOf(t, launch));
    await watchAlone(stage, alice, 16);
    await alice.page.evaluate("Rivulet.current.ready");
    if (name.endsWith("Chromium")) await clearHttpCache(alice);
    await alice.page.evaluate(
      "new Promise((done) => (indexedDB.deleteDatabase('rivulet').onsuccess = () => done()))",
    );
    assert.equal(await newcomer(stage, 4), 0);
  });

test("video on the page's own origin is seeded from the HTTP cache, whose misses stay off the network", async (t) => {
  const stage = await openMappedStage(t, video(24), { isSameOrigin: true });
  const alice = await stage.visit("", undefined, await windowOf(t, launchChromium));
  await watchAlone(stage, alice, 24);
  await assertSaved(stage);
  assert.deepEqual(await records(alice), []);
  await clearHttpCache(alice);
  await alice.page.reload();
  await stage.play(alice, [23]);
  assert.equal(await newcomer(stage, 4), 0);
});

test("a lone viewer's segments are seeded with a published manifest too", async (t) => {
  const segments = video(24);
  const stage = await openMappedStage(t, segments);
  const resources = await Promise.all(segments.map((bytes, number) => resourceOf(`${number}.ts`, bytes)));
  stage.cdn.files.set("/video/rivulet.json", Buffer.from(formatManifest({ base: undefined, resources })));
  const manifest = `data-manifest="${stage.cdn.url}/video/rivulet.json" data-stream-discovery="false"`;
  const alice = await stage.visit(manifest);
  await watchAlone(stage, alice, 24, records);
  await clearHttpCache(alice);
  await assertSaved(stage, manifest);
});

test("a lone viewer stores nothing of a short visit, and of a long one no more than half of its quota", async (t) => {
  const { visit, play } = await openMappedStage(t, video(20));
  const viewer = await visit(`data-quota-bytes="${8 * SIZE}"`);
  await play(viewer, upTo(12));
  assert.deepEqual(await viewer.page.evaluate("indexedDB.databases()"), []);
  await play(viewer, upTo(20).slice(12));
  await waitFor(async () => (await indexEntries(viewer)).length >= 4);
  assert.deepEqual(
    (await indexEntries(viewer)).map(({ place }) => place.file),
    ["0.ts", "1.ts", "2.ts", "3.ts"],
  );
});

for (const [attributes, cacheControl] of [['data-store="memory"'], ['data-upload="false"'], ["", "private"]])
  test(`with ${attributes || cacheControl}, a lone viewer stores nothing`, async (t) => {
    const { visit, play } = await openMappedStage(t, video(20), { cacheControl });
    const viewer = await visit(attributes);
    await play(viewer, upTo(20));
    assert.deepEqual(await viewer.page.evaluate("indexedDB.databases()"), []);
  });
