import assert from "node:assert/strict";
import { readFile } from "node:fs/promises";
import { test } from "node:test";
import { KIB } from "#sdk/base/bytes.ts";
import { formatManifest } from "#sdk/content/manifest.ts";
import { resourceOf } from "../../support/client/sample.ts";
import { waitFor } from "../../support/wait-for.ts";
import { openNativeStage } from "./support/native-hls.ts";
import { text } from "./support/worker-page.ts";

const PIECE_BYTES = 256 * KIB;

test("a <video> gets the first of a file's large pieces from the origin, and plays on from a peer", async (t) => {
  const stage = await openNativeStage();
  t.after(() => stage.close());
  const { site } = stage;
  const file = await readFile(new URL("../../support/media/video.mp4", import.meta.url));
  // Without its last box, to which the player would seek first.
  const bytes = new Uint8Array(file.subarray(0, file.lastIndexOf("mfra") - 4));
  const resources = [await resourceOf("video.mp4", bytes, "video/mp4", PIECE_BYTES)];
  site.files
    .set("/video.mp4", bytes)
    .set("/rivulet.json", text(formatManifest({ base: undefined, resources })));
  const page = stage.page({ manifest: "/rivulet.json", attributes: 'data-engine-start="eager"' });
  const first = await (await stage.open(page)).ready();
  await first.page.evaluate("Rivulet.current.fetch('/video.mp4').then((response) => response.text())");
  const second = await (await stage.open(page)).ready();
  await waitFor(async () => (await second.stats()).peers.length > 0);
  site.faults.set("/video.mp4", { times: 1, afterwards: { stallAfterBytes: 0 } });
  site.log.reset();
  await second.play("/video.mp4");
  await second.reaches(7.5);
  assert.equal(site.log.requests("/video.mp4")[0]?.range, `bytes=0-${PIECE_BYTES - 1}`);
  assert.ok((await second.stats()).peerBytes > 0);
});
