import assert from "node:assert/strict";
import { test } from "node:test";
import { PlayedTrack } from "#sdk/client/segments/playing.ts";
import { Geometry } from "#sdk/content/geometry.ts";
import type { Resource } from "#sdk/content/manifest.ts";
import type { IndexedSegment } from "#sdk/platform/store/segment-index.ts";
import { mainTracks, withTracks } from "#sdk/video/watched/stored-tracks.ts";

const CDN = "https://cdn.example/";
const run = (count: number, name: (at: number) => string, sizeBytes: number) =>
  Array.from({ length: count }, (_, at) => ({ key: CDN + name(at), file: { sizeBytes } }) as IndexedSegment);
const tracksOf = (...segments: IndexedSegment[][]) => mainTracks(withTracks(segments.flat()), "title");
const summary = (...segments: IndexedSegment[][]) =>
  tracksOf(...segments).map(({ name, segments }) => [name.replace(CDN, ""), segments.length]);

const HD = run(10, (at) => `1080/${at + 5}.ts`, 1000);

test("the largest track names the swarm, and has the audio and the first segments too", () => {
  const [start, audio] = [run(2, (at) => `360/${at}.ts`, 200), run(12, (at) => `audio/${at}.aac`, 30)];
  assert.deepEqual(summary(start, HD, audio), [["1080/*.ts", 24]]);
});

test("a second large rendition has a swarm of its own, and a third has none", () => {
  const [sd, low] = [run(9, (at) => `720/${at + 20}.ts`, 500), run(9, (at) => `480/${at + 40}.ts`, 400)];
  assert.deepEqual(summary(HD, sd, low), [
    ["1080/*.ts", 20],
    ["720/*.ts", 8],
  ]);
});

test("byte ranges meet under their file's name, and unnumbered segments under the title's", () => {
  assert.deepEqual(summary(run(3, (at) => `all.mp4?rivulet-bytes=${at}00-${at}99`, 100)), [["all.mp4", 3]]);
  assert.deepEqual(summary(run(3, (at) => `${"abc"[at]}.ts`, 100)), [["title", 3]]);
});

test("the announced position is the one that a viewer of the last segment announces", () => {
  const geometry = Geometry.growing();
  const viewer = new PlayedTrack(geometry);
  const positions = HD.map(({ key: path }) => {
    const file = {
      path,
      sizeBytes: 1000,
      pieceBytes: 65_536,
      hashes: new Uint8Array(32),
      root: new Uint8Array(32),
    };
    return viewer.requested({ resource: geometry.add(file as Resource), start: 0, end: 1000 }, 0);
  });
  assert.equal(positions.at(-1)?.segment, 14);
  assert.deepEqual(tracksOf(HD)[0]?.playing, positions.at(-1));
});
