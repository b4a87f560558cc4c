import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import { accountOf } from "#demo/server/origin-account.ts";
import { holdClipSegment, leaveClipToPeers, leaveOneRendition } from "../../demo/support/clip.ts";
import { DemoPage, type DemoStage, openDemo } from "../../demo/support/demo-stage.ts";

async function openVideoDemo(t: TestContext): Promise<DemoStage> {
  const demo = await openDemo({ channel: undefined });
  t.after(() => demo.close());
  return demo;
}

test("the demo's video page", async (t) => {
  const demo = await openVideoDemo(t);
  const release = holdClipSegment(demo.site, "segment-08.m4s");
  const viewer = await demo.open("/video.html");

  await t.test("keeps the first segment after an upswitch, so a slow download completes", async () => {
    await viewer.until(
      () => viewer.video(),
      ({ seconds }) => seconds >= 6,
    );
    release();
    assert.ok(await viewer.page.$eval("video", ({ buffered }) => buffered.start(0) < 1));
    await viewer.complete();
  });

  await t.test("plays the rendition that is chosen, where the strip is pressed", async () => {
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
    await viewer.pause();
    await viewer.pressStrip(0.7);
    await viewer.until(
      () => viewer.video(),
      ({ seconds }) => seconds >= 25 && seconds < 30,
    );
    await viewer.page.$eval("video", (video) => video.play());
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
  });
});

test("a visitor who follows the banner's steps", async (t) => {
  const demo = await openVideoDemo(t);
  const { site } = demo;
  leaveOneRendition(site);
  const first = await demo.open(site.url);
  await Promise.all([first.page.waitForNavigation(), first.page.click("nav a::-p-text(Video)")]);
  await first.complete();
  await first.pause();

  // What tabs share is tested in tabs.test.ts; this is how the page says it.
  await t.test("plays in a second tab without the origin", async () => {
    site.origin.log.reset();
    const another = await demo.open(first.page.url(), first);
    await another.complete();
    await another.plays();
    // The HTTP cache, the store or the first tab has each segment.
    assert.equal(accountOf(site.origin.log, site.folders.video).sentBytes, 0);
    await another.pause();
    await first.page.bringToFront();
    await first.page.$eval("video", (video) => video.play());
    await first.plays();
    assert.deepEqual([...first.errors, ...another.errors], []);
    await another.page.close();
  });

  await t.test("shares with the viewer that the panel opens in the same browser", async () => {
    await first.pause();
    const release = leaveClipToPeers(site, 6);
    await first.page.click("button::-p-text(Open another viewer)");
    const opened = await first.context.waitForTarget((target) => /viewer-.*\.html/.test(target.url()));
    const second = new DemoPage(await opened.asPage(), first.context, []);
    await second.connected();
    release();
    await second.complete();
    await second.until(() => second.peerBytes(), Boolean);
  });
});
