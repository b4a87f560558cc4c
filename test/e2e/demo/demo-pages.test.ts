import assert from "node:assert/strict";
import { after, before, describe, it } from "node:test";
import { accountOf } from "#demo/server/origin-account.ts";
import { DemoPage, type DemoStage, holdClipSegment, openDemo } from "../../demo/support/demo-stage.ts";
import { fullTest } from "../../support/full.ts";

let demo: DemoStage;
before(async () => {
  demo = await openDemo();
});
after(() => demo.close());

describe("the demo's video page", () => {
  it("brings a second viewer the video from the first, paused as that is, and the strip says so", async (t) => {
    const first = await demo.open("/video.html");
    t.after(() => first.context.close());
    await first.complete();
    await first.page.$eval("video", (video) => video.pause());
    // Segments wait only briefly for a connection, so the machine's speed would decide how many come from the origin.
    const release = holdClipSegment(demo.site, "segment-01.m4s");
    t.after(() => demo.site.origin.faults.clear());
    const second = await demo.open("/video.html");
    t.after(() => second.context.close());
    await second.until(() => second.page.evaluate(() => window.rivuletDemoStats?.().peers.length), Boolean);
    release();
    await second.complete();
    const segments = await second.until(
      () => second.segments(),
      (labels) => labels.length === 9 && labels.every((label) => !label.endsWith("yet")),
    );
    const fromPeers = segments.filter((label) => /from peer/.test(label));
    t.diagnostic(`${fromPeers.length} of 9 segments from the peer`);
    assert.ok(fromPeers.length >= 6, segments.join("\n"));
    const { copies } = accountOf(demo.site.origin.log, demo.site.folders.video);
    assert.ok(copies <= 1.2, `${copies} copies`);
    assert.deepEqual([...first.errors, ...second.errors], []);
  });

  fullTest("keeps the first segment after an upswitch, so a slow download completes", async (t) => {
    const release = holdClipSegment(demo.site, "segment-08.m4s");
    t.after(() => demo.site.origin.faults.clear());
    const viewer = await demo.open("/video.html");
    t.after(() => viewer.context.close());
    await viewer.until(
      () => viewer.video(),
      ({ seconds }) => seconds >= 6,
    );
    release();
    assert.ok(await viewer.page.$eval("video", ({ buffered }) => buffered.start(0) < 1));
    await viewer.complete();
  });

  fullTest("plays the rendition that is chosen, where the strip is pressed", async () => {
    const viewer = await demo.open("/video.html");
    await viewer.complete();
    assert.equal(await viewer.text("#renditions label:nth-of-type(2)"), "240p");
    await viewer.page.click("#renditions label:nth-of-type(2)");
    await viewer.until(
      () => viewer.text("#playing"),
      (text) => text.startsWith("240p, "),
    );
    await viewer.until(
      () => viewer.video(),
      ({ height }) => height === 240,
    );
    await viewer.pressStrip(0.7);
    await viewer.until(
      () => viewer.video(),
      ({ seconds }) => seconds >= 25 && seconds < 30,
    );
    await viewer.plays();
    assert.match(await viewer.text("#playing"), /^240p/);
    // By keyboard: the arrow goes on to the next one.
    await viewer.page.focus("#renditions input:checked");
    await viewer.page.keyboard.press("ArrowRight");
    await viewer.until(
      () => viewer.text("#playing"),
      (text) => text.startsWith("360p, "),
    );
    assert.deepEqual(viewer.errors, []);
    await viewer.context.close();
  });

  fullTest("shares with the viewer that the banner's steps open in the same browser", async (t) => {
    const first = await demo.open("/");
    await first.page.goto(demo.site.url);
    await Promise.all([first.page.waitForNavigation(), first.page.click("nav a::-p-text(Video)")]);
    await first.complete();
    await first.page.click("button::-p-text(Open another viewer)");
    const opened = await first.context.waitForTarget((target) => /viewer-.*\.html/.test(target.url()));
    const second = new DemoPage(await opened.asPage(), first.context, []);
    await second.complete();
    const bytes = await second.until(
      () => second.peerBytes(),
      (bytes) => bytes > 0,
    );
    t.diagnostic(`${bytes} bytes from the peer: ${(await second.segments()).join("; ")}`);
    await first.context.close();
  });

  // What tabs share is tested in tabs.test.ts; this is how the page says it.
  fullTest("plays in a second tab of the same visitor without the origin", async () => {
    const tab = await demo.open("/video.html");
    await tab.complete();
    const { log } = demo.site.origin;
    log.reset();
    const another = await demo.open("/video.html", tab);
    await another.complete();
    await another.plays();
    // The HTTP cache, the store or the first tab has each segment.
    assert.equal(accountOf(log, demo.site.folders.video).sentBytes, 0);
    await tab.page.bringToFront();
    await tab.plays();
    assert.deepEqual([...tab.errors, ...another.errors], []);
    await tab.context.close();
  });
});

describe("the demo's live page", () => {
  fullTest("plays on through the recording's end, and has segments from another viewer", async () => {
    const first = await demo.open("/live.html");
    await first.plays();
    const second = await demo.open("/live.html");
    await Promise.all([first.complete(), second.complete()]);
    const peerBytes = (await first.peerBytes()) + (await second.peerBytes());
    assert.ok(peerBytes > 0, "neither has anything from the other");
    const clock = /^\d\d:\d\d:\d\d\.\d$/;
    assert.match(await second.text("#now"), clock);
    assert.match(await second.text("#frame-time"), clock);
    assert.match(await second.text(".no-clock"), /No ffmpeg was found.*loops a recording/s);
    assert.deepEqual([...first.errors, ...second.errors], []);
    await first.context.close();
    await second.context.close();
  });

  fullTest("goes back in time, and to the live edge when it is asked to", async () => {
    const viewer = await demo.open("/live.html");
    const button = (): Promise<string> => viewer.text("#edge");
    // hls.js moves to the live edge by itself: when it starts, and when the place has left the playlist.
    await viewer.plays();
    await viewer.until(button, (text) => text === "Live");
    const goBack = () => viewer.pressStrip(0.05).then(button);
    await viewer.until(goBack, (text) => text === "Go live");
    await viewer.plays();
    await viewer.page.$eval("video", (video) => video.pause());
    await viewer.page.click("#edge");
    await viewer.until(button, (text) => text === "Live");
    await viewer.plays();
    assert.equal((await viewer.video()).isPaused, false);
    assert.deepEqual(viewer.errors, []);
    await viewer.context.close();
  });

  fullTest("waits for a channel that is not on air, says so, and plays it once it is", async () => {
    demo.site.origin.faults.set("/live/index.m3u8", { status: 404 });
    const viewer = await demo.open("/live.html");
    await viewer.until(
      () => viewer.text("#status"),
      (text) => text.startsWith("Waiting for the stream"),
    );
    demo.site.origin.faults.delete("/live/index.m3u8");
    await viewer.plays();
    assert.equal(await viewer.text("#status"), "");
    await viewer.context.close();
  });
});
