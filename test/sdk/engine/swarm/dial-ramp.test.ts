import assert from "node:assert/strict";
import { test } from "node:test";
import { emptyBitfield } from "#sdk/content/bitfield.ts";
import type { Effect } from "#sdk/engine/io.ts";
import { CONTENT, of, peerNo, Stage } from "#test/support/engine/stage.ts";

const { content, geometry } = CONTENT;

function newcomer(origin = false): Stage {
  const stage = new Stage();
  stage.input({ type: "content-added", content, geometry, have: emptyBitfield(geometry), origin });
  stage.want();
  return stage;
}

/** The tracker lists `count` peers from this number on; the first `seeders` are complete. */
function answer(stage: Stage, from: number, count: number, seeders = 0): Effect[] {
  const candidates = Array.from({ length: count }, (_, n) => ({
    peer: peerNo(from + n),
    complete: n < seeders,
  }));
  return stage.input({ type: "candidates", content, candidates, intervalMs: 120_000 });
}

test("in a flash crowd a newcomer doubles its connections with each announce response, up to its target", () => {
  const stage = newcomer();
  const rounds = [0, 20, 40].map((from) => {
    const dials = of(answer(stage, 1 + from, 16), "dial");
    stage.wait(10);
    for (const { peer } of dials) stage.input({ type: "connected", peer });
    return [dials.length, of(stage.wait(100), "announce").length];
  });
  assert.deepEqual(rounds, [
    [2, 1],
    [2, 1],
    [4, 0],
  ]);
});

test("in a small swarm the others are dialled within half a second, without another announce", () => {
  const stage = newcomer();
  assert.equal(of(answer(stage, 1, 5), "dial").length, 2);
  const later = stage.wait(500);
  assert.deepEqual([of(later, "dial").length, of(later, "announce").length], [3, 0]);
});

test("if the tracker does not respond again, the peers that it listed before are dialled", () => {
  const stage = newcomer();
  answer(stage, 1, 16);
  assert.equal(of(stage.wait(1000), "dial").length, 4);
});

test("a newcomer that everybody refuses announces four more times", () => {
  const stage = newcomer();
  let announces = 0;
  for (let announced = true; announced && announces < 10; announces += Number(announced)) {
    const dials = of(answer(stage, 1 + 20 * announces, 16), "dial");
    for (const { peer } of dials) dials.push(...of(stage.input({ type: "disconnected", peer }), "dial"));
    announced = of(stage.wait(500), "announce").length > 0;
  }
  assert.equal(announces, 4);
});

test("with an origin, or with several seeders, all are dialled immediately", () => {
  assert.equal(of(answer(newcomer(true), 1, 16), "dial").length, 6);
  assert.equal(of(answer(newcomer(), 1, 16, 2), "dial").length, 6);
});
