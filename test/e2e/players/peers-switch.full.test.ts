import assert from "node:assert/strict";
import { join } from "node:path";
import { test } from "node:test";
import type { BaseRivulet } from "#sdk/page/base-rivulet.ts";
import { root } from "../../../scripts/root.ts";
import { plant } from "../../support/cli/run-cli.ts";
import { buildWithVite } from "../../support/vite-app.ts";
import { waitFor } from "../../support/wait-for.ts";
import { type AppStage, complaintsOf, openAppStage } from "./support/app-stage.ts";
import { exampleOf, hlsPlayer, PEERS_MODULE, watch } from "./support/cdn-stage.ts";
import { numberedSegments, openMappedStage } from "./support/mapped-stage.ts";

const HEAD = '<!doctype html><link rel="icon" href="data:,"><body>';

interface Seen {
  isPlaying: boolean;
  stalls: number;
  /** The latest video segment that the player has got. */
  segment: number;
  /** The number of peers, and `sharing.because`. */
  whileOff?: unknown;
}

/** Runs in the page. Switches peers off while a segment is requested, and on again two segments later. */
function switchWhilePlaying(rivulet: BaseRivulet): void {
  const seen: Seen = { isPlaying: false, stalls: 0, segment: 0 };
  Object.assign(window, { seen });
  const hasPeer = async () => {
    while (rivulet.stats.peers.length === 0) await new Promise((resolve) => setTimeout(resolve, 20));
  };
  const { fetch } = rivulet;
  rivulet.fetch = async (url, init) => {
    const number = Number(/video-(\d+)\.m4s/.exec(String(url))?.[1]);
    if (number === 6) {
      seen.whileOff = [rivulet.stats.peers.length, rivulet.sharing.because];
      rivulet.setPeers(true);
    }
    if (number === 4 || number === 6) await hasPeer();
    const response = fetch(url, init);
    if (number === 4) rivulet.setPeers(false);
    await response;
    if (number) seen.segment = number;
    return response;
  };
  const start = (video: HTMLVideoElement) => {
    video.muted = true;
    void video.play();
    // The buffer then outlasts the waits above on any machine. A player may reset the rate while it starts.
    video.addEventListener("timeupdate", () => {
      seen.isPlaying ||= video.currentTime > 0.5;
      if (seen.isPlaying) video.playbackRate = 0.125;
    });
    // A busy decoder waits too, with a full buffer.
    video.addEventListener("waiting", () => {
      const { buffered, currentTime } = video;
      const end = buffered.length > 0 ? buffered.end(buffered.length - 1) : 0;
      if (seen.isPlaying && end < currentTime + 1) seen.stalls++;
    });
  };
  addEventListener("loadedmetadata", ({ target }) => start(target as HTMLVideoElement), true);
}

async function assertSwitches(stage: AppStage, holderUrl: string, url: string): Promise<void> {
  await watch(await stage.open(holderUrl));
  const viewer = await stage.open(url);
  const read = () => viewer.page.evaluate("window.seen") as Promise<Seen | undefined>;
  const seen = await waitFor(read, {
    until: (now) => Boolean(now?.isPlaying && now.segment >= 8),
    seconds: 60,
  });
  assert.deepEqual([seen?.stalls, seen?.whileOff], [0, [0, ["peers"]]]);
  assert.deepEqual(complaintsOf(viewer), []);
}

for (const player of ["hls.js", "Shaka Player", "dash.js", "Video.js"])
  test(`in an app, ${player} keeps playing while peers are switched off and on`, async (t) => {
    const stage = await openAppStage(t);
    const switching = `if (location.search) (${switchWhilePlaying})(rivulet);`;
    // Its default is shorter than the video.
    const buffer = {
      "Shaka Player": 'player.configure("streaming.bufferingGoal", 60);',
      "dash.js": "player.updateSettings({ streaming: { buffer: { bufferTimeDefault: 60 } } });",
    }[player];
    const app = await buildWithVite(t, {
      "index.html": `${HEAD}<script type="module" src="/main.js"></script>`,
      "main.js": stage.local(exampleOf(player, "js")) + (buffer ?? ""),
      "peers.js": stage.local(PEERS_MODULE) + switching,
    });
    const url = await stage.serve(app);
    await assertSwitches(stage, url, `${url}?switch`);
  });

test("with the script tag, hls.js keeps playing while peers are switched off and on", async (t) => {
  const stage = await openAppStage(t);
  const tags = exampleOf("Players built on hls.js", "html").replaceAll('src="/', 'src="/sdk/');
  const switching = `<script>if (location.search) (${switchWhilePlaying})(Rivulet.current);</script>`;
  const site = plant(t, { "index.html": stage.local(HEAD + tags + switching + hlsPlayer("master.m3u8")) });
  const mounts = { "/sdk/": join(root, "packages/sdk/dist"), "/hls.js/": join(root, "node_modules/hls.js") };
  const url = await stage.serve(site, mounts);
  await assertSwitches(stage, url, `${url}?switch`);
});

test("a page without an engine leaves its swarms while peers are off, and then seeds what it has loaded", async (t) => {
  const { visit, play, playFromPeers, join, server } = await openMappedStage(
    t,
    numberedSegments(Array(8).fill(300_000)),
  );
  const alice = await visit();
  await play(alice, [0], 0);
  await waitFor(() => server.stats().members > 0);
  await alice.page.evaluate("Rivulet.current.setPeers(false)");
  await waitFor(() => server.stats().members === 0);
  await play(alice, [7]);
  await alice.page.waitForFunction('Rivulet.current.stats.originReasons["visitor-policy"] >= 300000');

  const bob = await visit();
  await play(bob, [0], 0);
  await waitFor(() => server.stats().members > 0);
  assert.equal(await alice.page.evaluate("Rivulet.current.role"), undefined);
  await alice.page.evaluate("Rivulet.current.setPeers(true)");
  await join(bob);
  await playFromPeers(bob, [7]);
});
