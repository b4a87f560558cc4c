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
