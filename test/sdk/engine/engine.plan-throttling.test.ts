import assert from "node:assert/strict";
import { test } from "node:test";
import { simContent } from "#test/simulator/sim-content.ts";
import { CHUNK, of, Stage } from "../../support/engine/stage.ts";

/** A plan is made during the tracker's discovery timeout. A moment later the tracker is down. */
function trackerGoesDown(pieces: number) {
  const page = simContent(8, [pieces * CHUNK]);
  const stage = new Stage();
  stage.input({ type: "tracker", tracker: { state: "connecting", timeoutMs: 10_000 } });
  stage.add(page);
  const deadline = { firstByteMs: 60_000, minBytesPerSecond: 1000 };
  stage.want({ content: page.content, end: pieces * CHUNK }, deadline);
  stage.wait(1);
  return { page, stage, effects: stage.input({ type: "tracker", tracker: { state: "down" } }) };
}

test("with few due pieces the origin is replanned at any input; with many, that is throttled by up to 100 ms", () => {
  assert.equal(of(trackerGoesDown(100).effects, "fetch-origin").length, 1);
  const { stage, effects } = trackerGoesDown(200);
  assert.deepEqual(of(effects, "fetch-origin"), []);
  // 0.3 ms for each of the hundred pieces above a hundred.
  assert.deepEqual(of(stage.wait(28), "fetch-origin"), []);
  assert.equal(of(stage.wait(2), "fetch-origin").length, 1);
  const most = trackerGoesDown(1500).stage;
  assert.deepEqual(of(most.wait(98), "fetch-origin"), []);
  assert.equal(of(most.wait(2), "fetch-origin").length, 1);
});

test("however many pieces are due, the next fetch begins as soon as one has ended", () => {
  const { page, stage } = trackerGoesDown(1500);
  const [first] = of(stage.wait(100), "fetch-origin");
  assert.ok(first);
  stage.wait(1);
  stage.originBrings(first.fetch, [0], page);
  assert.deepEqual(of(stage.input({ type: "tracker", tracker: { state: "down" } }), "fetch-origin"), []);
  const next = of(stage.input({ type: "origin-done", fetch: first.fetch }), "fetch-origin");
  assert.equal(next.length, 1);
});
