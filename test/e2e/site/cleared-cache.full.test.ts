import assert from "node:assert/strict";
import { test } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import { blankPage, openStage } from "#test/support/pages/stage.ts";
import { waitForStats } from "#test/support/pages/visit.ts";
import { waitFor } from "#test/support/wait-for.ts";
import { clearHttpCache } from "../players/support/browser-storage.ts";
import { mediaOf } from "./support/first-visit.ts";

test("a visitor who played an MP4 of the page's origin, and whose HTTP cache was cleared, requests none of it for a peer", async (t) => {
  const mp4 = mediaOf(t, "front.mp4");
  const stage = await openStage({ sizes: {}, files: { "a.mp4": mp4 }, cacheControl: "max-age=600" });
  t.after(() => stage.close());
  const html = `${blankPage(stage.signalUrl, "", { hasDefaults: true })}<video src="/assets/a.mp4" muted></video>`;
  stage.origin.files.set("/video.html", Buffer.from(html));
  const holder = await stage.open("/video.html");
  await holder.page.evaluate("Object.assign(document.querySelector('video'), { playbackRate: 16 }).play()");
  await waitFor(() => holder.page.evaluate("document.querySelector('video').ended"));
  await clearHttpCache(holder);
  stage.origin.log.reset();

  await stage.open("/bench.html");
  await waitForStats(holder, ({ peers, originBytes }) => peers.length === 1 && originBytes >= mp4.byteLength);
  await sleep(3000);
  assert.deepEqual(stage.origin.log.requests("/assets/a.mp4"), []);
});
