import assert from "node:assert/strict";
import { test } from "node:test";
import { leaveClipToPeers, leaveOneRendition } from "../../demo/support/clip.ts";
import { openDemo } from "../../demo/support/demo-stage.ts";
import { assertOneTitle } from "../../demo/support/status-page.ts";

test("a second viewer of the demo gets the video from the first, paused as that is, and the strip and the status page say so", async (t) => {
  const demo = await openDemo({ channel: undefined });
  t.after(() => demo.close());
  leaveOneRendition(demo.site);
  const url = `${demo.site.url}/video.html`;
  const first = await demo.open(url);
  await first.complete();
  await first.pause();
  const release = leaveClipToPeers(demo.site, 6);
  const second = await demo.open(url, undefined, "2");
  await second.connected();
  release();
  await second.complete();
  await second.pause();
  await second.until(
    () => second.segments(),
    (labels) => labels.length === 9 && labels.slice(6).every((label) => /from peer/.test(label)),
  );
  await assertOneTitle(demo, "video");
  assert.deepEqual([...first.errors, ...second.errors], []);
});
