import assert from "node:assert/strict";
import { existsSync, mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { type TestContext, test } from "node:test";
import { startManifestWatcher } from "../../../bench/support/manifest-watcher.ts";
import { openMedia } from "../../../bench/support/media-library.ts";
import { LowLatencyChannel, PART_MS } from "../../support/low-latency-channel.ts";
import type { Viewer } from "../../support/pages/stage.ts";
import { waitForStats } from "../../support/pages/visit.ts";
import { startTestOrigin } from "../../support/test-origin.ts";
import { waitFor } from "../../support/wait-for.ts";
import { complaints, openCdnStage } from "./support/cdn-stage.ts";

const MODULES = join(import.meta.dirname, "../../../node_modules/");
const PARTS_PER_SEGMENT = 8;
/** The names of what must come from the peer, and how many of them. */
const SHARED = {
  parts: { pattern: /seg\d+\.\d+\.m4s$/, count: PARTS_PER_SEGMENT },
  segments: { pattern: /seg\d+\.m4s$/, count: 1 },
};

/** What follows the video element and Rivulet's script tag. */
type Player = (playlist: string) => string;

const hls =
  (lowLatencyMode: boolean): Player =>
  (playlist) =>
    `<script src="/modules/hls.js/dist/hls.min.js"></script>
    <script src="/rivulet-hls.js"></script>
    <script>
      const hls = new Hls({ lowLatencyMode: ${lowLatencyMode} });
      hls.loadSource("${playlist}");
      hls.attachMedia(document.querySelector("video"));
    </script>`;

const PLAYERS: Readonly<Record<string, Player>> = {
  "hls.js": hls(true),
  "Video.js": (playlist) => `<script src="/modules/video.js/dist/video.min.js"></script>
    <script src="/rivulet-videojs.js"></script>
    <script>
      videojs(document.querySelector("video"), { html5: { vhs: { overrideNative: true } } })
        .src({ src: "${playlist}", type: "application/x-mpegURL" });
    </script>`,
  "Shaka Player": (playlist) => `<script src="/modules/shaka-player/dist/shaka-player.compiled.js"></script>
    <script type="module">
      import { rivuletShaka } from "/shaka.js";
      const player = new shaka.Player();
      player.configure({ streaming: { lowLatencyMode: true, preferNativeHls: false } });
      await player.attach(document.querySelector("video"));
      rivuletShaka(player, Rivulet.current, shaka);
      await player.load("${playlist}");
    </script>`,
};

for (const [name, player] of Object.entries(PLAYERS))
  test(`two viewers with ${name} share the LL-HLS parts that \`rivulet manifest --watch\` lists`, (t) =>
    assertShared(t, player, "parts"));

test("two viewers who load the same stream's whole segments share those", (t) =>
  assertShared(t, hls(false), "segments"));

async function assertShared(t: TestContext, player: Player, loads: keyof typeof SHARED): Promise<void> {
  const cdn = await startChannel(t);
  const stage = await openCdnStage(t, { mounts: { "/modules/": MODULES }, files: {}, playlists: {} });
  const page = (attributes = "") => `<video muted autoplay></video>
      <script src="/rivulet.js" data-signal="wss://signal.example" data-manifest="${cdn.url}/rivulet.json" ${attributes}></script>
      ${player(`${cdn.url}/index.m3u8`)}`;
  // One who does not upload leaves each part to the other for as long as its buffer allows.
  const viewers = [await stage.visit(page()), await stage.visit(page('data-upload="off"'))] as const;
  const { pattern, count } = SHARED[loads];
  await waitForStats(
    viewers[1],
    ({ resources }) =>
      resources.filter(({ path, peerBytes }) => pattern.test(path) && peerBytes > 0).length >= count,
    90,
  );
  for (const viewer of viewers) {
    const before = await playedSeconds(viewer);
    const until = (seconds: number) => seconds > before + 1;
    await waitFor(() => playedSeconds(viewer), { until, seconds: 60, otherwise: "Playback stands still" });
  }
  assert.deepEqual(complaints(...viewers), []);
}

function playedSeconds({ page }: Viewer): Promise<number> {
  return page.evaluate(() => {
    const { played } = document.querySelector("video") ?? document.createElement("video");
    const lengths = Array.from({ length: played.length }, (_, at) => played.end(at) - played.start(at));
    return lengths.reduce((sum, length) => sum + length, 0);
  });
}

/** A packager, its watcher, and an origin that holds blocking playlist reloads. */
async function startChannel(t: TestContext) {
  const { files, segments } = await openMedia({
    name: "parts",
    segments: 240,
    segmentSeconds: PART_MS / 1000,
    container: "fmp4",
    renditions: [{ name: "main", width: 160, height: 90, videoBitsPerSecond: 1_000_000 }],
  });
  const parts = (segments.get("main") ?? []).flatMap((file) => files.get(file) ?? []);
  const init = files.get("main/init.mp4") ?? assert.fail();
  const folder = mkdtempSync(join(tmpdir(), "rivulet-parts-"));
  const channel = new LowLatencyChannel({
    folder,
    init,
    parts,
    partsPerSegment: PARTS_PER_SEGMENT,
    holdBackSeconds: 5,
  });
  t.after(() => channel.stop());
  const watcher = await startManifestWatcher(folder);
  const cdn = await startTestOrigin({ latencyMs: 20 });
  t.after(async () => {
    channel.stop();
    await Promise.all([watcher.stop(), cdn.close()]);
    rmSync(folder, { recursive: true });
  });
  const [respond] = cdn.server.listeners("request");
  cdn.server.removeAllListeners("request").on("request", async (request, response) => {
    const url = new URL(request.url ?? "", cdn.url);
    await channel.available(url);
    // From a folder, the test origin would take the length of one version of a file, and the bytes of the next.
    const file = join(folder, url.pathname);
    if (existsSync(file)) cdn.files.set(url.pathname, readFileSync(file));
    respond?.(request, response);
  });
  return cdn;
}
