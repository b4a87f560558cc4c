import assert from "node:assert/strict";
import { test } from "node:test";
import { ClientSocket } from "#signaling/http/client-socket.ts";
import type { ConnectionId } from "#signaling/outgoing.ts";
import type { Incoming } from "#signaling/ports.ts";

const socket = { readyState: 1, bufferedAmount: 0, ping: () => {}, close: () => {}, terminate: () => {} };

function connected() {
  const done: string[] = [];
  const host = {
    turn: 0,
    receive: (_: ConnectionId, { data }: Incoming) => done.push(data.toString()),
    closed: () => done.push("gone"),
  };
  const client = new ClientSocket({
    connection: 1 as ConnectionId,
    address: "192.0.2.1",
    socket: { ...socket, pause: () => done.push("pause"), resume: () => done.push("resume") },
    raw: { writableLength: 0, write: () => {} },
    options: { maxBufferedBytes: 1, closeTimeoutMs: 1 },
    host,
  });
  const send = (...names: string[]) => {
    for (const name of names) client.message(Buffer.from(name.padEnd(HALF_A_TURN, " ")), false);
  };
  const handled = () => done.splice(0).map((what) => what.trimEnd());
  return { client, host, send, handled };
}

const HALF_A_TURN = 4 * 1024;
const nextTurn = () => new Promise((resolve) => setImmediate(resolve));

test("of a client that sends a large burst a little is handled in each turn, in order, and its socket is paused until all is", async () => {
  const { send, handled } = connected();
  send("a", "b", "c", "d", "e");
  assert.deepEqual(handled(), ["a", "b", "pause"]);
  await nextTurn();
  assert.deepEqual(handled(), ["c", "d", "pause"]);
  await nextTurn();
  assert.deepEqual(handled(), ["e", "resume"]);
  send("f");
  assert.deepEqual(handled(), ["f", "pause"], "with e, which was in this turn");
  await nextTurn();
  assert.deepEqual(handled(), ["resume"]);
});

test("a client that sends little in each turn is handled immediately, however long it continues", () => {
  const { host, send, handled } = connected();
  for (host.turn = 0; host.turn < 10; host.turn++) send(`${host.turn}`);
  assert.equal(handled().join(""), "0123456789");
});

test("many small messages take their turns as well", () => {
  const { client, handled } = connected();
  for (let n = 0; n < 100; n++) client.message(Buffer.from("m"), false);
  const before = handled().indexOf("pause");
  assert.ok(before > 10 && before < 50, `${before} of 100 in one turn`);
});

test("the waiting messages of a closed connection are dropped", async () => {
  const { client, send, handled } = connected();
  send("a", "b", "c");
  client.closed();
  await nextTurn();
  assert.deepEqual(handled(), ["a", "b", "pause", "gone", "resume"]);
});
