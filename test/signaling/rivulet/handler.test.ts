import assert from "node:assert/strict";
import { test } from "node:test";
import { SIGNAL_VERSION, second } from "@rivulet/sdk/protocol";
import {
  ann,
  bob,
  content,
  dial,
  eve,
  messageOf,
  Stage,
  signal,
  summarize,
} from "../../support/signaling/stage.ts";

test("a peer that proves its id gets a welcome with the server's heartbeat", () => {
  const stage = new Stage({ heartbeatMs: 7 * second });
  const connection = stage.connect();
  const message = { type: "welcome", version: SIGNAL_VERSION, heartbeatMs: 7 * second } as const;
  const [welcome, ...others] = stage.hello(connection, ann);
  assert.deepEqual([messageOf(welcome), welcome?.to, others], [message, connection, []]);
});

test("nobody can claim an id without its secret, and a valid hello is accepted after a false one", () => {
  const stage = new Stage();
  const connection = stage.connect();
  assert.deepEqual(summarize(stage.hello(connection, { peer: ann.peer, secret: eve.secret })), [
    "1 error: bad-secret",
  ]);
  assert.equal(stage.held.peers, 0);
  assert.deepEqual(summarize(stage.hello(connection, eve)), ["1 welcome"]);
});

test("a hello without a peer id has the id of its secret", () => {
  const stage = new Stage();
  const first = stage.member(ann);
  const outgoing = stage.send(stage.connect(), {
    type: "hello",
    version: SIGNAL_VERSION,
    secret: ann.secret,
  });
  assert.ok(summarize(outgoing).includes(`${first} error: replaced`));
  assert.equal(summarize(outgoing).at(-1), "2 welcome");
});

test("a false claim on a connected peer's id leaves that peer connected", () => {
  const stage = new Stage();
  const owner = stage.member(ann);
  stage.hello(stage.connect(), { peer: ann.peer, secret: eve.secret });
  assert.deepEqual(summarize(stage.join(owner)), ["1 peers"]);
});

for (const [version, fix] of [
  [SIGNAL_VERSION - 1, /Update Rivulet's scripts/],
  [SIGNAL_VERSION + 1, /Update the signaling server/],
] as const)
  test(`a client of version ${version} is refused, and told which side to update`, () => {
    const stage = new Stage();
    const outgoing = stage.send(stage.connect(), { ...ann, type: "hello", version });
    assert.deepEqual(summarize(outgoing), ["1 error: version"]);
    assert.match(JSON.stringify(messageOf(outgoing[0])), fix);
  });

test("before hello everything but ping is refused", () => {
  const stage = new Stage();
  const connection = stage.connect();
  assert.deepEqual(summarize(stage.send(connection, { type: "ping" })), ["1 pong"]);
  assert.deepEqual(summarize(stage.join(connection)), ["1 error: not-greeted"]);
  assert.deepEqual(summarize(stage.introduce(connection, bob)), ["1 error: not-greeted"]);
  assert.deepEqual(summarize(stage.send(connection, { type: "leave", content })), ["1 error: not-greeted"]);
});

test("hello may be repeated, but not as somebody else", () => {
  const stage = new Stage();
  const connection = stage.member(ann);
  assert.deepEqual(summarize(stage.hello(connection, ann)), ["1 welcome"]);
  assert.deepEqual(summarize(stage.hello(connection, bob)), ["1 error: already-greeted"]);
  assert.equal(stage.held.members, 1);
});

test("a reconnect takes the peer's place immediately: introductions go to the new connection", () => {
  const stage = new Stage();
  const dead = stage.member(ann);
  const other = stage.member(bob);
  const alive = stage.connect();
  assert.deepEqual(summarize(stage.hello(alive, ann)), [
    "1 error: replaced",
    "1 closed: replaced",
    "3 welcome",
  ]);
  stage.join(alive);
  assert.deepEqual(summarize(stage.introduce(other, ann)), ["3 introduce"]);
  assert.deepEqual(stage.join(dead), []);
  stage.disconnect(dead);
  assert.deepEqual(summarize(stage.introduce(other, ann)), ["3 introduce"]);
});

test("a peer that reconnects is in no swarm until it announces again", () => {
  const stage = new Stage();
  stage.member(ann);
  const other = stage.member(bob);
  stage.hello(stage.connect(), ann);
  assert.deepEqual(summarize(stage.introduce(other, ann)), ["2 error: unknown-peer"]);
});

test("an introduction carries the sender's proven id, whatever it writes, and the signal unchanged", () => {
  const stage = new Stage();
  const sender = stage.member(ann);
  const receiver = stage.member(bob);
  const forged = JSON.stringify({ type: "introduce", from: eve.peer, to: bob.peer, content, dial, signal });
  const message = { type: "introduce", from: ann.peer, content, dial, signal } as const;
  const [introduced, ...others] = stage.text(sender, forged);
  assert.deepEqual([messageOf(introduced), introduced?.to, others], [message, receiver, []]);
});

test("introductions are relayed between members of one swarm only, and the refusal names the attempt", () => {
  const stage = new Stage();
  const sender = stage.connect();
  stage.hello(sender, ann);
  stage.member(bob);
  assert.deepEqual(summarize(stage.introduce(sender, bob)), ["1 error: not-a-member"]);
  stage.join(sender);
  const outsider = stage.connect();
  stage.hello(outsider, eve);
  const refused = messageOf(stage.introduce(sender, eve)[0]);
  assert.ok(refused?.type === "error");
  assert.equal(refused.code, "unknown-peer");
  assert.deepEqual(refused.about, { content, to: eve.peer, dial });
  assert.deepEqual(summarize(stage.introduce(sender, ann)), ["1 error: unknown-peer"]);
});

test("a peer that has left or disconnected is introduced to nobody, and takes no memory", () => {
  const stage = new Stage();
  const sender = stage.member(ann);
  const leaver = stage.member(bob);
  assert.deepEqual(stage.send(leaver, { type: "leave", content }), []);
  assert.deepEqual(summarize(stage.introduce(sender, bob)), ["1 error: unknown-peer"]);
  stage.join(leaver);
  stage.disconnect(leaver);
  assert.deepEqual(summarize(stage.introduce(sender, bob)), ["1 error: unknown-peer"]);
  stage.disconnect(sender);
  assert.deepEqual(stage.held, { peers: 0, swarms: 0, members: 0 });
});
