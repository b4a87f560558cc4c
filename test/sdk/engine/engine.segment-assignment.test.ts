import assert from "node:assert/strict";
import { test } from "node:test";
import { second } from "#sdk/base/time.ts";
import { simContent } from "#test/simulator/sim-content.ts";
import { CHUNK, of, peerNo, Stage } from "../../support/engine/stage.ts";

/** Three blocks of the origin assignment. */
const PIECES = 48;
const SEGMENT = simContent(1, [PIECES * CHUNK]);
const PAIRS = [1, 2, 3, 4, 5, 6].map((n) => [n, 100 + n] as const);

/** A viewer requests the segment while its peer wants it too. */
function viewer(self: number, peer: number, reorderMs = 10 * second) {
  const stage = new Stage({}, peerNo(self));
  stage.add(SEGMENT);
  stage.meet(peerNo(peer), { content: SEGMENT, wants: true });
  stage.wait(2 * second);
  const deadline = { firstByteMs: 8 * second, minBytesPerSecond: 1e9, reorderMs };
  const effects = stage.want({ end: PIECES * CHUNK, playing: true }, deadline);
  return { stage, requests: of(effects, "fetch-origin") };
}

test("of two viewers who request a large segment together, one fetches all of it, without a range", () => {
  for (const [one, other] of PAIRS) {
    const requests = [...viewer(one, other).requests, ...viewer(other, one).requests];
    assert.deepEqual(
      requests.map(({ whole }) => whole),
      [true],
    );
  }
});

test("a stream that is played while it loads is still split by blocks", () => {
  assert.ok(PAIRS.some(([one, other]) => viewer(one, other, 0).requests.some(({ whole }) => !whole)));
});

test("if a peer fetches only the first block, the viewer fetches the rest in one request, long before its deadline", () => {
  for (const [one, other] of PAIRS) {
    const [self, peer] = viewer(one, other).requests.length === 0 ? [one, other] : [other, one];
    const { stage } = viewer(self, peer);
    const block = Array.from({ length: 16 }, (_, piece) => piece);
    for (const piece of block) stage.input({ type: "found", content: SEGMENT.content, piece });
    const requests = of(stage.wait(4 * second), "fetch-origin");
    assert.deepEqual(
      requests.map(({ first, count }) => [first, count]),
      [[16, 32]],
    );
  }
});
