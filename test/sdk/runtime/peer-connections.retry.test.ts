import assert from "node:assert/strict";
import { test } from "node:test";
import { FIRST_DIAL, OFFER, PEER, stage } from "../../support/client/connections-stage.ts";
import { CONTENT } from "../../support/client/sample.ts";

const FROM_PEER = { from: PEER, content: CONTENT, dial: FIRST_DIAL };

/** A dial in which this side, the other or none has left TURN out. */
function dialled(direct: "offer" | "answer" | "none") {
  const made = stage();
  const { connections, inputs, nth } = made;
  connections.dial(PEER, CONTENT);
  nth(0).events.onSignal(nth(0), { ...OFFER, direct: direct === "offer" });
  connections.introduced({ ...FROM_PEER, signal: { type: "answer", direct: direct === "answer" } });
  inputs.length = 0;
  return { ...made, fail: (index: number) => nth(index).events.onClose(nth(index), undefined) };
}

test("a direct try that fails is repeated once with relays, before the engine learns of it", () => {
  for (const direct of ["offer", "answer"] as const) {
    const { fail, opened, inputs, nth } = dialled(direct);
    fail(0);
    assert.deepEqual([opened.map(({ isFirstTry }) => isFirstTry), inputs], [[true, false], []]);
    nth(1).events.onSignal(nth(1), { ...OFFER, direct: true });
    fail(1);
    assert.deepEqual([opened.length, inputs.at(-1)], [2, { type: "disconnected", peer: PEER }]);
  }
});

test("a dial that had its relays, was refused, or had opened is not repeated", () => {
  const [relayed, refused, open] = [dialled("none"), dialled("offer"), dialled("offer")];
  refused.connections.introduced({ ...FROM_PEER, signal: { type: "refuse" } });
  open.nth(0).events.onOpen(open.nth(0));
  for (const { fail, opened, inputs } of [relayed, refused, open]) {
    fail(0);
    assert.deepEqual([opened.length, inputs.at(-1)?.type], [1, "disconnected"]);
  }
});

test("the answering side may leave TURN out only if the offer promises a retry", () => {
  const { connections, opened } = stage();
  for (const signal of [OFFER, { ...OFFER, retries: true }]) {
    connections.disconnect(PEER);
    connections.introduced({ ...FROM_PEER, signal });
    connections.accept(PEER);
  }
  assert.deepEqual(
    opened.map(({ isFirstTry }) => isFirstTry),
    [false, true],
  );
});
