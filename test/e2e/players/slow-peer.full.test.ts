import assert from "node:assert/strict";
import { readdir } from "node:fs/promises";
import { join } from "node:path";
import { type TestContext, test } from "node:test";
import { root } from "../../../scripts/root.mjs";
import { packageNoise } from "../../support/packagers.ts";
import type { Viewer } from "../../support/pages/stage.ts";
import { stats, waitForStats } from "../../support/pages/visit.ts";
import { runningServer } from "../../support/signaling/running-server.ts";
import { startTestOrigin } from "../../support/test-origin.ts";
import { waitFor } from "../../support/wait-for.ts";
import { complaints, openCdnStage } from "./support/cdn-stage.ts";

/* A viewer whose only peer uploads a quarter of the bit rate, beside one without Rivulet. Times are playback positions. */

const SLOW = 'data-upload-bytes-per-second="32768"';
const LIVE_DELAY_SECONDS = 10;

/**
 * `target`: the player's default buffer target, s. `play` has `url`, `video` and, unless it is the plain player, `rivulet`.
 * A player that polls a playlist sets `window.playlistEnd`.
 */
const PLAYERS = {
  "hls.js": {
    scripts: ["hls.js/dist/hls.min.js", "rivulet-hls.js"],
    playlist: "master.m3u8",
    target: 30,
    play: `const hls = new Hls();
      hls.loadSource(url);
      hls.attachMedia(video);
      window.playlistEnd = () => hls.latestLevelDetails.edge;`,
  },
  "Video.js": {
    scripts: ["video.js/dist/video.min.js", "rivulet-videojs.js"],
    playlist: "master.m3u8",
    target: 30,
    play: `const player = videojs(video, { html5: { vhs: { overrideNative: true } } });
      player.src(url);
      window.playlistEnd = () => player.seekable().end(0);`,
  },
  "Shaka Player": {
    scripts: ["shaka-player/dist/shaka-player.compiled.js"],
    playlist: "a.mpd",
    target: 10,
    play: `const player = new shaka.Player();
      await player.attach(video);
      player.configure({ manifest: { defaultPresentationDelay: ${LIVE_DELAY_SECONDS}, dash: { ignoreSuggestedPresentationDelay: true } } });
      if (rivulet) (await import("/shaka.js")).rivuletShaka(player, rivulet, shaka);
      await player.load(url);`,
  },
  "dash.js": {
    scripts: ["dashjs/dist/modern/umd/dash.all.min.js"],
    playlist: "a.mpd",
    target: 30,
    play: `const player = dashjs.MediaPlayer().create();
      player.updateSettings({ streaming: { delay: { liveDelay: ${LIVE_DELAY_SECONDS} } } });
      if (rivulet) (await import("/dash.js")).rivuletDash(player, rivulet);
      player.initialize(video, url, true);`,
  },
};
type Player = (typeof PLAYERS)[keyof typeof PLAYERS];

/** In seconds. `lead`: the end of the player's playlist, minus the clock. */
type Sample = [played: number, buffered: number, lead: number];

/** Notes them in `window.samples`. */
const SAMPLE = `window.samples = [];
  video.ontimeupdate = () => {
    const { buffered, played, currentTime } = video;
    if (buffered.length === 0 || played.length === 0) return;
    samples.push([
      currentTime - played.start(played.length - 1),
      buffered.end(buffered.length - 1) - currentTime,
      window.playlistEnd ? playlistEnd() - performance.now() / 1000 : 0,
    ]);
  };`;

async function openSite(t: TestContext, { scripts, playlist, play }: Player, isLive: boolean) {
  const folder = await packageNoise(t, isLive);
  const cdn = await startTestOrigin({ mounts: { "/video/": folder } });
  t.after(() => cdn.close());
  const stage = await openCdnStage(t, {
    mounts: { "/npm/": join(root, "node_modules") },
    files: {},
    playlists: {},
  });
  const server = await runningServer(t, { originMap: [`${cdn.url}/video/=${folder}`] });
  if (isLive) await waitFor(async () => (await readdir(folder)).length >= 22, { seconds: 60 });
  const [library, adapter] = scripts;
  /** `attributes`: those of Rivulet's tag; undefined for the plain player. */
  return (attributes?: string) => {
    const tags = `<script src="/rivulet.js" data-signal="${server.url}" ${attributes}></script>
      ${adapter ? `<script src="/${adapter}"></script>` : ""}`;
    return stage.visit(`<video muted autoplay></video><script src="/npm/${library}"></script>
      ${attributes === undefined ? "" : tags}
      <script type="module">
        const [url, video, rivulet] = ["${cdn.url}/video/${playlist}", document.querySelector("video"), window.Rivulet?.current];
        ${SAMPLE} ${play}
      </script>`);
  };
}

async function samplesOf({ page }: Viewer, seconds: number): Promise<Sample[]> {
  await waitFor(() => page.evaluate(`window.samples?.at(-1)?.[0] > ${seconds}`), { seconds: 120 });
  return page.evaluate("samples") as Promise<Sample[]>;
}

for (const [name, player] of Object.entries(PLAYERS)) {
  test(`${name}: beside a slow peer a VOD buffer fills at most 15 s later, and the peer contributes`, async (t) => {
    const visit = await openSite(t, player, false);
    const peer = await visit(SLOW);
    await samplesOf(peer, 0);
    await peer.page.evaluate("document.querySelector('video').playbackRate = 8");
    await samplesOf(peer, 70);
    const [plain, viewer] = [await visit(), await visit("")];
    const floor = Math.min(20, (2 / 3) * player.target);
    const filledAt = async (one: Viewer) =>
      (await samplesOf(one, 25)).find(([, buffered]) => buffered >= floor)?.[0] ?? Number.POSITIVE_INFINITY;
    const [without, withPeer] = [await filledAt(plain), await filledAt(viewer)];
    const { peerBytes } = await stats(viewer);
    t.diagnostic(
      `${floor} s buffered at ${withPeer} s, plain at ${without} s; ${peerBytes} bytes from the peer`,
    );
    assert.ok(withPeer <= without + 15 && peerBytes > 0);
    assert.deepEqual(complaints(peer, viewer), []);
  });

  test(`${name}: beside a slow peer a live buffer keeps 60 % of its mean`, async (t) => {
    const visit = await openSite(t, player, true);
    const [peer, viewer] = [await visit(SLOW), await visit('data-upload="off"')];
    await waitForStats(viewer, ({ peers }) => peers.length === 1);
    const meanBetween = async (from: number, to: number) => {
      const samples = (await samplesOf(viewer, to)).filter(([played]) => played > from && played < to);
      const mean = (at: 1 | 2) => samples.reduce((sum, sample) => sum + sample[at], 0) / samples.length;
      return { buffered: mean(1), lead: mean(2) };
    };
    const { buffered: withPeer, lead } = await meanBetween(10, 34);
    const { peerBytes } = await stats(viewer);
    // Another page would have another latency. Alone, this one loads its segments as the plain player does.
    await peer.page.close();
    const alone = await meanBetween(40, 48);
    // A player's polls drift against the packager, which changes its buffer by up to a segment.
    const without = alone.buffered - (alone.lead - lead);
    t.diagnostic(`${withPeer} s buffered, alone ${without} s; ${peerBytes} bytes from the peer`);
    assert.ok(withPeer >= 0.6 * without);
  });
}
