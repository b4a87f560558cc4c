import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { after, before, describe, it, type TestContext } from "node:test";
import { openStage, type Stage, type StageOptions } from "../../support/pages/stage.ts";
import { segmentBytes } from "../../support/pages/visit.ts";
import { waitFor } from "../../support/wait-for.ts";
import { launchWebKit, type WebKit } from "../../support/webkit.ts";
import { mediaFiles, mediaPlaylists } from "../players/support/player-page-media.ts";
import { type PageWindow, servePage, serveWorker, text } from "./support/worker-page.ts";

declare const window: PageWindow & { readonly errors: string[] };

/** WebKitGTK has no WebRTC. A visitor who meets no peer needs only its names. */
const HEAD = `<!doctype html><meta charset="utf-8"><title>webkit</title><link rel="icon" href="data:,">
<script>window.RTCPeerConnection ??= class {}; window.RTCDataChannel ??= class {}; window.errors = [];</script>`;

const tag = ({ signalUrl }: Stage, attributes = "") =>
  `<script src="/sdk/rivulet.js" data-signal="${signalUrl}" data-manifest="/rivulet.json" ${attributes}></script>`;

/** Runs in the page. */
async function load(url: string, by: "page" | "rivulet", range = "") {
  const init = range ? { headers: { range } } : {};
  const response = await (by === "page"
    ? fetch(url, init)
    : (window.Rivulet.current.fetch as typeof fetch)(url, init));
  const body = await response.arrayBuffer();
  const digest = new Uint8Array(await crypto.subtle.digest("SHA-256", body));
  const hash = Array.from(digest, (byte) => byte.toString(16).padStart(2, "0")).join("");
  return { status: response.status, bytes: body.byteLength, hash };
}

/** Runs in the page. The worker reads messages in order, so it then knows what the page has stored. */
function workerHasReadMessages(): Promise<void> {
  const { port1, port2 } = new MessageChannel();
  navigator.serviceWorker.controller?.postMessage({ rivulet: "here" }, [port2]);
  return new Promise((resolve) => {
    port1.onmessage = () => resolve();
  });
}

/** `play` runs in the page, with `video`, `rivulet` and `url`. */
const PLAYERS = {
  "hls.js": {
    script: "hls.js/dist/hls.min.js",
    play: `const hls = new Hls((await import("/sdk/hls.js")).rivuletHls(rivulet));
      hls.on(Hls.Events.ERROR, (_, { fatal, details }) => fatal && errors.push(details));
      hls.loadSource(url);
      hls.attachMedia(video);`,
  },
  "Shaka Player": {
    script: "shaka-player/dist/shaka-player.compiled.js",
    play: `const player = new shaka.Player();
      (await import("/sdk/shaka.js")).rivuletShaka(player, rivulet);
      player.addEventListener("error", ({ detail }) => errors.push(detail.code));
      await player.attach(video);
      await player.load(url);`,
  },
  "dash.js": {
    script: "dashjs/dist/modern/umd/dash.all.min.js",
    play: `const player = dashjs.MediaPlayer().create();
      (await import("/sdk/dash.js")).rivuletDash(player, rivulet);
      player.on("error", ({ error }) => errors.push(error.message));
      player.initialize(video, url, true);`,
  },
};

interface Playback {
  readonly player: keyof typeof PLAYERS;
  readonly playlist: string;
  /** Matches the names of the playlist's media files. */
  readonly media: RegExp;
}

const PLAYBACKS: readonly Playback[] = [
  { player: "hls.js", playlist: "stream.m3u8", media: /^stream-\d+\.ts$/ },
  { player: "Shaka Player", playlist: "segments.mpd", media: /^(video|audio)-/ },
  { player: "dash.js", playlist: "segments.mpd", media: /^(video|audio)-/ },
];

describe("WebKit", { timeout: 600_000 }, () => {
  let webkit: WebKit;
  before(async () => {
    webkit = await launchWebKit();
  });
  after(() => webkit?.close());

  /** Each has a port, and so a storage, of its own. */
  async function site(context: TestContext, options: StageOptions): Promise<Stage> {
    const stage = await openStage(options);
    context.after(async () => {
      await webkit.open("about:blank");
      await stage.close();
    });
    return stage;
  }

  async function visit(stage: Stage, html: string): Promise<void> {
    servePage(stage, "/webkit.html", HEAD + html);
    await webkit.open(`${stage.origin.url}/webkit.html`);
    await webkit.evaluate(() => window.Rivulet.current.ready);
  }

  const originBytes = async () =>
    segmentBytes(await webkit.evaluate(() => window.Rivulet.current.stats)).originBytes;

  it("loads a file and a range from the origin, each byte once", async (context) => {
    const stage = await site(context, { sizes: { "whole.bin": 1_500_000, "part.bin": 1_500_000 } });
    await visit(stage, tag(stage));
    const whole = await webkit.evaluate(load, "/assets/whole.bin", "rivulet");
    assert.deepEqual(whole, { status: 200, bytes: 1_500_000, hash: stage.hashes.get("whole.bin") });
    assert.equal(stage.origin.log.bytes("/assets/whole.bin"), 1_500_000);
    await waitFor(originBytes, { until: (bytes) => bytes === 1_500_000 });
    const part = await webkit.evaluate(load, "/assets/part.bin", "rivulet", "bytes=1000-299999");
    assert.deepEqual([part.status, part.bytes], [206, 299_000]);
  });

  it("does not download a page's files again to take them from a cache that it lacks", async (context) => {
    const script = text(`/* ${"~".repeat(300_000)} */`);
    const stage = await site(context, {
      sizes: { "last.bin": 100_000 },
      files: { "a.js": script, "b.js": script },
    });
    await visit(
      stage,
      `${tag(stage)}<script src="/assets/a.js"></script><script src="/assets/b.js"></script>`,
    );
    const methods = () =>
      ["a", "b"]
        .flatMap((name) => stage.origin.log.requests(`/assets/${name}.js`))
        .map(({ method }) => method);
    await waitFor(methods, { until: ({ length }) => length > 2 });
    // A second download would have been requested by the time that this one is over.
    await webkit.evaluate(load, "/assets/last.bin", "rivulet");
    assert.deepEqual(methods().sort(), ["GET", "GET", "HEAD"]);
  });

  it("gets listed files under the Service Worker: a new one from the origin, a stored one from the store", async (context) => {
    const stage = await site(context, { sizes: { "stored.bin": 500_000, "new.bin": 500_000 } });
    await serveWorker(stage);
    const visitControlled = async () => {
      await visit(stage, tag(stage, 'data-worker="/rivulet-sw.js"'));
      assert.equal(await webkit.evaluate(() => window.Rivulet.controlled), true);
    };
    // Pieces are written in the background: a visit that reads all of them from the store shows that they are there.
    await waitFor(
      async () => {
        await visitControlled();
        await webkit.evaluate(load, "/assets/stored.bin", "rivulet");
        return webkit.evaluate(() => window.Rivulet.current.stats.storeBytes === 500_000);
      },
      { seconds: 1 },
    );
    stage.origin.log.reset();
    await webkit.evaluate(workerHasReadMessages);
    for (const name of ["stored.bin", "new.bin"]) {
      const loaded = await webkit.evaluate(load, `/assets/${name}`, "page");
      assert.deepEqual(loaded, { status: 200, bytes: 500_000, hash: stage.hashes.get(name) });
      // The worker may request one byte, to see whether the file has changed.
      const copies = Math.round(stage.origin.log.copies(`/assets/${name}`) * 1000) / 1000;
      assert.equal(copies, name === "new.bin" ? 1 : 0, name);
    }
  });

  it("shows a request's URL fragment to a Service Worker", async (context) => {
    const stage = await site(context, { sizes: { "any.bin": 1 } });
    const echo = `oninstall = () => skipWaiting();
      onactivate = (event) => event.waitUntil(clients.claim());
      onfetch = (event) => event.respondWith(new Response(new URL(event.request.url).hash));`;
    servePage(stage, "/echo.js", echo);
    await webkit.open(`${stage.origin.url}/blank.html`);
    const seen = await webkit.evaluate(async () => {
      const claimed = new Promise((resolve) =>
        navigator.serviceWorker.addEventListener("controllerchange", resolve),
      );
      await navigator.serviceWorker.register("/echo.js");
      await claimed;
      return (await fetch("/any#rivulet")).text();
    });
    assert.equal(seen, "#rivulet");
  });

  for (const { player, playlist, media } of PLAYBACKS)
    it(`plays ${playlist} with ${player}, whose segments come through Rivulet once`, async (context) => {
      const stage = await site(context, { sizes: {}, files: mediaFiles() });
      for (const [name, body] of Object.entries(mediaPlaylists())) servePage(stage, `/assets/${name}`, body);
      const { script, play } = PLAYERS[player];
      stage.origin.files.set(
        "/player.js",
        readFileSync(new URL(`../../../node_modules/${script}`, import.meta.url)),
      );
      await visit(stage, `<video muted autoplay></video><script src="/player.js"></script>${tag(stage)}`);
      await webkit.evaluate(
        (code) => new Function(code)(),
        `const [video, rivulet, url] = [document.querySelector("video"), Rivulet.current, "/assets/${playlist}"];
        return (async () => { ${play} })();`,
      );
      const playback = () =>
        webkit.evaluate(() => ({
          errors: window.errors,
          position: document.querySelector("video")?.currentTime ?? 0,
        }));
      const { errors } = await waitFor(playback, {
        until: ({ errors, position }) => errors.length > 0 || position > 0.2,
        seconds: 60,
      });
      assert.deepEqual(errors, []);
      const segments = Object.entries(mediaFiles()).filter(([name]) => media.test(name));
      const totalBytes = segments.reduce((sum, [, { length }]) => sum + length, 0);
      await waitFor(originBytes, { until: (bytes) => bytes === totalBytes });
      for (const [name, { length }] of segments)
        assert.equal(stage.origin.log.bytes(`/assets/${name}`), length, name);
    });
});
