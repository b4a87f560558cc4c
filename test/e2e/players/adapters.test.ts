import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { after, afterEach, before, beforeEach, describe, it, type TestContext } from "node:test";
import { SHARED } from "#sdk/platform/page-shared.ts";
import { casesOf, fullTest } from "../../support/full.ts";
import { bundlePage } from "../../support/pages/bundle-page.ts";
import { openStage, type Stage, type Viewer } from "../../support/pages/stage.ts";
import { waitForStats } from "../../support/pages/visit.ts";
import type { Fault } from "../../support/test-origin-faults.ts";
import { waitFor } from "../../support/wait-for.ts";
import type { Observed, Observer, PlayerName, RunOptions, SourceName } from "./support/observed-page.ts";
import { mediaFiles, mediaPlaylists } from "./support/player-page-media.ts";

declare const window: { readonly observer: Observer };

const HLS = {
  script: "hls.js/dist/hls.min.js",
  playlist: "stream.m3u8",
  first: "stream-1.ts",
  last: "stream-4.ts",
};
const DASH = { playlist: "segments.mpd", first: "video-1.m4s", last: "video-4.m4s" };
const PLAYERS: Record<PlayerName, typeof HLS> = {
  "hls.js": HLS,
  "hls.js with progressive loading": HLS,
  "hls.js with an xhrSetup": HLS,
  "hls.js with an fLoader of the page": HLS,
  "Shaka Player": { ...DASH, script: "shaka-player/dist/shaka-player.compiled.js" },
  "dash.js": { ...DASH, script: "dashjs/dist/modern/umd/dash.all.min.js" },
  "Video.js": { ...HLS, script: "video.js/dist/video.min.js" },
};

const FAILURES: [name: string, fault: Fault, options?: { timeoutMs?: number; aborts?: boolean }][] = [
  ["an HTTP error", { status: 404 }],
  ["a network error", { down: true }],
  ["an abort", { silent: true }, { aborts: true }],
  ["a timeout", { silent: true }, { timeoutMs: 2000 }],
];

const THROWING: readonly SourceName[] = [
  "a fetch that rejects",
  "a source whose members all throw",
  "an adapter that throws",
  "a fetch that throws",
  "a fetch without a response",
  "a body that fails",
  "a source whose other members throw",
];

/** The variants of hls.js differ only in how they load a segment: these fail before, at and after its request. */
const THROWING_IN_VARIANTS: readonly SourceName[] = [
  "an adapter that throws",
  "a fetch that rejects",
  "a body that fails",
];

const BUILT = Object.fromEntries(
  ["hls", "shaka", "dash", "videojs"].map((name) => [`#sdk/video/players/${name}.ts`, `/sdk/${name}.js`]),
);

const ours = (viewer: Viewer) => viewer.console.filter((line) => line.startsWith("[rivulet]"));

/** A page logs each cause once, and the tests share a page. */
const forgetSaid = ({ page }: Viewer) => page.evaluate(`globalThis[Symbol.for("${SHARED}said")]?.clear()`);

async function observe(
  { page }: Viewer,
  options: RunOptions,
  until: (observed: Observed) => boolean,
  meanwhile?: () => Promise<void>,
): Promise<Observed> {
  await page.evaluate((options) => window.observer.start(options), options);
  await meanwhile?.();
  const observed = await waitFor(() => page.evaluate(() => window.observer.observed()), {
    until,
    seconds: 60,
  });
  await page.evaluate(() => window.observer.destroy());
  return observed;
}

const load = (viewer: Viewer, options: RunOptions) => observe(viewer, options, ({ isLoaded }) => isLoaded);

for (const player of casesOf(Object.keys(PLAYERS) as PlayerName[]))
  describe(`the adapter of ${player}`, () => {
    const { script, playlist, first, last } = PLAYERS[player];
    const isVariant = player.startsWith("hls.js with");
    let stage: Stage;
    /** A page without Rivulet's tag, which all tests share, and what its player does by itself. */
    let viewer: Viewer;
    let plain: Observed;
    let linesBefore = 0;
    const newLines = () => ours(viewer).slice(linesBefore);
    before(async () => {
      stage = await openStage({ sizes: {}, files: mediaFiles(), cacheControl: "no-cache" });
      const put = (path: string, text: string) =>
        stage.origin.files.set(path, new TextEncoder().encode(text));
      for (const [name, text] of Object.entries(mediaPlaylists())) put(`/assets/${name}`, text);
      stage.origin.files.set(
        "/player.js",
        readFileSync(new URL(`../../../node_modules/${script}`, import.meta.url)),
      );
      put("/observer.js", await bundlePage(new URL("support/observed-page.ts", import.meta.url), BUILT));
      const page = `<!doctype html><link rel="icon" href="data:,"><body>
<script src="/player.js"></script><script type="module" src="/observer.js"></script>`;
      const attributes = `data-signal="${stage.signalUrl}" data-manifest="/rivulet.json"`;
      put("/plain.html", page);
      put("/lone.html", `${page}<script src="/sdk/rivulet.js" ${attributes}></script>`);
      put(
        "/peer.html",
        `${page}<script src="/sdk/rivulet.js" ${attributes} data-engine-start="eager"></script>`,
      );
      viewer = await stage.open("/plain.html");
      plain = await load(viewer, { player, source: "none" });
    });
    beforeEach(async () => {
      await forgetSaid(viewer);
      linesBefore = ours(viewer).length;
    });
    afterEach(() => stage.origin.faults.clear());
    after(() => stage.close());

    async function open(t: TestContext, path: string): Promise<Viewer> {
      const viewer = await stage.open(path);
      t.after(() => viewer.close());
      return viewer;
    }

    /** The events of each failure of the first segment. */
    async function eventsOf(viewer: Viewer, source: SourceName) {
      const path = `/assets/${first}`;
      const events: Record<string, readonly string[] | undefined> = {};
      for (const [name, fault, { aborts, ...options } = {}] of casesOf(FAILURES, 3)) {
        // An abort also ends the audio request, whose payload would depend on its progress. An engine has the audio stored.
        const holdsAudio =
          aborts &&
          playlist === DASH.playlist &&
          !(await viewer.page.evaluate("window.Rivulet?.current.role"));
        const paths = holdsAudio ? [path, "/assets/audio-1.m4s"] : [path];
        for (const one of paths) stage.origin.faults.set(one, fault);
        stage.origin.log.reset();
        const abort = async () => {
          await waitFor(() => paths.every((one) => stage.origin.log.requests(one).length > 0));
          await viewer.page.evaluate(() => window.observer.abort());
        };
        const hasFailed = ({ untilFailure }: Observed) => untilFailure !== undefined;
        const { untilFailure } = await observe(
          viewer,
          { player, source, ...options },
          hasFailed,
          aborts ? abort : undefined,
        );
        events[name] = untilFailure;
        stage.origin.faults.clear();
      }
      return events;
    }

    fullTest("gives handlers the payloads of the player's own loader, alone and with a peer", async (t) => {
      const failures = await eventsOf(viewer, "none");
      const { events } = plain;
      assert.ok(events.length > 1);
      // Audio loads beside the segment that fails, and may or may not have ended.
      const failed = (all: typeof failures) =>
        Object.entries(all).map(([name, seen]) => [name, seen?.filter((event) => !events.includes(event))]);
      for (const [name, seen] of failed(failures)) assert.ok(seen?.length, `${name} has an event`);

      const lone = await stage.open("/lone.html");
      assert.deepEqual(failed(await eventsOf(lone, "tag")), failed(failures));
      assert.deepEqual((await load(lone, { player, source: "tag" })).events, events);
      assert.equal(await lone.page.evaluate("Rivulet.current.role"), undefined, "no engine runs");
      await lone.close();

      const [seeder, second] = [await open(t, "/peer.html"), await open(t, "/peer.html")];
      for (const { page } of [seeder, second]) await page.evaluate("Rivulet.current.ready");
      await waitForStats(second, ({ peers }) => peers.length > 0);
      assert.deepEqual(failed(await eventsOf(second, "tag")), failed(failures));
      assert.deepEqual((await load(seeder, { player, source: "tag" })).events, events);
      // With so short a buffer, the origin could win the race for every segment.
      stage.origin.faults.set(`/assets/${last}`, { silent: true, exceptProbes: true });
      assert.deepEqual((await load(second, { player, source: "tag" })).events, events);
    });

    it("leaves segments to the player after an error, and says so once", async () => {
      for (const [index, source] of casesOf(isVariant ? THROWING_IN_VARIANTS : THROWING, 3).entries()) {
        await forgetSaid(viewer);
        assert.deepEqual(await load(viewer, { player, source }), plain, source);
        assert.equal(newLines().length, index + 1, source);
        assert.match(newLines()[index] ?? "", /own loader takes over/);
      }
    });

    it("leaves an error of the page's listener to the page", async () => {
      const own = await load(viewer, { player, source: "none", listenerThrows: true });
      const { events, uncaught } = await load(viewer, { player, source: "recording", listenerThrows: true });
      assert.deepEqual([events, uncaught, newLines()], [own.events, own.uncaught, []]);
    });

    if (isVariant) return;

    it("ends prefetching when the player is destroyed", async () => {
      const { playlists } = await load(viewer, { player, source: "recording" });
      const prefetching = await viewer.page.evaluate(() => window.observer.prefetching());
      assert.deepEqual([playlists.length, prefetching], [1, []]);
    });

    it("works for a player in a Vue ref", async () => {
      const own = await load(viewer, { player, source: "none", isReactive: true });
      const shared = await load(viewer, { player, source: "recording", isReactive: true });
      const playlists = [`${stage.origin.url}/assets/${playlist}`];
      assert.deepEqual({ ...shared, topBitrates: [] }, { ...own, playlists });
      // Shaka's own `addEventListener` throws through the proxy, so its segments are shared but its quality is not measured.
      if (player === "Shaka Player") assert.match(newLines().join("\n"), /^.*incompatible receiver #<Map>$/);
      else assert.deepEqual(newLines(), []);
    });
  });
