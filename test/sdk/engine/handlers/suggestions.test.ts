import assert from "node:assert/strict";
import { test } from "node:test";
import { ALL, CONTENT, peerNo, Stage, sent } from "#test/support/engine/stage.ts";

test("a seeder withdraws its suggestions once one of its peers has everything", () => {
  const stage = new Stage();
  stage.add(CONTENT, ALL);
  for (const n of [1, 2, 3]) stage.meet(peerNo(n), { wants: true });
  stage.wait(100);
  const latest = (n: number) => sent(stage.effects, "suggest", peerNo(n)).at(-1)?.pieces;
  assert.ok(latest(1)?.length && latest(2)?.length);
  stage.receives(peerNo(3), { type: "have", handle: 1, request: 0, pieces: ALL });
  stage.wait(100);
  assert.deepEqual([latest(1), latest(2)], [[], []]);
});
