import assert from "node:assert/strict";
import { test } from "node:test";
import { belongsTo, mainTracks, withSegment } from "#sdk/video/watched/stored-tracks.ts";

const CDN = "https://cdn.example/";
const track = (name: string, bytes: number) => {
  const key = CDN + name.replace("*", "5");
  return { name: CDN + name, first: key, last: key, bytes };
};
const announced = (...tracks: ReturnType<typeof track>[]) =>
  mainTracks("title", tracks).map(({ name, isAnnounced }) => [name.replace(CDN, ""), isAnnounced]);

test("the largest track is announced, and the audio is not", () => {
  assert.deepEqual(announced(track("audio/*.aac", 1600), track("1080/*.ts", 10_000)), [
    ["1080/*.ts", true],
    ["audio/*.aac", false],
  ]);
});

test("a second large rendition is announced too, and a third is not", () => {
  assert.deepEqual(announced(track("1080/*.ts", 100), track("720/*.ts", 50), track("480/*.ts", 40)), [
    ["1080/*.ts", true],
    ["720/*.ts", true],
    ["480/*.ts", false],
  ]);
});

test("an advert's swarm has no segment of the title", () => {
  const keys = ["ads/1.ts", "title/1.ts"].map((path) => CDN + path);
  for (const name of ["ads/*.ts", "ads/"])
    assert.deepEqual(
      keys.map((key) => belongsTo(CDN + name, key)),
      [true, false],
    );
});

test("a seek back changes neither a track's last position nor, for the same segments, its bytes", () => {
  const after = [10, 5, 10, 2].reduce((one, n) => withSegment(one, `${CDN}${n}.ts`, 1), track("*.ts", 1));
  assert.deepEqual([after.first, after.last, after.bytes], [`${CDN}2.ts`, `${CDN}10.ts`, 3]);
});
