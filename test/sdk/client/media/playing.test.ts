import assert from "node:assert/strict";
import { test } from "node:test";
import { PlayedTrack } from "#sdk/client/media/playing.ts";
import { Geometry } from "#sdk/content/geometry.ts";
import { simSegment } from "#test/simulator/sim-content.ts";

/** What each request is announced as. Paths with `audio` are small. */
function played(paths: readonly string[], apartMs = 4000) {
  const resources = paths.map((path) => simSegment(path, /audio|low/.test(path) ? 60_000 : 900_000));
  const track = new PlayedTrack(new Geometry({ base: undefined, resources }));
  const partMs = /\d[._](part)?\d\./.test(paths[0] ?? "") ? 500 : undefined;
  return resources.map(({ sizeBytes }, resource) =>
    track.requested({ resource, start: 0, end: sizeBytes, partMs }, resource * apartMs),
  );
}

for (const [name, position] of [
  [(track: number, n: number) => `v${track}/${n}.m4s`, 31],
  [(track: number, n: number) => `seg-${n}-v${track}-a1.ts`, 31],
  [(track: number, n: number) => `chunk-stream${track}-000${n}.m4s`, 31],
  [(track: number, n: number) => `v${track}/seg${n >> 1}.${n % 2}.m4s`, 15_001],
  [(track: number, n: number) => `v${track}/seg${n >> 1}_part${n % 2}.m4s`, 15_001],
] as const)
  test(`viewers of ${name(1, 31)} agree on their track, wherever they began, and differ from another rendition`, () => {
    const last = (track: number, from: number) => played([0, 1, 2].map((n) => name(track, from + n))).at(-1);
    assert.equal(last(1, 29)?.segment, position);
    assert.equal(last(1, 29)?.track, last(1, 50)?.track);
    assert.notEqual(last(1, 29)?.track, last(2, 29)?.track);
  });

test("audio beside video is not announced, and a lower rendition is after three requests", () => {
  const both = played([1, 2, 3, 4].flatMap((n) => [`video/${n}.m4s`, `audio/${n}.m4s`]));
  assert.deepEqual(
    both.map((playing) => playing?.segment),
    [undefined, undefined, 2, undefined, 3, undefined, 4, undefined],
  );
  const lower = played(["high/1.ts", "high/2.ts", "low/3.ts", "low/4.ts", "low/5.ts"]);
  assert.deepEqual(
    lower.map((playing) => playing?.segment),
    [undefined, 2, undefined, undefined, 5],
  );
});

test("audio that runs ahead of a waiting video segment does not become the main track", () => {
  const ahead = played(
    ["video/1.m4s", "video/2.m4s", ...[1, 2, 3, 4, 5, 6].map((n) => `audio/${n}.m4s`)],
    500,
  );
  assert.deepEqual(ahead.slice(2), Array(6).fill(undefined));
});

test("byte ranges of one file are a track, and names without a number are none", () => {
  const track = new PlayedTrack(new Geometry({ base: undefined, resources: [simSegment("a.mp4", 900_000)] }));
  assert.equal(track.requested({ resource: 0, start: 5000, end: 9000 }, 0)?.segment, 5000);
  assert.deepEqual(played(["ab.ts", "cd.ts"]), [undefined, undefined]);
});
