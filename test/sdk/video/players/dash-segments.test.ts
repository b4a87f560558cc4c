import assert from "node:assert/strict";
import { test } from "node:test";
import type { DashFragmentRequest, DashSegmentTemplate } from "#sdk/video/players/dash-api.ts";
import { dashSegments } from "#sdk/video/players/dash-segments.ts";

const BASE = "https://cdn.example/1/";

/** Of a period of 9 s, in ticks of 1 ms. */
function namesOf(
  path: string,
  SegmentTemplate: DashSegmentTemplate,
  index: number,
  startMs: number,
): string[] {
  const manifest = { Period: [{ AdaptationSet: [{ Representation: [{ SegmentTemplate }] }] }] };
  const period = { id: "0", index: 0, start: 0, duration: 9, mpd: { manifest } };
  const representation = { id: "1", index: 0, bandwidth: 500, adaptation: { index: 0, period } };
  const start = startMs / 1000;
  const request = { index, startTime: start, mediaStartTime: start, timescale: 1000, representation };
  return dashSegments(BASE + path, request as unknown as DashFragmentRequest).map(({ url }) =>
    url.replace(BASE, ""),
  );
}

test("the next segments are those of the timeline, up to its end", () => {
  const S = [{ t: 0, d: 2005, r: 1 }, { d: 1984 }, { t: 6000, d: 1000, r: -1 }];
  assert.deepEqual(
    namesOf("1-2005.m4s", { media: "$RepresentationID$-$Time$.m4s", SegmentTimeline: { S } }, 1, 2005),
    ["1-2005.m4s", "1-4010.m4s", "1-6000.m4s", "1-7000.m4s", "1-8000.m4s"],
  );
});

test("numbers end with the period or at endNumber, and keep the request's query", () => {
  const template = { media: "../1/$Bandwidth$/$Number%03d$.m4s?a=1", duration: 2000, startNumber: 8 };
  const expected = ["010", "011", "012"].map((number) => `500/${number}.m4s?token=010`);
  assert.deepEqual(namesOf("500/010.m4s?token=010", template, 2, 4000), expected);
  assert.deepEqual(
    namesOf("500/010.m4s?token=010", { ...template, endNumber: 11 }, 2, 4000),
    expected.slice(0, 2),
  );
  assert.deepEqual(namesOf("rewritten.m4s", template, 2, 4000), []);
});

/** Of a representation with this index or `SegmentList`. */
function listedOf(path: string, index: number, own: object, SegmentList?: object) {
  const manifest = { Period: [{ AdaptationSet: [{ Representation: [{ SegmentList }] }] }] };
  const adaptation = { index: 0, period: { id: "0", index: 0, mpd: { manifest } } };
  const request = { index, representation: { index: 0, adaptation, ...own } };
  return dashSegments(BASE + path, request as unknown as DashFragmentRequest);
}

test("the next segments of a SegmentBase are the byte ranges of its index", () => {
  const segments = ["800-999", "1000-1499", "1500-1599"].map((mediaRange) => ({ mediaRange, media: null }));
  assert.deepEqual(listedOf("film.mp4?token=1", 1, { segments }), [
    { url: `${BASE}film.mp4?token=1`, range: { offset: 1000, sizeBytes: 500 } },
    { url: `${BASE}film.mp4?token=1`, range: { offset: 1500, sizeBytes: 100 } },
  ]);
});

test("those of a SegmentList are its entries, which dash.js counts from the start number", () => {
  const SegmentURL = ["a.m4s", "b.m4s", "c.m4s"].map((media) => ({ media }));
  const expected = [{ url: `${BASE}b.m4s` }, { url: `${BASE}c.m4s` }];
  assert.deepEqual(listedOf("b.m4s", 1, { startNumber: Number.NaN }, { SegmentURL }), expected);
  assert.deepEqual(listedOf("b.m4s", 5, { startNumber: 5 }, { SegmentURL }), expected);
});
