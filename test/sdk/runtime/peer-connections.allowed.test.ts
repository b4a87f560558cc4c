import assert from "node:assert/strict";
import { test } from "node:test";
import { OFFER, PEER, stage } from "../../support/client/connections-stage.ts";
import { CONTENT, dialId, peerId } from "../../support/client/sample.ts";

test("where no connections are allowed all peers are left, also those being dialled", () => {
  const { connections, inputs, nth } = stage();
  connections.dial(PEER, CONTENT);
  nth(0).events.onOpen(nth(0));
  connections.dial(peerId("c"), CONTENT);
  inputs.length = 0;
  connections.allow(false);
  assert.deepEqual(inputs, [
    { type: "disconnected", peer: PEER },
    { type: "disconnected", peer: peerId("c") },
  ]);
  assert.ok(nth(0).closed && nth(1).closed);
  assert.deepEqual(
    nth(0).sent.map((frame) => frame.type === "bye" && frame.reason),
    ["leaving"],
  );
});

test("where no connections are allowed dials fail and offers are ignored", () => {
  const { connections, inputs, opened } = stage();
  const offer = { from: PEER, content: CONTENT, dial: dialId("1"), signal: OFFER };
  connections.allow(false);
  connections.dial(PEER, CONTENT);
  connections.introduced(offer);
  assert.deepEqual(inputs.splice(0), [{ type: "disconnected", peer: PEER }]);
  assert.equal(opened.length, 0);
  connections.allow(true);
  connections.dial(PEER, CONTENT);
  connections.introduced(offer);
  assert.equal(opened.length, 1);
  assert.deepEqual(inputs, [{ type: "offered", peer: PEER, content: CONTENT, dial: dialId("1") }]);
});
