import assert from "node:assert/strict";
import { test } from "node:test";
import { CHUNK, CONTENT, of, peerNo, Stage } from "../../../support/engine/stage.ts";

/** A newcomer that has the last piece, and chokes us, downloads for 10 s. Returns the piece that it gets right after another peer. */
function servedNext(wantsLastPiece: boolean): number | undefined {
  const [newcomer, other] = [peerNo(1), peerNo(2)];
  const stage = new Stage({ maxReads: 1 });
  stage.add(CONTENT, [0, 1, 2]);
  stage.meet(newcomer, { wants: true, serves: false, have: [19] });
  stage.meet(other, { wants: true });
  if (wantsLastPiece) stage.want({ start: 19 * CHUNK }, { firstByteMs: 60_000 });
  let requests = 0;
  const request = (peer: typeof other, piece: number) =>
    stage.receives(peer, {
      type: "request",
      handle: 1,
      request: ++requests,
      piece,
      offset: 0,
      length: CHUNK,
    });
  const finish = () => {
    const { read = 0 } = of(stage.effects, "read").at(-1) ?? {};
    stage.input({ type: "read", read, data: { byteLength: CHUNK } });
  };
  for (let turn = 0; turn < 20; turn++) {
    request(newcomer, 0);
    stage.wait(500);
    finish();
  }
  request(other, 0);
  finish();
  const before = stage.effects.length;
  request(newcomer, 1);
  stage.wait(100);
  return of(stage.effects.slice(before), "read")[0]?.piece;
}

test("a peer that keeps a piece from us is a free rider only if we want that piece", () => {
  assert.deepEqual([servedNext(false), servedNext(true)], [1, undefined]);
});
