import assert from "node:assert/strict";
import { mkdtempSync, readFileSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { test } from "node:test";
import { LAZY_START_MS } from "#sdk/client/deadlines.ts";
import { withhold } from "#test/support/withhold.ts";
import { root } from "../../../scripts/root.ts";
import { bundlePage } from "../../support/pages/bundle-page.ts";
import { openStage } from "../../support/pages/stage.ts";
import { waitForStats } from "../../support/pages/visit.ts";
import { httpUrl, runningServer } from "../../support/signaling/running-server.ts";
import { startTestOrigin } from "../../support/test-origin.ts";
import { waitFor } from "../../support/wait-for.ts";
import { complaints, openCdnStage } from "./support/cdn-stage.ts";
import { tsMaster, tsPlaylist, tsSegment } from "./support/hls-segments.ts";
import type { Observer } from "./support/observed-page.ts";
import { mediaFiles, mediaPlaylists } from "./support/player-page-media.ts";

declare const window: { readonly observer: Observer };

/** No link carries a rendition of this bit rate. */
const TOO_HIGH = 1e14;
/** Three times the bit rate of the segments, which leaves less than 2 Mbit/s. */
const SLOW_BYTES_PER_SECOND = 300_000;
const NAMES = Array.from({ length: 6 }, (_, at) => `${at}.ts`);
const SEGMENTS = NAMES.map((_, at) => tsSegment(at, 200_000));
const NO_LAZY_WAIT = `<script>
  const { setTimeout: set } = window;
  // hls.js has timeouts of the same length.
  const isOurs = () => new Error().stack.includes("rivulet.js");
  window.setTimeout = (run, ms, ...rest) => set(run, ms === ${LAZY_START_MS} && isOurs() ? 0 : ms, ...rest);
</script>`;
const TOKEN = "operator";

test("a viewer without bandwidth to spare sends the plain player's requests, loads no engine, and is counted", async (t) => {
  const folder = mkdtempSync(join(tmpdir(), "rivulet-video-"));
  for (const [at, name] of NAMES.entries()) writeFileSync(join(folder, name), SEGMENTS[at] ?? "");
  writeFileSync(join(folder, "low.m3u8"), tsPlaylist(NAMES));
  writeFileSync(join(folder, "master.m3u8"), tsMaster({ "low.m3u8": 800_000, "high.m3u8": TOO_HIGH }));
  const cdn = await startTestOrigin({ mounts: { "/video/": folder } });
  t.after(() => cdn.close());
  const { site, visit } = await openCdnStage(t, { mounts: {}, files: {}, playlists: {} });
  site.files.set("/hls.js", readFileSync(join(root, "node_modules/hls.js/dist/hls.min.js")));
  const originMap = [`${cdn.url}/video/=${folder}`];
  const server = await runningServer(t, { originMap, reportMs: 1000, metricsToken: TOKEN });
  const tags = `<script src="/rivulet.js" data-signal="${server.url}"></script><script src="/rivulet-hls.js"></script>`;
  const watch = async (scripts: string, isCapped = false) => {
    cdn.log.reset();
    const viewer =
      await visit(`<video muted autoplay></video><script src="/hls.js"></script>${scripts}<script>
      const hls = new Hls({ fragLoadPolicy: { default: { maxTimeToFirstByteMs: 1e5, maxLoadTimeMs: 1e5 } } });
      if (${isCapped}) hls.on(Hls.Events.MANIFEST_PARSED, () => (hls.autoLevelCapping = 0));
      hls.on(Hls.Events.BUFFER_EOS, () => (window.isLoaded = true));
      hls.loadSource("${cdn.url}/video/master.m3u8");
      hls.attachMedia(document.querySelector("video"));
    </script>`);
    await viewer.page.waitForFunction("window.isLoaded");
    const requests = cdn.log.requests().map(({ path, bytes, headers }) => [path, bytes, headers.range]);
    return { viewer, requests };
  };

  const plain = await watch("");
  const peer = await watch(tags, true);
  await waitForStats(peer.viewer, ({ originReasons }) => (originReasons?.alone ?? 0) > 0);
  cdn.pace.bytesPerSecond = SLOW_BYTES_PER_SECOND;
  // Its first segment outlasts the wait for a lazy start, which begins when it learns of the peer and wakes it.
  const release = withhold(cdn, (path) => path.endsWith("/0.ts"));
  const watching = watch(NO_LAZY_WAIT + tags);
  await waitForStats(peer.viewer, (stats) => stats.peer !== "").finally(release);
  const { viewer, requests } = await watching;

  assert.deepEqual(requests, plain.requests);
  const bytes = SEGMENTS.reduce((sum, { byteLength }) => sum + byteLength, 0);
  await waitFor(async () => {
    const headers = { authorization: `Bearer ${TOKEN}` };
    const { totals } = await (await fetch(httpUrl(server, "/status.json"), { headers })).json();
    return totals.originBytes["low-bandwidth"] === bytes;
  });
  await waitFor(() => complaints(viewer).length > 0);
  const scripts = await viewer.page.evaluate(() =>
    performance.getEntriesByType("resource").flatMap(({ name }) => /rivulet[\w-]*\.js/.exec(name) ?? []),
  );
  assert.deepEqual(scripts.sort(), [
    "rivulet-advice.js",
    "rivulet-hls.js",
    "rivulet-waiting-reports.js",
    "rivulet.js",
  ]);
  assert.match(complaints(viewer).join("\n"), /^[^\n]*\(low-bandwidth\)[^\n]*$/);
});

const SCRIPTS = {
  "hls.js": "hls.js/dist/hls.min.js",
  "Shaka Player": "shaka-player/dist/shaka-player.compiled.js",
  "dash.js": "dashjs/dist/modern/umd/dash.all.min.js",
  "Video.js": "video.js/dist/video.min.js",
} as const;

for (const [player, script] of Object.entries(SCRIPTS) as [keyof typeof SCRIPTS, string][])
  test(`${player} names the bit rate of its highest rendition, while it plays a lower one`, async (t) => {
    const stage = await openStage({ sizes: {}, files: mediaFiles() });
    t.after(() => stage.close());
    const put = (path: string, text: string | Buffer) => stage.origin.files.set(path, Buffer.from(text));
    const { "stream.m3u8": low = "", "segments.mpd": mpd = "" } = mediaPlaylists();
    const withHigh = (one: string) =>
      one + one.replace('id="video"', 'id="high"').replace("490000", `${TOO_HIGH}`);
    put("/assets/low.m3u8", low);
    put("/assets/stream.m3u8", tsMaster({ "low.m3u8": 800_000, "high.m3u8": TOO_HIGH }));
    put("/assets/segments.mpd", mpd.replace(/<Representation id="video".*?<\/Representation>/, withHigh));
    put("/player.js", readFileSync(join(root, "node_modules", script)));
    put("/observer.js", await bundlePage(new URL("support/observed-page.ts", import.meta.url), {}));
    put(
      "/page.html",
      '<!doctype html><body><script src="/player.js"></script><script type="module" src="/observer.js"></script>',
    );
    const { page } = await stage.open("/page.html");
    await page.evaluate((player) => window.observer.start({ player, source: "recording" }), player);
    const { topBitrates } = await waitFor(() => page.evaluate(() => window.observer.observed()), {
      until: ({ isLoaded }) => isLoaded,
    });
    assert.deepEqual(
      topBitrates.map((one) => Math.round(one / TOO_HIGH)),
      topBitrates.map(() => 1),
    );
    assert.ok(topBitrates.length > 0);
  });
