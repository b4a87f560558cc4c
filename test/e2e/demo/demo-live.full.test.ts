import assert from "node:assert/strict";
import { test } from "node:test";
import { openDemo } from "../../demo/support/demo-stage.ts";
import { assertOneTitle } from "../../demo/support/status-page.ts";

test("the demo's live page", async (t) => {
  const demo = await openDemo();
  t.after(() => demo.close());
  const { faults } = demo.site.origin;
  const url = `${demo.site.url}/live.html`;
  faults.set("/live/index.m3u8", { status: 404 });
  const viewer = await demo.open(url);

  await t.test("waits for a channel that is not on air, says so, and plays it once it is", async () => {
    await viewer.until(
      () => viewer.text("#status"),
      (text) => text.startsWith("Waiting for the stream"),
    );
    faults.clear();
    await viewer.plays();
    assert.equal(await viewer.text("#status"), "");
  });
  const errorsOffAir = viewer.errors.length;

  await t.test("has segments from another viewer, and both are one title on the status page", async () => {
    // Paused players go on loading, and do not stop their uploads when the CPU is short.
    await viewer.pause();
    const other = await demo.open(url, undefined, "2");
    await other.plays();
    await other.pause();
    // Either may be the one that fetches a new segment.
    await other.until(async () => (await viewer.peerBytes()) + (await other.peerBytes()), Boolean);
    await assertOneTitle(demo, "live");
    assert.deepEqual(other.errors, []);
    await other.context.close();
  });

  await t.test("plays on through the recording's end, and says why it has no clock", async () => {
    await viewer.page.click("#edge");
    await viewer.complete();
    const clock = /^\d\d:\d\d:\d\d\.\d$/;
    assert.match(await viewer.text("#now"), clock);
    assert.match(await viewer.text("#frame-time"), clock);
    assert.match(await viewer.text(".no-clock"), /No ffmpeg was found.*loops a recording/s);
  });

  await t.test("goes back in time, and to the live edge when it is asked to", async () => {
    const button = (): Promise<string> => viewer.text("#edge");
    // hls.js moves to the live edge by itself when the place has left the playlist.
    const goBack = () => viewer.pressStrip(0.05).then(button);
    await viewer.until(goBack, (text) => text === "Go live");
    await viewer.plays();
    await viewer.pause();
    await viewer.page.click("#edge");
    await viewer.until(button, (text) => text === "Live");
    await viewer.plays();
    assert.equal((await viewer.video()).isPaused, false);
  });

  assert.deepEqual(viewer.errors.slice(errorsOffAir), []);
});
