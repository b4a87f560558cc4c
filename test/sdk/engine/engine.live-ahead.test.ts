import assert from "node:assert/strict";
import { test } from "node:test";
import { second } from "#sdk/base/time.ts";
import type { SegmentFacts } from "#sdk/engine/transfer/segment-facts.ts";
import { liveContent } from "#test/simulator/sim-content.ts";
import { segmentFacts } from "#test/support/engine/segment-facts.ts";
import { CHUNK, of, peerNo, Stage, sent } from "#test/support/engine/stage.ts";

const A = peerNo(1);

/** A viewer who has played one segment, and learns of the next, which has pieces 1 to 10. */
function published({
  facts = {} as Partial<SegmentFacts>,
  uploads = true,
  hasShared = true,
  playsAlong = true,
  isKnown = true,
} = {}) {
  const live = liveContent(1);
  const { content } = live;
  const stage = new Stage();
  stage.input({ type: "upload-allowed", allowed: uploads });
  live.publish(1);
  stage.add(live);
  stage.meet(A, { content: live, have: [0] });
  const segment = segmentFacts({ live: true, durationMs: 4 * second, ...facts });
  stage.want({ content, end: CHUNK, playing: true, segment });
  const [request] = sent(stage.effects, "request");
  assert.ok(request);
  if (hasShared) stage.answers(A, request);
  else stage.input({ type: "found", content, piece: 0 });
  stage.verifies(0, live);
  stage.wait(playsAlong ? 2 * second : 13 * second);
  const resource = stage.publish(live, 10);
  const runs = [live.geometry.piecesOf(resource)];
  stage.input({ type: "prefetch", content, runs, ahead: isKnown ? resource : undefined });
  return {
    stage,
    live,
    play: () => stage.want({ content, resource, end: 10 * CHUNK, playing: true, segment }),
    fetchesAfter(ms: number) {
      stage.wait(ms);
      return of(stage.effects, "fetch-origin");
    },
  };
}

test("a live segment is fetched whole within a quarter of its duration after its publication, and promised to peers", () => {
  const { stage, play, fetchesAfter } = published();
  assert.deepEqual(
    fetchesAfter(second).map(({ whole, isAhead }) => [whole, isAhead]),
    [[true, true]],
  );
  assert.deepEqual(sent(stage.effects, "fetching")[0]?.runs, [{ first: 1, count: 10 }]);
  play();
  assert.equal(fetchesAfter(second).length, 1, "the player gets that response");
});

for (const [why, given] of Object.entries({
  "the page does not know its request": { isKnown: false },
  "no peer has saved the origin anything": { hasShared: false },
  "no peer plays along": { playsAlong: false },
  "the viewer does not upload": { uploads: false },
  "the origin is full": { facts: { isOriginFull: true } },
  "the player has just started": { facts: { count: 1 } },
  "it is an LL-HLS part": { facts: { partMs: 500 } },
}))
  test(`it waits for the player if ${why}`, () => {
    assert.deepEqual(published(given).fetchesAfter(8 * second), []);
  });

test("what a peer has promised is left to it until the player needs it", () => {
  const { stage, play, fetchesAfter } = published();
  for (const piece of [1, 3, 5, 7, 9]) stage.receives(A, { type: "expecting", handle: 1, request: 0, piece });
  assert.deepEqual(fetchesAfter(4 * second), []);
  play();
  assert.equal(fetchesAfter(0).length, 1);
});

test("it waits while the player waits for an earlier segment", () => {
  const { stage, live, fetchesAfter } = published();
  const resource = stage.publish(live, 1);
  stage.receives(A, { type: "have", handle: 1, request: 0, pieces: [11] });
  stage.want({ content: live.content, resource, end: CHUNK, playing: true });
  assert.deepEqual(fetchesAfter(2 * second), []);
});

test("the request is cancelled when the player stops loading", () => {
  const { stage, live, fetchesAfter } = published();
  const [{ fetch = 0 } = {}] = fetchesAfter(second);
  stage.input({ type: "prefetch", content: live.content, runs: [] });
  stage.wait(100);
  assert.deepEqual(of(stage.effects, "cancel-origin"), [{ type: "cancel-origin", fetch }]);
});
