import assert from "node:assert/strict";
import { test } from "node:test";
import { inspectBuffer } from "#sdk/page/advice/inspection.ts";

test("a live buffer of little more than a segment is short, and one of two segments is not", () => {
  assert.deepEqual(
    [1100, 2500, 4000, undefined].map(
      (targetMs) => inspectBuffer({ dueInMs: 1000, durationMs: 2000, live: true, targetMs })?.cause,
    ),
    ["short-buffer", "short-buffer", undefined, undefined],
  );
});

test("the advice for a live stream is to play further behind the edge", () => {
  const advice = inspectBuffer({ dueInMs: 0, durationMs: 2000, live: true, targetMs: 0 });
  assert.match(`${advice?.why} ${advice?.fix}`, /close to the live edge.* Play 4 segments behind/);
});
