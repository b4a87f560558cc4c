import assert from "node:assert/strict";
import { test } from "node:test";
import { launchChromium } from "../../support/chromium.ts";
import { fullTest } from "../../support/full.ts";
import { video } from "./support/player-page-media.ts";
import {
  assertBetween,
  CDN,
  hold,
  openQualityStage,
  read,
  readTwice,
  readUntil,
  TAG,
  until,
} from "./support/quality-stage.ts";

const LISTING = TAG.replace("></", ` data-manifest="${CDN}/rivulet.json"></`);
const PAINTS = `<script>
  const paints = [];
  new PerformanceObserver((list) => paints.push(...list.getEntries())).observe({ type: "largest-contentful-paint" });
</script>`;

test("a plain video and the largest paint are measured without any code, and counted once", async (t) => {
  const stage = await openQualityStage(t);
  const { page } = await stage.visit(
    `${LISTING}${PAINTS}<h1>Alps</h1><video muted src="${CDN}/whole.mp4"></video>`,
  );
  await page.evaluate("Rivulet.current.ready");
  await until(page, '(window.video = document.querySelector("video")).readyState === 4 && paints.length > 0');
  const preloaded = await read(page);
  assert.deepEqual([preloaded.starts, preloaded.pageViews], [0, 0]);

  await page.evaluate("Rivulet.current.measure(video); Rivulet.current.measure(video); void video.play()");
  await page.keyboard.press("Shift");
  const playing = await readUntil(page, ({ playedMs, pageViews }) => playedMs > 0 && pageViews > 0);
  assert.deepEqual([playing.starts, playing.pageViews], [1, 1]);
  assertBetween(playing.startMs, 0, playing.afterMs - preloaded.beforeMs);
  assert.equal(playing.lcpMs, await page.evaluate("paints.at(-1).startTime"));
  const bitrate = (8 * video.bytes.byteLength) / ((await page.evaluate("video.duration")) as number);
  assertBetween(playing.bitrate, bitrate - 1, bitrate + 1);
  assert.equal(
    await page.evaluate("try { Rivulet.current.measure(document.body) } catch ({ code }) { code }"),
    "bad-option",
  );
});

fullTest("a follower's playback, and the start that its viewer abandons, reach the leader", async (t) => {
  const stage = await openQualityStage(t);
  const leader = await stage.visit(LISTING);
  await leader.page.evaluate("Rivulet.current.ready");
  hold(stage, "video-head.mp4");
  const body = `${LISTING}<h1>Alps</h1><video muted autoplay src="${CDN}/whole.mp4"></video>`;
  stage.site.files.set("/second.html", Buffer.from(`<!doctype html>${stage.local(body)}`));
  const follower = await leader.context.newPage();
  await follower.goto(`${stage.site.url}/second.html`);
  await readUntil(follower, ({ playedMs }) => playedMs > 0);
  assert.equal(await follower.evaluate("Rivulet.current.role"), "follower");
  const first = await read(leader.page);
  assert.equal(first.starts, 1);

  await follower.evaluate(
    stage.local(`void (document.querySelector("video").src = "${CDN}/video-head.mp4")`),
  );
  await readTwice(follower, 1500);
  await follower.goto("about:blank");
  const left = await readUntil(leader.page, ({ abandonedStarts }) => abandonedStarts > 0);
  assert.deepEqual([left.starts, left.abandonedStarts, left.pageViews], [2, 1, 1]);
  assert.ok(2 * Number(left.startMs) - Number(first.startMs) >= 1000);
});

fullTest("a blocked autoplay is no slow start", async (t) => {
  const stage = await openQualityStage(t);
  const chromium = await launchChromium({ args: ["--autoplay-policy=user-gesture-required"] });
  t.after(() => chromium.close());
  const { page } = await stage.visit(
    `${TAG}<video autoplay src="${CDN}/audio.mp4" onclick="this.play()"></video>`,
    chromium.browser,
  );
  await until(page, 'document.querySelector("video").readyState === 4');
  const [, blocked] = await readTwice(page, 1500);
  assert.equal(blocked.starts, 0);
  await page.click("video");
  const playing = await readUntil(page, ({ starts }) => starts > 0);
  assertBetween(playing.startMs, 0, playing.afterMs - blocked.beforeMs);
});

fullTest("the time for which data-rivulet withholds a source is part of the start", async (t) => {
  const stage = await openQualityStage(t);
  const release = hold(stage, "whole.mp4");
  const { page } = await stage.visit(
    `${LISTING}<video muted autoplay data-rivulet="${CDN}/whole.mp4"></video>`,
  );
  await readTwice(page, 1500);
  release();
  const playing = await readUntil(page, ({ playedMs }) => playedMs > 0);
  assert.deepEqual([playing.starts, playing.abandonedStarts], [1, 0]);
  assertBetween(playing.startMs, 1499, playing.afterMs);
});

fullTest("native HLS in a shadow root is measured, with the decoders' bit rate", async (t) => {
  const stage = await openQualityStage(t);
  const { page } = await stage.visit(`${TAG}<div></div><script>
    document.querySelector("div").attachShadow({ mode: "closed" }).innerHTML =
      '<video muted autoplay src="${CDN}/long-video.m3u8"></video>';
  </script>`);
  const { starts, bitrate } = await readUntil(page, ({ bitrateKnownMs }) => bitrateKnownMs > 3000);
  const actual = video.bytes.byteLength; // 8 bits, and 8 seconds
  t.diagnostic(`${bitrate} bit/s for a video of ${actual}`);
  assert.equal(starts, 1);
  assertBetween(bitrate, actual / 2, actual * 2);
});

for (const [engine, then] of [
  ["without", "true"],
  ["with", "Rivulet.current.ready"],
])
  fullTest(`a start from before consent is not counted, ${engine} an engine`, async (t) => {
    const stage = await openQualityStage(t);
    const { page } = await stage.visit(`${TAG.replace("></", ' data-consent="required"></')}
    <video id="early" muted autoplay loop src="${CDN}/whole.mp4"></video>`);
    await until(page, "early.played.length > 0 && early.currentTime > 0.5");
    await page.evaluate(`Rivulet.allow(); ${then}`);
    assert.equal((await readUntil(page, ({ playedMs }) => playedMs > 0)).starts, 0);
  });

fullTest("of two instances, only the one that was given an element counts it", async (t) => {
  const stage = await openQualityStage(t);
  const { page } = await stage.visit(`${TAG}<video id="given" muted></video>
    <script type="module">
      import { Rivulet } from "/index.js";
      await window.Rivulet.current.ready;
      window.other = new Rivulet({ signal: "wss://signal.example" });
      other.measure(given, { bitrate: () => 123 });
      given.src = "${CDN}/whole.mp4";
      given.play();
    </script>`);
  await until(page, "given.currentTime > 0.5");
  const { starts, playedMs } = await read(page);
  assert.deepEqual([starts, playedMs], [0, 0]);
  assert.deepEqual(
    await page.evaluate("[other.stats.quality.starts, other.stats.quality.bitrate]"),
    [1, 123],
  );
});
