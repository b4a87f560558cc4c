import assert from "node:assert/strict";
import { test } from "node:test";
import { ENGINE_DEFAULTS } from "#sdk/engine/options.ts";
import { RequestPipeline } from "#sdk/engine/peers/request-pipeline.ts";
import { CHUNK, CONTENT } from "../../../support/engine/stage.ts";

const OPTIONS = { ...ENGINE_DEFAULTS, minChunkBytes: CHUNK, minPipeline: 64, snubAfterMs: 3000 };
const { content } = CONTENT;

function pipelineWith(count: number, at = 0): RequestPipeline {
  const pipeline = new RequestPipeline(OPTIONS);
  for (let n = 1; n <= count; n++) pipeline.add(n, { content, piece: n, offset: 0, length: CHUNK, at });
  return pipeline;
}

test("a peer that sends none of the requested chunks is snubbed, and retried later", () => {
  const pipeline = pipelineWith(2, 1000);
  assert.equal(pipeline.wakeAt, 4000);
  pipeline.snub(4000);
  assert.ok(pipeline.snubbed && pipeline.freeSlots(0) === 0);
  assert.equal(pipeline.revive(33_999), false);
  assert.equal(pipeline.revive(34_000), true);
  assert.equal(pipeline.snubbed, false);
});

test("a chunk ends a snub immediately", () => {
  const pipeline = pipelineWith(1);
  pipeline.withdraw();
  pipeline.snub(3000);
  assert.equal(pipeline.delivered(1, CHUNK, 3500)?.piece, 1);
  assert.equal(pipeline.snubbed, false);
});

test("a slow but steady peer gets more time before it is snubbed, up to a limit", () => {
  const pipeline = pipelineWith(9);
  for (let n = 1; n <= 6; n++) pipeline.delivered(n, CHUNK, 2500 * n);
  assert.ok(pipeline.wakeAt > 15_000 + 6000 && pipeline.wakeAt <= 15_000 + 12_000, `${pipeline.wakeAt}`);
});

test("a peer without pending requests is never snubbed", () => {
  const pipeline = pipelineWith(1);
  pipeline.delivered(1, CHUNK, 100);
  assert.equal(pipeline.wakeAt, Number.POSITIVE_INFINITY);
});

test("a response to a cancelled request is recognised once, and an unrequested one never", () => {
  const pipeline = pipelineWith(3);
  assert.deepEqual(
    pipeline.withdraw((request) => request.piece === 2),
    [2],
  );
  assert.equal(pipeline.size, 2);
  assert.equal(pipeline.delivered(2, CHUNK, 0)?.piece, 2);
  assert.equal(pipeline.refused(2, 0), undefined);
  assert.equal(pipeline.delivered(99, CHUNK, 0), undefined);
});

test("only a limited number of cancelled requests is remembered", () => {
  const pipeline = pipelineWith(2000);
  pipeline.withdraw();
  assert.equal(pipeline.refused(1, 0), undefined);
  assert.equal(pipeline.refused(2000, 0)?.piece, 2000);
});

test("a busy peer gets fewer requests, and more again as it delivers", () => {
  const pipeline = pipelineWith(8);
  for (let n = 4; n <= 8; n++) pipeline.refused(n, 10);
  pipeline.busy();
  assert.ok(pipeline.freeSlots(10) <= 0);
  for (let n = 9; n < 209; n++) {
    pipeline.add(n, { content, piece: n, offset: 0, length: CHUNK, at: 10 });
    pipeline.delivered(n, CHUNK, 11);
  }
  assert.equal(pipeline.size + pipeline.freeSlots(1000), 64);
});

test("each connection of a striped peer may have three small chunks pending, until the stripes are gone", () => {
  const pipeline = new RequestPipeline(ENGINE_DEFAULTS);
  const inFlight = (): number => {
    for (let n = pipeline.size + 1; pipeline.freeSlots(0) > 0; n++)
      pipeline.add(n, { content, piece: n, offset: 0, length: pipeline.chunkBytes, at: 0 });
    return pipeline.withdraw().length;
  };
  const alone = inFlight();
  pipeline.setStripes(5);
  assert.equal(inFlight(), 18);
  pipeline.setStripes(0);
  assert.equal(inFlight(), alone);
});
