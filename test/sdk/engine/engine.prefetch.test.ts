import assert from "node:assert/strict";
import { test } from "node:test";
import { ALL, CHUNK, CONTENT, of, peerNo, Stage, sent } from "../../support/engine/stage.ts";

const A = peerNo(1);
const { content } = CONTENT;

function prefetching(have: readonly number[]): Stage {
  const stage = new Stage({ snubAfterMs: 600_000 });
  stage.add();
  stage.meet(A, { have });
  stage.input({ type: "prefetch", content, runs: [{ first: 10, count: 4 }] });
  stage.wait(100);
  return stage;
}

const requested = ({ effects }: Stage) => sent(effects, "request").map(({ piece }) => piece);

test("prefetched pieces come from peers in order, never from the origin, and are not part of our interest", () => {
  const stage = prefetching([10, 11]);
  stage.wait(60_000);
  assert.deepEqual(requested(stage), [10, 11]);
  assert.deepEqual(of(stage.effects, "fetch-origin"), []);
  assert.deepEqual(
    sent(stage.effects, "interested").flatMap(({ runs }) => runs),
    [],
  );
});

test("what the player waits for is requested before what it will want", () => {
  const stage = prefetching(ALL);
  stage.want({ start: 0, end: CHUNK, playing: true });
  stage.answers(A, sent(stage.effects, "request")[0] ?? assert.fail());
  stage.wait(25);
  assert.equal(requested(stage)[2], 0);
});

test("requests are cancelled when their pieces are no longer prefetched, unless the player wants them by now", () => {
  const stage = prefetching(ALL);
  stage.want({ start: 10 * CHUNK, end: 11 * CHUNK, playing: true });
  const cancelled = sent(stage.input({ type: "prefetch", content, runs: [] }), "cancel");
  assert.deepEqual(
    cancelled.map(({ request }) => request),
    [sent(stage.effects, "request")[1]?.request],
  );
});
