import assert from "node:assert/strict";
import { test } from "node:test";
import { MIB } from "#sdk/base/bytes.ts";
import { formatManifest } from "#sdk/content/manifest.ts";
import { resourceOf } from "../../support/client/sample.ts";
import { waitFor } from "../../support/wait-for.ts";
import { mediaOf } from "./support/first-visit.ts";
import { openNativeStage } from "./support/native-hls.ts";
import { text } from "./support/worker-page.ts";

const PIECE_BYTES = 1 * MIB;

test("a <video> gets the first of a file's large pieces from the origin, and plays on from a peer", async (t) => {
  const stage = await openNativeStage();
  t.after(() => stage.close());
  const { site } = stage;
  const bytes = new Uint8Array(mediaOf(t, "front.mp4"));
  const resources = [await resourceOf("video.mp4", bytes, "video/mp4", PIECE_BYTES)];
  site.files
    .set("/video.mp4", bytes)
    .set("/rivulet.json", text(formatManifest({ base: undefined, resources })));
  const page = stage.page({ manifest: "/rivulet.json", attributes: 'data-engine-start="eager"' });
  const first = await (await stage.open(page)).ready();
  await first.page.evaluate("Rivulet.current.fetch('/video.mp4').then((response) => response.text())");
  const second = await (await stage.open(page)).ready();
  await waitFor(async () => (await second.stats()).peers.length > 0);
  site.faults.set("/video.mp4", {
    times: 1,
    stallAfterBytes: PIECE_BYTES,
    afterwards: { stallAfterBytes: 0 },
  });
  site.log.reset();
  await second.play("/video.mp4");
  await second.reaches(7.5);
  assert.equal(site.log.requests("/video.mp4")[0]?.range, "bytes=0-");
  assert.ok((await second.stats()).peerBytes > 0);
});
