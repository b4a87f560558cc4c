import assert from "node:assert/strict";
import { test } from "node:test";
import { seededRandom } from "#sdk/base/random.ts";
import { Engine } from "#sdk/engine/engine.ts";
import type { EngineEvent } from "#sdk/engine/io.ts";
import { encodeFrame } from "#sdk/protocol/frame.ts";
import { PROTOCOL_VERSION } from "#sdk/protocol/limits.ts";
import { EngineRunner } from "#sdk/runtime/engine-runner.ts";
import { FIRST_DIAL, OFFER, PEER, PING, stage } from "../../support/client/connections-stage.ts";
import { CONTENT, peerId } from "../../support/client/sample.ts";

/** Frames that an honest engine may queue for a peer that does not read for half a minute. */
const HONEST = 4000;
const FLOOD = 5000;

test("a peer that does not read while its queue keeps growing violates the protocol", () => {
  const { connections, inputs, nth } = stage();
  connections.dial(PEER, CONTENT);
  nth(0).full = true;
  for (let sent = 0; sent < HONEST; sent++) connections.send(PEER, PING);
  assert.equal(inputs.length, 0);
  for (let sent = HONEST; sent < FLOOD; sent++) connections.send(PEER, PING);
  const [reported] = inputs;
  assert.ok(
    reported?.type === "malformed" && reported.peer === PEER && reported.error.code === "protocol-violation",
  );
});

test("a peer that floods with pings and reads no pong is disconnected", () => {
  const { connections, inputs, nth } = stage();
  const events: EngineEvent[] = [];
  const runner = new EngineRunner({
    engine: new Engine({ self: peerId("a"), random: seededRandom(1) }),
    now: () => 0,
    perform: (effect) => {
      if (effect.type === "accept") connections.accept(effect.peer);
      else if (effect.type === "send") connections.send(effect.peer, effect.frame);
      else if (effect.type === "disconnect") connections.disconnect(effect.peer);
      else if (effect.type === "event") events.push(effect.event);
    },
  });
  /** Gives the engine what the connections report. */
  const pass = (): void => {
    for (const input of inputs.splice(0)) runner.input(input);
  };
  connections.introduced({ from: PEER, content: CONTENT, dial: FIRST_DIAL, signal: OFFER });
  pass();
  const connection = nth(0);
  connection.events.onOpen(connection);
  connection.full = true;
  const hello = { type: "hello", handle: 0, request: 0, version: PROTOCOL_VERSION, peer: PEER } as const;
  connection.events.onFrame(connection, encodeFrame(hello));
  for (let sent = 0; sent < FLOOD; sent++) {
    connection.events.onFrame(connection, encodeFrame(PING));
    pass();
  }
  runner.stop();
  assert.ok(connection.closed);
  assert.deepEqual(connection.sent.at(-1), { type: "bye", handle: 0, request: 0, reason: "violation" });
  const ended = events.find(({ type }) => type === "peer-disconnected");
  assert.ok(ended?.type === "peer-disconnected" && ended.reason.includes("does not read"));
});
