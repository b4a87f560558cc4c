import assert from "node:assert/strict";
import { test } from "node:test";
import { PlayedTrack } from "#sdk/client/segments/playing.ts";
import { Geometry } from "#sdk/content/geometry.ts";
import type { Resource } from "#sdk/content/manifest.ts";
import type { IndexedSegment } from "#sdk/platform/store/segment-index.ts";
import { mainTracks, withTracks } from "#sdk/video/watched/stored-tracks.ts";

const CDN = "https://cdn.example/";
const run = (count: number, name: (at: number) => string, sizeBytes: number) =>
  Array.from(
    { length: count },
    (_, at) => ({ key: CDN + name(at), title: "title", file: { sizeBytes } }) as IndexedSegment,
  );
const tracksOf = (...segments: IndexedSegment[][]) => mainTracks(withTracks(segments.flat()));
const summary = (...segments: IndexedSegment[][]) =>
  tracksOf(...segments).map(({ name, segments, isAnnounced }) => [
    name.replace(CDN, ""),
    segments.length,
    isAnnounced,
  ]);

const HD = run(10, (at) => `1080/${at + 5}.ts`, 1000);

test("the largest track is announced, and the audio is not", () => {
  const audio = run(80, (at) => `audio/${at}.aac`, 20);
  assert.deepEqual(summary(HD, audio), [
    ["1080/*.ts", 9, true],
    ["audio/*.aac", 79, false],
    ["title", 2, false],
  ]);
});

test("a second large rendition is announced too, and a third is not", () => {
  const [sd, low] = [run(9, (at) => `720/${at + 20}.ts`, 500), run(9, (at) => `480/${at + 40}.ts`, 400)];
  assert.deepEqual(summary(HD, sd, low), [
    ["1080/*.ts", 9, true],
    ["720/*.ts", 8, true],
    ["480/*.ts", 8, false],
  ]);
});

test("an advert's swarm has no segment of the title", () => {
  const [advert] = tracksOf(
    run(9, (at) => `ads/${at}.ts`, 1000),
    run(2, (at) => `title/${at}.ts`, 1000),
  );
  assert.deepEqual(
    [advert?.name, advert?.segments.filter(({ key }) => key.includes("title"))],
    [`${CDN}ads/*.ts`, []],
  );
});

test("byte ranges meet under their file's name, and unnumbered segments under the title's", () => {
  assert.deepEqual(summary(run(3, (at) => `all.mp4?rivulet-bytes=${at}00-${at}99`, 100)), [
    ["all.mp4", 3, true],
  ]);
  assert.deepEqual(summary(run(3, (at) => `${"abc"[at]}.ts`, 100)), [["title", 3, true]]);
});

test("the announced position is the one that a viewer of the last segment announces, also after a seek back", () => {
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
  assert.deepEqual(tracksOf(HD.slice(5), HD.slice(0, 5))[0]?.playing, positions.at(-1));
});
