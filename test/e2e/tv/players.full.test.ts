// Chromium 87 with each player. Desktops run the current Chromium, unless a test names another browser.
import assert from "node:assert/strict";
import { join } from "node:path";
import { type TestContext, test } from "node:test";
import type { Browser } from "puppeteer-core";
import { plant } from "#test/support/cli/run-cli.ts";
import { launchFirefox } from "#test/support/firefox.ts";
import { waitForStats } from "#test/support/pages/visit.ts";
import { buildWithVite } from "#test/support/vite-app.ts";
import { waitFor } from "#test/support/wait-for.ts";
import { root } from "../../../scripts/root.ts";
import { program } from "../../../scripts/setup/programs.ts";
import { type AppStage, complaintsOf, openAppStage } from "../players/support/app-stage.ts";
import { exampleOf, PEERS_MODULE, watch } from "../players/support/cdn-stage.ts";
import { CHANNELS } from "../players/support/stepped-channel.ts";
import { newestOf, openLive, PLAYERS } from "../players/support/stepped-stage.ts";
import { openTv, PLAIN_CORS, requestsOfTv } from "./support/tv.ts";

// Firefox decodes H.264 and AAC with ffmpeg's libraries.
program("ffmpeg");

const FOLDERS = { "/modules/": join(root, "node_modules"), "/sdk/": join(root, "packages/sdk/dist") };
const HEAD = '<!doctype html><link rel="icon" href="data:,"><body>';
const RIVULET = '<script src="/sdk/rivulet.js" data-signal="wss://signal.example"></script>';
/** Vite's default target is newer than these TVs. */
const FOR_TVS = { "vite.config.js": 'export default { build: { target: "chrome85" } };' };

/** By default it buffers 10 s, and pauses for a second whenever one track is ahead. */
const SHAKA_BUFFER = "player.configure({ streaming: { bufferingGoal: 60, updateIntervalSeconds: 0.1 } });";

const BY_TAGS = {
  "hls.js": `<video></video><script src="/modules/hls.js/dist/hls.min.js"></script>${RIVULET}
    <script src="/sdk/rivulet-hls.js"></script><script>
      const hls = new Hls();
      hls.loadSource("https://cdn.example/video/master.m3u8");
      hls.attachMedia(document.querySelector("video"));
    </script>`,
  "Shaka Player": `<video></video><script src="/modules/shaka-player/dist/shaka-player.compiled.js"></script>${RIVULET}
    <script type="module">
      import { rivuletShaka } from "/sdk/shaka.js";
      shaka.polyfill.installAll();
      const player = new shaka.Player();
      ${SHAKA_BUFFER}
      rivuletShaka(player, Rivulet.current);
      player.attach(document.querySelector("video")).then(() => player.load("https://cdn.example/video/index.mpd"));
    </script>`,
  "dash.js": `<video></video><script src="/modules/dashjs/dist/modern/umd/dash.all.min.js"></script>${RIVULET}
    <script type="module">
      import { rivuletDash } from "/sdk/dash.js";
      const player = dashjs.MediaPlayer().create();
      rivuletDash(player, Rivulet.current);
      player.initialize(document.querySelector("video"), "https://cdn.example/video/index.mpd", true);
    </script>`,
  "Video.js": `<video></video><script src="/modules/video.js/dist/video.min.js"></script>${RIVULET}
    <script src="/sdk/rivulet-videojs.js"></script><script>
      videojs(document.querySelector("video"), { html5: { vhs: { overrideNative: true } } })
        .src("https://cdn.example/video/master.m3u8");
    </script>`,
};

/** The video goes from a desktop to a TV, and from there to another desktop. */
async function assertPassedOn(
  t: TestContext,
  stage: AppStage,
  url: string,
  desktop?: Browser,
): Promise<void> {
  const requests = requestsOfTv(stage.cdn);
  const [first, { browser }] = await Promise.all([stage.open(url, desktop), openTv(t)]);
  await watch(first);
  const tv = await stage.assertSaves(() => stage.open(url, browser));
  await first.close();
  const last = await stage.assertSaves(() => stage.open(url, desktop));
  assert.deepEqual(complaintsOf(first, tv, last), []);
  assert.deepEqual(
    requests.filter((line) => /^OPTIONS|bytes=/.test(line)),
    [],
  );
}

function serveTags(t: TestContext, stage: AppStage, body: string): Promise<string> {
  return stage.serve(plant(t, { "index.html": HEAD + stage.local(body) }), FOLDERS);
}

for (const player of ["Shaka Player", "dash.js", "Video.js"] as const)
  test(`by the tags, ${player} gets a video from a peer and passes it on`, async (t) => {
    const stage = await openAppStage(t, PLAIN_CORS);
    await assertPassedOn(t, stage, await serveTags(t, stage, BY_TAGS[player]));
  });

test("in a bundled app, hls.js gets a video from a peer and passes it on", async (t) => {
  const stage = await openAppStage(t, PLAIN_CORS);
  const dist = await buildWithVite(t, {
    ...FOR_TVS,
    "index.html": `${HEAD}<script type="module" src="/main.js"></script>`,
    "main.js": stage.local(exampleOf("hls.js", "js")),
    "peers.js": stage.local(PEERS_MODULE),
  });
  await assertPassedOn(t, stage, await stage.serve(dist));
});

test("by the tags, hls.js passes a video from Firefox to Chromium 87 and back", async (t) => {
  const stage = await openAppStage(t, PLAIN_CORS);
  const firefox = await launchFirefox();
  t.after(() => firefox.close());
  await assertPassedOn(t, stage, await serveTags(t, stage, BY_TAGS["hls.js"]), firefox.browser);
});

for (const [player, name] of [
  ["Video.js", "an HLS ring"],
  ["Shaka Player", "DASH with $Time$"],
  ["dash.js", "DASH with $Time$"],
] as const)
  test(`${player} in one Chromium 87 gets a live stream from another`, async (t) => {
    const { channel, watch } = await openLive(t, CHANNELS[name], PLAYERS[player]);
    const leader = await watch(undefined, (await openTv(t)).browser);
    const follower = await watch(leader, (await openTv(t)).browser);
    const step = async () => {
      await channel.follow?.(Math.min(newestOf(leader), newestOf(follower)));
      return follower.loads.filter(({ isPushed }) => isPushed).length >= 2;
    };
    await waitFor(step, { seconds: 60 });
    await waitForStats(follower, ({ peerBytes }) => peerBytes > 0);
    assert.ok(follower.loads.every(({ isCurrent }) => isCurrent));
    assert.deepEqual(complaintsOf(leader, follower), []);
  });
