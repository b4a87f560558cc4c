import assert from "node:assert/strict";
import { test } from "node:test";
import { SegmentPredictor } from "#sdk/client/media/segment-predictor.ts";
import { Geometry } from "#sdk/content/geometry.ts";
import { liveContent, simContent } from "#test/simulator/sim-content.ts";

const PIECE = 65_536;
const numbered = (count: number, name: (n: number) => string) =>
  Array.from({ length: count }, (_, n) => name(n));

/** The paths that are prefetched after these requests. The manifest is sorted as text, as the command writes it. */
function predicted(paths: readonly string[], requests: readonly string[], sizeBytes = PIECE): string[] {
  const sorted = [...paths].sort();
  const file = simContent(1, [sizeBytes]).geometry.resource(0);
  const geometry = new Geometry({ base: undefined, resources: sorted.map((path) => ({ ...file, path })) });
  const predictor = new SegmentPredictor(geometry);
  for (const path of requests)
    predictor.requested({ resource: sorted.indexOf(path), start: 0, end: sizeBytes });
  return predictor.runs.map(({ first }) => geometry.resource(geometry.resourceOf(first)).path);
}

const PLAIN = numbered(30, (n) => `s${n}.ts`);

test("a player is fetched ahead by one segment more for each in a row, up to three, and up to the end", () => {
  assert.deepEqual(predicted(PLAIN, ["s7.ts"]), []);
  assert.deepEqual(predicted(PLAIN, ["s7.ts", "s8.ts"]), ["s9.ts"]);
  assert.deepEqual(predicted(PLAIN, PLAIN.slice(0, 9)), ["s9.ts", "s10.ts", "s11.ts"]);
  assert.deepEqual(predicted(PLAIN, PLAIN.slice(20, 29)), ["s29.ts"]);
});

test("the number that counts may be anywhere in the path, padded, or a time", () => {
  for (const name of [
    (n: number) => `seg-${n}-v1-a1.ts`,
    (n: number) => `720p/chunk-${String(n).padStart(5, "0")}.m4s`,
    (n: number) => `video_1/t${n * 180_180 + n * n}.mp4`,
  ])
    assert.deepEqual(predicted(numbered(20, name), [name(8), name(9)]), [name(10)]);
});

const TRACKS = [0, 1, 2].flatMap((track) => numbered(20, (n) => `stream${track}/${n}.m4s`));
const inTurn = (tracks: readonly number[], numbers: readonly number[]) =>
  numbers.flatMap((n) => tracks.map((track) => `stream${track}/${n}.m4s`));

test("audio and video are both fetched ahead, the soonest first, and no other rendition", () => {
  assert.deepEqual(predicted(TRACKS, inTurn([0, 1], [1, 2, 3])), inTurn([0, 1], [4, 5]));
});

test("after a switch the old rendition is dropped, and after a seek back nothing is predicted at first", () => {
  assert.deepEqual(
    predicted(TRACKS, [...inTurn([0], [1, 2, 3]), ...inTurn([2], [4, 5, 6, 7])]),
    inTurn([2], [8, 9, 10]),
  );
  assert.deepEqual(predicted(PLAIN, ["s7.ts", "s8.ts", "s2.ts"]), []);
});

test("no more than 16 MiB are fetched ahead", () => {
  assert.deepEqual(predicted(PLAIN, PLAIN.slice(0, 5), 7_000_000), ["s5.ts", "s6.ts"]);
});

test("of one file in byte ranges, the next ranges are fetched, up to its end", () => {
  const predictor = new SegmentPredictor(simContent(1, [9 * PIECE]).geometry);
  for (const at of [0, 2, 4, 6])
    predictor.requested({ resource: 0, start: at * PIECE, end: (at + 2) * PIECE });
  assert.deepEqual(predictor.runs, [{ first: 8, count: 1 }]);
});

test("a live segment is fetched as soon as it is listed", () => {
  const live = liveContent(1);
  const predictor = new SegmentPredictor(live.geometry);
  for (let n = 0; n < 2; n++) predictor.requested({ resource: live.publish(2), start: 0, end: 2 * PIECE });
  assert.deepEqual(predictor.runs, []);
  live.publish(2);
  assert.deepEqual(predictor.runs, [{ first: 4, count: 2 }]);
});

/** As `predicted`, for a live stream that lists these paths in this order. */
function predictedLive(paths: readonly string[], requests: readonly string[], partMs?: number): string[] {
  const file = simContent(1, [PIECE]).geometry.resource(0);
  const resources = paths.map((path, firstPiece) => ({ ...file, path, firstPiece }));
  const geometry = new Geometry({ base: undefined, live: { stream: "s" }, resources });
  const predictor = new SegmentPredictor(geometry);
  for (const path of requests)
    predictor.requested({ resource: paths.indexOf(path), start: 0, end: PIECE, partMs });
  return predictor.runs.map(({ first }) => paths[first] ?? "");
}

/** Segments of four parts in three renditions, each segment listed after its last part. */
function lowLatency(part: (rendition: number, n: number) => string): string[] {
  return Array.from({ length: 40 }, (_, n) => n).flatMap((n) =>
    [0, 1, 2].flatMap((rendition) => [
      part(rendition, n),
      ...(n % 4 === 3 ? [`v${rendition}/${n >> 2}.m4s`] : []),
    ]),
  );
}
const dotted = (rendition: number, n: number) => `v${rendition}/${n >> 2}.${n % 4}.m4s`;

test("LL-HLS parts are fetched 3 s ahead, into the next segments, and of one rendition only", () => {
  for (const name of [
    dotted,
    (rendition: number, n: number) => `v${rendition}/filePart${270 + (n >> 2)}.${1 + (n % 4)}.mp4`,
    (rendition: number, n: number) => `part_${rendition}_${n >> 2}_${n % 4}_video.m4s`,
  ]) {
    const parts = numbered(40, (n) => name(1, n));
    assert.deepEqual(predictedLive(lowLatency(name), parts.slice(2, 11)), parts.slice(11, 17));
  }
});

test("parts with a running number are told from segments by their duration", () => {
  const name = (rendition: number, n: number) => `v${rendition}/part${n}.mp4`;
  const parts = numbered(40, (n) => name(1, n));
  const after = (partMs?: number) => predictedLive(lowLatency(name), parts.slice(0, 20), partMs);
  assert.deepEqual(after(), parts.slice(20, 23));
  assert.deepEqual(after(500), parts.slice(20, 26));
  assert.deepEqual(after(200), parts.slice(20, 35));
});

test("a viewer of whole segments prefetches no parts, and after a switch nothing of other renditions", () => {
  const requests = ["v0/1.m4s", "v0/2.m4s", "v1/3.m4s", "v1/4.m4s", "v1/5.m4s", "v1/6.m4s"];
  assert.deepEqual(predictedLive(lowLatency(dotted), requests), ["v1/7.m4s", "v1/8.m4s", "v1/9.m4s"]);
});

test("video parts stay predicted while the player waits for one and loads audio parts", () => {
  const [audio = [], video = []] = [0, 1].map((rendition) => numbered(40, (n) => dotted(rendition, n)));
  const found = predictedLive(lowLatency(dotted), [...video.slice(0, 9), ...audio.slice(9, 14)]);
  assert.deepEqual(
    found.filter((path) => video.includes(path)),
    video.slice(9, 15),
  );
});
