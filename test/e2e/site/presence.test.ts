import assert from "node:assert/strict";
import { mkdtempSync, readFileSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { basename, join } from "node:path";
import { type TestContext, test } from "node:test";
import type { Page } from "puppeteer-core";
import { MIB } from "#sdk/base/bytes.ts";
import { MAX_MANIFEST_BYTES } from "#sdk/content/limits.ts";
import { CATALOGUE } from "#sdk/platform/store/indexeddb-records.ts";
import { fullTest } from "#test/support/full.ts";
import { blankPage, openStage, type StageOptions, type Viewer } from "#test/support/pages/stage.ts";
import { assertRight, fetchAll, stats, waitForStats } from "#test/support/pages/visit.ts";
import { VISITS } from "#test/support/pages/visits.ts";
import type { TestOrigin } from "#test/support/test-origin.ts";
import { waitFor } from "#test/support/wait-for.ts";
import { root } from "../../../scripts/root.ts";
import { openHlsStage } from "../players/support/hls-stage.ts";
import { mediaFiles, mediaPlaylists } from "../players/support/player-page-media.ts";

/* Pages with the default attributes, which wait for a peer without an engine. */

const SIZE = 300_000;
const built = (path: string) => readFileSync(join(root, "packages/sdk/dist", basename(path)));

/** Notes the socket's messages in `window.sent` and `window.heard`. */
const SPY = `<link rel="icon" href="data:,"><script>
  sent = []; heard = []; sockets = [];
  WebSocket = class extends WebSocket {
    constructor(url) { super(url); sockets.push(this); this.addEventListener("message", ({ data }) => heard.push(JSON.parse(data))) }
    send(text) { sent.push(JSON.parse(text)); super.send(text) }
  }</script>`;
const heard = ({ page }: { page: Page }, type: string, count = 1) =>
  waitFor(() => page.evaluate(`heard.filter(({ type }) => type === "${type}").length >= ${count}`));
const hasWoken = ({ page }: { page: Page }) =>
  page.evaluate("document.querySelector('[rel=modulepreload]') !== null");

async function openSite(t: TestContext, options: Partial<StageOptions> = {}) {
  const stage = await openStage({
    sizes: { "a.bin": SIZE, "b.bin": SIZE },
    cacheControl: "max-age=600",
    ...options,
  });
  t.after(() => stage.close());
  stage.origin.files.set("/rivulet-sw.js", built("rivulet-sw.js"));
  const visit = (attributes = "", body = "") => {
    const html = blankPage(stage.signalUrl, attributes, { hasDefaults: true }).replace(
      "<script",
      `${SPY}<script`,
    );
    stage.origin.files.set("/site.html", Buffer.from(html + body));
    return stage.open("/site.html");
  };
  return { stage, visit };
}

function assertLoads(origin: TestOrigin, visit: keyof typeof VISITS): void {
  const loaded = origin.log.requests().map(({ path }) => basename(path));
  const others = loaded.filter(
    (name) => /^rivulet.*\.js$/.test(name) && !VISITS[visit].scripts.includes(name),
  );
  assert.deepEqual([loaded.includes("rivulet.js"), others], [true, []]);
}

const load = ({ page }: Viewer, name: string, init = "{}") =>
  page.evaluate(`fetch("/assets/${name}", ${init}).then((response) => response.blob()).then(Boolean)`);

const play = ({ page }: Viewer, names: readonly string[], init = "{}") =>
  page.evaluate(`(async () => {
    for (const name of ${JSON.stringify(names)})
      await (await Rivulet.current.fetch("/assets/" + name, { playback: { dueInMs: 0 }, ...${init} })).blob();
  })()`);

/** Starts the engine, and waits until it has verified this file. */
async function seed({ page }: Viewer, last: string): Promise<void> {
  await waitFor(() => page.evaluate(`Rivulet.current.has("/assets/${last}")`));
}

test("a visitor who is alone, also in two tabs, stays within the budget and stores nothing", async (t) => {
  const svg = Buffer.from('<svg xmlns="http://www.w3.org/2000/svg" width="3" height="2"/>');
  const { stage, visit } = await openSite(t, { files: { "a.svg": svg } });
  const images =
    '<img data-rivulet="/assets/a.svg"><img loading="lazy" data-rivulet-srcset="/assets/a.svg 1x">';
  const alone = await visit('data-worker="/rivulet-sw.js"', images);
  await heard(alone, "peers");
  await waitFor(() => alone.page.evaluate("[...document.images].every((image) => image.naturalWidth === 3)"));
  assertLoads(stage.origin, "a site's visitor who is alone");

  const tab = { page: await alone.context.newPage() };
  await tab.page.goto(alone.page.url());
  await heard(tab, "peers");
  const stored =
    "Promise.all([indexedDB.databases(), caches.keys(), navigator.locks.query()]).then(([a, b]) => [...a, ...b, ...Object.keys(localStorage)])";
  assert.deepEqual(await tab.page.evaluate(stored), []);
  assert.deepEqual([await hasWoken(alone), await hasWoken(tab), alone.console], [false, false, []]);

  await tab.page.evaluate("Rivulet.current.ready");
  await waitFor(() =>
    alone.page.evaluate("Rivulet.current.role === 'follower' && sockets[0].readyState > 1"),
  );
});

fullTest("a viewer who is alone plays with hls.js within the budget", async (t) => {
  const stage = await openHlsStage({ media: mediaFiles(), playlists: mediaPlaylists() });
  t.after(() => stage.close());
  stage.put(
    "/video.html",
    `<!doctype html>${SPY}<video muted></video><script src="/hls.min.js"></script>
    <script src="/sdk/rivulet.js" data-signal="${stage.signalUrl}" data-manifest="/rivulet.json"></script>
    <script src="/sdk/rivulet-hls.js"></script>
    <script>video = document.querySelector("video"); hls = new Hls();
    hls.loadSource("/assets/stream.m3u8"); hls.attachMedia(video); video.play()</script>`,
  );
  const viewer = await stage.open("/video.html");
  await heard(viewer, "peers");
  await waitFor(() =>
    viewer.page.evaluate("video.currentTime > 0 && video.buffered.end(0) > video.duration - 1"),
  );
  assertLoads(stage.origin, "a viewer who is alone");
  await seed(viewer, "stream-4.ts");
  assert.equal((await stats(viewer)).quality?.starts, 1);
});

test("a second visitor wakes the first, which keeps its socket and counts each byte once", async (t) => {
  const { visit } = await openSite(t);
  const first = await visit();
  await heard(first, "peers");
  await load(first, "a.bin");
  await first.page.evaluate("sockets[0].close()");
  await heard(first, "peers", 2);
  const second = await visit();
  for (const viewer of [first, second]) await waitForStats(viewer, ({ peers }) => peers.length === 1);
  assert.equal((await waitForStats(first, ({ originBytes }) => originBytes > 0)).originBytes, SIZE);
  assert.equal(await first.page.evaluate("sockets.length"), 2);
  assert.deepEqual([...first.console, ...second.console], []);
});

fullTest(
  "the offer of a page with an engine wakes the first visitor, who serves what it loaded without a login",
  async (t) => {
    const { stage, visit } = await openSite(t);
    const first = await visit();
    await heard(first, "peers");
    await load(first, "b.bin", "{ headers: { authorization: 'secret' } }");
    // A player that never gets ahead delays the engine by ten seconds.
    await play(first, ["b.bin"], "{ headers: { authorization: 'secret' } }");
    await load(first, "a.bin");
    await first.page.evaluate(
      "pieces = []; void Rivulet.current.on('piece', ({ path }) => pieces.push(path))",
    );
    const second = await stage.open("/bench.html");
    await waitForStats(second, ({ peers }) => peers.length === 1);
    await waitFor(() => first.page.evaluate("pieces.length >= 5"));
    assertRight(stage, await fetchAll(second, ["a.bin"]));
    assert.equal((await stats(second)).peerBytes, SIZE);
    assert.equal(await first.page.evaluate("pieces.includes('b.bin')"), false);
  },
);

fullTest("a page that wakes requests the engine worker before the core has arrived", async (t) => {
  const { stage, visit } = await openSite(t);
  for (const name of ["site", "core"])
    stage.origin.faults.set(`/sdk/rivulet-${name}.js`, { until: new Promise(() => undefined) });
  await heard(await visit(), "peers");
  const { page } = await visit();
  const loaded = "performance.getEntriesByType('resource').map(({ name }) => name).join()";
  await waitFor(() => page.evaluate(`${loaded}.includes("rivulet-worker.js")`));
});

const LONG_VIDEO = { "1.ts": SIZE, "2.ts": 12 * MIB, "3.ts": 12 * MIB - SIZE, "4.ts": SIZE };

fullTest("segments beyond the memory's limit are seeded from the HTTP cache", async (t) => {
  const { stage, visit } = await openSite(t, { sizes: LONG_VIDEO });
  const first = await visit();
  await play(first, Object.keys(LONG_VIDEO));
  assert.equal(await hasWoken(first), false);
  await seed(first, "4.ts");
  assert.deepEqual(await first.page.evaluate("caches.keys()"), []);
  const second = await stage.open("/bench.html");
  await waitForStats(second, ({ peers }) => peers.length === 1);
  assertRight(stage, await fetchAll(second, ["1.ts"]));
  assert.equal((await stats(second)).peerBytes, SIZE);
  assert.equal((await stats(first)).originBytes, stage.totalBytes);
});

test("a segment that cannot be held for a late engine counts as too early", async (t) => {
  const { stage, visit } = await openSite(t);
  stage.origin.faults.set("/sdk/rivulet-core.js", { until: new Promise(() => undefined) });
  const viewer = await visit('data-engine-start="eager"');
  await viewer.page.evaluate(
    `for (const size of [${SIZE}, ${24 * MIB}]) Rivulet.current.keep("/1.ts", new Uint8Array(size))`,
  );
  const { originBytes, originReasons } = await stats(viewer);
  assert.deepEqual([originBytes, originReasons?.["too-early"]], [SIZE, SIZE]);
});

fullTest("a visit of the control group never announces, and wakes when the policy lets it", async (t) => {
  const policyFile = join(mkdtempSync(join(tmpdir(), "rivulet-policy-")), "policy.json");
  writeFileSync(policyFile, JSON.stringify({ "*": { controlPercent: 100 } }));
  const { visit } = await openSite(t, { policyFile });
  const viewers = [await visit(), await visit()];
  for (const viewer of viewers) {
    await heard(viewer, "welcome");
    await load(viewer, "a.bin");
    assert.deepEqual(
      [await viewer.page.evaluate("sent.some(({ type }) => type === 'announce')"), await hasWoken(viewer)],
      [false, false],
    );
  }
  writeFileSync(policyFile, "{}");
  for (const viewer of viewers) await waitForStats(viewer, ({ peers }) => peers.length === 1);
});

fullTest("an owner who is alone is told of a mistyped value and of a missing manifest", async (t) => {
  const { stage, visit } = await openSite(t);
  const mistyped = await visit('data-store="memroy"');
  await waitFor(() => /bad-option.*store/.test(mistyped.console.join()));
  stage.origin.files.delete("/rivulet.json");
  const missing = await visit();
  await waitFor(() => /manifest-unreachable/.test(missing.console.join()));
});

fullTest("an owner who is alone is told of a manifest that is too large", async (t) => {
  const { stage, visit } = await openSite(t);
  const padded = Buffer.alloc(MAX_MANIFEST_BYTES + 1, " ");
  padded.write('{ "resources": [] }');
  stage.origin.files.set("/rivulet.json", padded);
  const viewer = await visit();
  await waitFor(() => /manifest-too-large/.test(viewer.console.join()));
});

fullTest("the manifest's URL means what it meant when the tag ran", async (t) => {
  const { stage } = await openSite(t);
  const html = blankPage(stage.signalUrl, 'data-consent="required"').replace(
    '"/rivulet.json"',
    '"rivulet.json"',
  );
  stage.origin.files.set("/app.html", Buffer.from(html));
  const { page } = await stage.open("/app.html");
  await page.evaluate("history.pushState(null, '', '/hats/'); Rivulet.allow(); Rivulet.current.ready");
  assert.equal(await page.evaluate("Rivulet.current.sizeOf('/assets/a.bin')"), SIZE);
});

fullTest(
  "for a returning visitor who is alone, the Service Worker forgets an old deployment and yields to the site's own",
  async (t) => {
    const { stage, visit } = await openSite(t, { cacheControl: "no-cache" });
    const viewer = await visit('data-worker="/rivulet-sw.js"');
    const { page } = viewer;
    const hasCatalogue = () =>
      page.evaluate(`new Promise((resolve) => (indexedDB.open("rivulet").onsuccess = ({ target: { result } }) => {
      result.transaction("pieces").objectStore("pieces").getAllKeys().onsuccess = ({ target }) =>
        resolve(target.result.some((key) => key.startsWith(${JSON.stringify(CATALOGUE)})));
      result.close();
    }))`);
    await page.evaluate("Rivulet.current.ready");
    await waitFor(() => page.evaluate("navigator.serviceWorker.controller !== null"));
    await waitFor(hasCatalogue);
    await page.goto(`${stage.origin.url}/blank.html`);
    await waitFor(() => page.evaluate("navigator.locks.query().then(({ held }) => held.length === 0)"));
    await stage.deploy("a.bin", new Uint8Array(SIZE));
    await page.goto(`${stage.origin.url}/site.html`);
    await waitFor(async () => !(await hasCatalogue()));
    assert.equal(await hasWoken(viewer), false);

    stage.origin.files.set("/own.js", Buffer.from("onmessage = () => skipWaiting()"));
    await page.evaluate("void navigator.serviceWorker.register('/own.js')");
    const activeWorker = `navigator.serviceWorker.getRegistration("/").then(({ active }) => active?.scriptURL)`;
    const ownUrl = `${stage.origin.url}/own.js`;
    await waitFor(() => page.evaluate(activeWorker), { until: (url) => url === ownUrl });
    // If its activation took over a second, a stand-in has this page by now (service-worker-handover.ts).
    await page.reload();
    assert.equal(await page.evaluate("navigator.serviceWorker.controller?.scriptURL"), ownUrl);
  },
);
