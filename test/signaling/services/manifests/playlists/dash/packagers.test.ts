import assert from "node:assert/strict";
import { readdir, readFile } from "node:fs/promises";
import { join } from "node:path";
import { test } from "node:test";
import { casesOf } from "../../../../../support/full.ts";
import { ON_DEMAND, packageVideo } from "../../../../../support/packagers.ts";
import { readerStage } from "../../../../../support/signaling/reader-stage.ts";

/** How a media segment begins: with one of these MP4 boxes, or a WebM cluster. */
const SEGMENT_START = /^....(styp|sidx|moof)|^.C\xb6u/s;

for (const name of casesOf(Object.keys(ON_DEMAND) as (keyof typeof ON_DEMAND)[]))
  test(`all media of ${name} is found, segment by segment`, async (t) => {
    const root = await packageVideo(t, name);
    const media = (await readdir(root)).filter((file) => !/^source|\.(mpd|m3u8)$/.test(file)).sort();
    const { read, namesOf } = await readerStage(t, { origin: { root } });
    const readings = await read("/a.mpd");
    assert.deepEqual(
      readings.map(({ track }) => track.kind),
      ["video", "audio"],
    );
    const files = readings.flatMap(({ inits, segments }) =>
      [...inits, ...segments].map(({ url }) => url.pathname.slice(1)),
    );
    assert.deepEqual([...new Set(files)].sort(), media);
    for (const { segments, inits } of readings) {
      assert.ok(segments.length >= 4 && inits.length > 0);
      const all = [...segments];
      const totalMs = all.reduce((sum, { durationMs = 0 }) => sum + durationMs, 0);
      assert.ok(all.every(({ range }) => range) || Math.abs(totalMs - 8000) <= 2000, `lasts ${totalMs} ms`);
      for (const [index, { url, range }] of all.entries()) {
        const file = await readFile(join(root, url.pathname));
        const offset = range?.offset ?? 0;
        assert.match(file.toString("latin1", offset, offset + 8), SEGMENT_START);
        const end = offset + (range?.sizeBytes ?? file.length);
        if (index === all.length - 1)
          assert.doesNotMatch(file.toString("latin1", end, end + 8), SEGMENT_START);
        if (range) assert.equal(offset + range.sizeBytes, all[index + 1]?.range?.offset ?? file.length);
      }
    }
    if (name.endsWith("with HLS"))
      assert.deepEqual((await read("/a.m3u8")).map(namesOf).sort(), readings.map(namesOf).sort());
  });
