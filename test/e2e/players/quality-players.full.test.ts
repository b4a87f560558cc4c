import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import type { Browser } from "puppeteer-core";
import { qualityChange } from "#sdk/client/quality/quality-stats.ts";
import { program } from "../../../scripts/setup/programs.ts";
import { launchFirefox } from "../../support/firefox.ts";
import {
  assertBetween,
  CDN,
  hold,
  openQualityStage,
  read,
  readTwice,
  readUntil,
  SEGMENTS,
  TAG,
  until,
} from "./support/quality-stage.ts";

// Firefox decodes H.264 and AAC with ffmpeg's libraries.
program("ffmpeg");

const MODULE = `import { Rivulet } from "/index.js";
  const rivulet = (window.rivulet = new Rivulet({ signal: "wss://signal.example" }));`;

const hls = (config: string) => `
  const hls = new Hls({ ...${config}, startLevel: 0, maxMaxBufferLength: 6 });
  hls.on(Hls.Events.MANIFEST_PARSED, () => (hls.loadLevel = 0));
  hls.on(Hls.Events.ERROR, (_, { details }) => details === "bufferStalledError" && note("stalled"));
  hls.on(Hls.Events.LEVEL_SWITCHED, (_, { level }) => level === 1 && note("switched"));
  video.addEventListener("playing", () => note("playing"));
  hls.attachMedia(video);
  window.start = () => hls.loadSource("${CDN}/master.m3u8");
  window.higher = () => (hls.loadLevel = 1);`;

/** Each page notes its player's own events, and defines `start` and `higher`. `video` is in a closed shadow root. */
const PLAYERS = {
  "hls.js with script tags": [
    `<script src="/npm/hls.js/dist/hls.min.js"></script>${TAG}<script src="/rivulet-hls.js"></script>`,
    hls("{}"),
  ],
  "hls.js with a module": [
    '<script src="/npm/hls.js/dist/hls.min.js"></script>',
    `import { rivuletHls } from "/hls.js";
    ${MODULE}
    ${hls("rivuletHls(rivulet)")}`,
  ],
  "Shaka Player": [
    '<script src="/npm/shaka-player/dist/shaka-player.compiled.js"></script>',
    `import { rivuletShaka } from "/shaka.js";
    ${MODULE}
    const player = new shaka.Player();
    await player.attach(video);
    rivuletShaka(player, rivulet);
    player.configure({ abr: { enabled: false, useNetworkInformation: false, defaultBandwidthEstimate: 1, restrictions: { maxBandwidth: 1e6 } }, streaming: { rebufferingGoal: 1 } });
    player.addEventListener("buffering", ({ buffering }) => note(buffering ? own.playing && "stalled" : "playing"));
    player.addEventListener("variantchanged", () => note("switched"));
    window.start = () => player.load("${CDN}/index.mpd");
    window.higher = () => player.selectVariantTrack(player.getVariantTracks().find(({ active }) => !active), true);`,
  ],
  "dash.js": [
    '<script src="/npm/dashjs/dist/modern/umd/dash.all.min.js"></script>',
    `import { rivuletDash } from "/dash.js";
    ${MODULE}
    video.autoplay = false;
    const player = dashjs.MediaPlayer().create();
    rivuletDash(player, rivulet);
    player.updateSettings({ streaming: { abr: { autoSwitchBitrate: { video: false }, initialBitrate: { video: 1 } } } });
    player.on("playbackPlaying", () => note("playing"));
    player.on("playbackWaiting", () => own.playing && note("stalled"));
    player.on("qualityChangeRendered", ({ newRepresentation }) => newRepresentation.id === "high" && note("switched"));
    window.start = () => player.initialize(video, "${CDN}/index.mpd", true);
    window.higher = () => player.setRepresentationForTypeById("video", "high", true);`,
  ],
  "Video.js with script tags": [
    `<script src="/npm/video.js/dist/video.min.js"></script>${TAG}<script src="/rivulet-videojs.js"></script>`,
    `document.body.append(video);
    const player = videojs(video, { muted: true, autoplay: true, html5: { vhs: { bandwidth: 1, useNetworkInformationApi: false } } });
    const only = (isHigh) => {
      for (const one of player.tech(true).vhs.representations()) one.enabled(one.bandwidth > 1e6 === isHigh);
    };
    player.one("loadedmetadata", () => only(false));
    player.on("playing", () => note("playing"));
    player.on("waiting", () => own.playing && note("stalled"));
    window.start = () => player.src({ src: "${CDN}/master.m3u8", type: "application/x-mpegURL" });
    window.higher = () => {
      player.qualityLevels().on("change", () => note("switched"));
      only(true);
    };`,
  ],
} as const;

type Own = Record<"start" | "playing" | "stalled" | "resumed", number>;

async function check(t: TestContext, [scripts, code]: readonly [string, string], browser?: Browser) {
  const stage = await openQualityStage(t);
  const lastSegment = `video-${SEGMENTS}.m4s`;
  // Without video alone, Chromium plays the audio for three more seconds.
  const [start, resume] = [hold(stage, "video-1.m4s"), hold(stage, "audio-3.m4s")];
  hold(stage, lastSegment);
  const { page } = await stage.visit(
    `<div></div><script>
      const own = {};
      const note = (name) => {
        // dash.js seeks to the first frame, which is no stall.
        if (name === "stalled" && video.currentTime < 1) return;
        if (name) own[name === "playing" && own.stalled ? "resumed" : name] ??= performance.now();
      };
      const video = Object.assign(document.createElement("video"), { muted: true, autoplay: true });
      document.querySelector("div").attachShadow({ mode: "closed" }).append(video);
    </script>${scripts}<script type="module">${code}</script>`,
    browser,
  );
  const now = () => page.evaluate("performance.now()") as Promise<number>;

  // A player that is attached and has nothing to load is not starting.
  await until(page, "Boolean(window.start) && performance.now() > 1500");
  await page.evaluate('note("start"); void start()');
  await until(
    page,
    'performance.getEntriesByType("resource").some(({ name }) => name.includes("video-head"))',
  );
  const loadingMs = await now();
  await until(page, `performance.now() > ${loadingMs + 1200}`);
  start();
  await until(page, "Boolean(own.playing && (window.rivulet ?? window.Rivulet?.current))");
  const started = await readUntil(page, ({ starts }) => starts > 0);
  const { start: startedMs } = (await page.evaluate("own")) as Own;
  assertBetween(started.startMs, 1199, started.afterMs - startedMs);

  await until(
    page,
    "own.stalled && video.currentTime > 3 && (video.readyState < 3 || video.playbackRate === 0)",
  );
  const [early, late] = await readTwice(page, 1000);
  assert.ok(early.stalls > 0);
  assert.deepEqual([late.stalls, late.playedMs], [early.stalls, early.playedMs]);
  assertBetween(
    late.stalledMs - early.stalledMs,
    late.beforeMs - early.afterMs,
    late.afterMs - early.beforeMs,
  );
  const position = await page.evaluate("video.currentTime");
  resume();
  const resumed = await readUntil(page, ({ playedMs }) => playedMs > late.playedMs + 500);
  const own = (await page.evaluate("own")) as Own;
  t.diagnostic(`start ${resumed.startMs} ms, by the player ${Math.round(own.playing - own.start)} ms`);
  t.diagnostic(
    `${resumed.stalls} stalls of ${resumed.stalledMs} ms, by the player ${Math.round(own.resumed - own.stalled)} ms`,
  );
  t.diagnostic(`played ${late.playedMs} ms until the stall at ${position} s`);

  let previous = resumed;
  const playsAt = (bitrate: number) =>
    readUntil(page, (reading) => {
      const change = qualityChange(reading, previous);
      previous = reading;
      return change.bitrate === bitrate;
    });
  await playsAt(600_000);
  await page.evaluate("void higher()");
  await until(page, "own.switched");
  await playsAt(1_200_000);

  await page.evaluate(`video.currentTime = ${2 * SEGMENTS - 1}`);
  const [seeking, stillSeeking] = await readTwice(page, 1200);
  assert.deepEqual(qualityChange(stillSeeking, seeking), { playedMs: 0, stalledMs: 0, stalls: 0 });
  const { starts, abandonedStarts } = await read(page);
  assert.deepEqual([starts, abandonedStarts], [1, 0]);
}

for (const [name, player] of Object.entries(PLAYERS))
  test(`startup, a stall, a rendition switch and a seek are measured: ${name}`, (t) => check(t, player));

test("they are measured in Firefox", async (t) => {
  const firefox = await launchFirefox();
  t.after(() => firefox.close());
  await check(t, PLAYERS["hls.js with script tags"], firefox.browser);
});
