import assert from "node:assert/strict";
import { test } from "node:test";
import { fetchAll, stats } from "../../support/pages/visit.ts";
import { SEGMENT_SECONDS, tsMaster, tsPlaylist, tsSegment } from "./support/hls-segments.ts";
import { enter, loadThrough, openHlsStage, openViewer } from "./support/hls-stage.ts";

const SEGMENTS = 6;
/** Bytes of a segment of each rendition, and the most that its playlist announces, bit/s. */
const RENDITIONS = Object.entries({
  low: { bytes: 170_000, bitsPerSecond: 800_000 },
  high: { bytes: 800_000, bitsPerSecond: 4_500_000 },
});
/** The true bandwidth. */
const BITS_PER_SECOND = 16_000_000;

const names = (rendition: string) => Array.from({ length: SEGMENTS }, (_, i) => `${rendition}-${i}.ts`);

test("hls.js does not mistake a video in the viewer's own store for high bandwidth", async (t) => {
  const media = Object.fromEntries(
    RENDITIONS.flatMap(([name, { bytes }]) => names(name).map((file, i) => [file, tsSegment(i, bytes)])),
  );
  const playlists = {
    ...Object.fromEntries(RENDITIONS.map(([name]) => [`${name}.m3u8`, tsPlaylist(names(name))])),
    "master.m3u8": tsMaster(
      Object.fromEntries(RENDITIONS.map(([name, { bitsPerSecond }]) => [`${name}.m3u8`, bitsPerSecond])),
    ),
  };
  const stage = await openHlsStage({ media, playlists });
  t.after(() => stage.close());
  const viewer = await openViewer(stage, { store: "indexeddb" });
  await fetchAll(viewer, Object.keys(media));
  await viewer.page.evaluate("Rivulet.current.destroy()");
  await viewer.page.reload();
  stage.origin.pace.bytesPerSecond = BITS_PER_SECOND / 8;
  await enter(stage, viewer, { store: "indexeddb" });

  const { bandwidthEstimate } = await loadThrough(viewer, "master.m3u8", {
    seconds: SEGMENTS * SEGMENT_SECONDS,
  });
  const { storeBytes, originBytes } = await stats(viewer);
  assert.equal(originBytes, 0);
  assert.ok(storeBytes > 0);
  assert.ok(bandwidthEstimate <= 2 * BITS_PER_SECOND, `${bandwidthEstimate} bit/s`);
});
