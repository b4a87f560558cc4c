import assert from "node:assert/strict";
import { test } from "node:test";
import { fileURLToPath } from "node:url";
import type { Viewer } from "../../support/pages/stage.ts";
import { waitForStats } from "../../support/pages/visit.ts";
import { waitFor } from "../../support/wait-for.ts";
import { complaints, exampleOf, hlsPlayer, openCdnStage, watch, withoutEnding } from "./support/cdn-stage.ts";
import { endingBytes, longFiles } from "./support/long-video.ts";
import { untilReceived } from "./support/peer-bytes.ts";

/** Stands in for Safari's API, which no browser here has. Like that, it ends streaming once enough is buffered. */
const MANAGED = `<script>
  window.ManagedMediaSource = class extends MediaSource {
    addSourceBuffer(type) {
      const buffer = super.addSourceBuffer(type);
      buffer.addEventListener("updateend", () => {
        const { buffered } = document.querySelector("video");
        if (window.paused || buffered.length === 0 || buffered.end(0) < 10) return;
        window.paused = this;
        this.dispatchEvent(new Event("endstreaming"));
      });
      return buffer;
    }
  };
  delete window.MediaSource; // as on an iPhone
</script>`;

test("while a ManagedMediaSource pauses hls.js, nothing is prefetched; then the rest comes from a peer", async (t) => {
  const folder = new URL("../../../node_modules/hls.js/", import.meta.url);
  const stage = await openCdnStage(t, { mounts: { "/hls.js/": fileURLToPath(folder) } });
  const page = exampleOf("Players built on hls.js", "html") + hlsPlayer("master.m3u8");
  const visit = async () => {
    const viewer = await stage.visit(MANAGED + page);
    await waitFor(() => viewer.page.evaluate("Boolean(window.paused)"), { seconds: 60 });
    return viewer;
  };
  const resume = async (viewer: Viewer) => {
    await viewer.page.evaluate('paused.dispatchEvent(new Event("startstreaming"))');
    await watch(viewer);
  };
  const other = await visit();
  const phone = await visit();
  // With the segments that were in flight at the pause.
  const requestedBytes = Object.entries(longFiles())
    .filter(([name]) => stage.origin.log.requests(`/assets/${name}`).length > 0)
    .reduce((sum, [, bytes]) => sum + bytes.byteLength, 0);

  await resume(other);
  const { peers } = await waitForStats(phone, (now) => now.peers.length === 1);
  const downloadedBytes = peers[0]?.downloadedBytes ?? 0;
  t.diagnostic(`${downloadedBytes} bytes from the peer, which had ${requestedBytes} before the pause`);
  assert.ok(downloadedBytes <= requestedBytes);

  await withoutEnding(stage.origin, () => resume(phone));
  await untilReceived(phone, endingBytes());
  assert.deepEqual(complaints(phone, other), []);
});
