import assert from "node:assert/strict";
import { test } from "node:test";
import type { PeerId } from "#sdk/base/ids.ts";
import { ALL, CHUNK, CONTENT, of, peerNo, Stage, sent } from "#test/support/engine/stage.ts";

/** While `take` runs, another peer wants all pieces: only then can a taker fail to pass them on. */
function whileWanted(stage: Stage, take: () => void): void {
  stage.meet(peerNo(9), { wants: true });
  take();
  stage.input({ type: "disconnected", peer: peerNo(9) });
}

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

test("a seeder in demand suggests pieces a second time only beside a free rider", () => {
  for (const rides of [true, false]) {
    const stage = new Stage({ newcomerBytes: CHUNK });
    stage.add(CONTENT, ALL);
    const [taker, holder, newcomer] = [peerNo(1), peerNo(2), peerNo(3)];
    const held = ALL.slice(0, 19);
    stage.meet(taker, { wants: true });
    stage.meet(holder, { wants: true, have: held });
    const takes = (peer: PeerId, piece: number) => {
      const frame = { handle: 1, request: 1 + piece, piece, offset: 0, length: CHUNK };
      for (const { read } of of(stage.receives(peer, { type: "request", ...frame }), "read"))
        stage.input({ type: "read", read, data: { byteLength: CHUNK } });
    };
    const takeTen = () => {
      for (const piece of ALL.slice(0, 10)) takes(taker, piece);
    };
    if (rides) whileWanted(stage, takeTen);
    // What nobody else wanted cannot have been passed on.
    else takeTen();
    stage.wait(7000);
    takes(holder, 19);
    const effects = [...stage.meet(newcomer, { wants: true }), ...stage.wait(100)];
    const suggested = sent(effects, "suggest", newcomer).flatMap(({ pieces }) => pieces);
    assert.equal(
      suggested.some((piece) => held.includes(piece)),
      rides,
      `${suggested}`,
    );
  }
});
