import assert from "node:assert/strict";
import { test } from "node:test";
import { second } from "@rivulet/sdk/protocol";
import { ann, messageOf, Stage, summarize } from "../support/signaling/stage.ts";

test("messages beyond the rate are refused, one that keeps sending is closed, and its swarm is freed", () => {
  const stage = new Stage({ messageRate: 1, messageBurst: 2, maxRefusedMessages: 1 });
  const connection = stage.member(ann);
  assert.deepEqual(summarize(stage.join(connection)), ["1 error: rate-limited"]);
  stage.now += 2 * second;
  assert.deepEqual(summarize(stage.join(connection)), ["1 peers"]);
  stage.join(connection);
  stage.join(connection);
  assert.deepEqual(summarize(stage.join(connection)), ["1 error: rate-limited", "1 closed: rate-limited"]);
  assert.deepEqual(stage.join(connection), []);
  assert.equal(stage.held.swarms, 0);
});

test("unreadable messages count against the rate as well", () => {
  const stage = new Stage({ messageRate: 1, messageBurst: 1, maxRefusedMessages: 0 });
  const connection = stage.connect();
  stage.text(connection, "{");
  assert.deepEqual(summarize(stage.text(connection, "{")), [
    "1 error: rate-limited",
    "1 closed: rate-limited",
  ]);
});

test("all connections of one token holder share its messages, wherever they come from", () => {
  const stage = new Stage({ addressMessageRate: 1, addressMessageBurst: 2 });
  const [one, two, other] = ["sub a", "sub a", "sub b"].map((holder, n) =>
    stage.connect({ address: `192.0.2.${n}`, permissions: { holder } }),
  );
  assert.ok(one && two && other);
  const ping = (connection: typeof one) => summarize(stage.send(connection, { type: "ping" }));
  assert.deepEqual([ping(one), ping(two)], [["1 pong"], ["2 pong"]]);
  assert.deepEqual(ping(one), ["1 error: rate-limited"]);
  assert.deepEqual(ping(other), ["3 pong"]);
});

test("a connection over its own rate takes nothing from what its address shares", () => {
  const stage = new Stage({ messageRate: 1, messageBurst: 1, addressMessageRate: 1, addressMessageBurst: 3 });
  const [loud, quiet] = [stage.connect(), stage.connect()];
  for (let n = 0; n < 100; n++) stage.send(loud, { type: "ping" });
  assert.deepEqual(summarize(stage.send(quiet, { type: "ping" })), ["2 pong"]);
});

test("a token's connections are counted: one too many is refused, and accepted when another has closed", () => {
  const stage = new Stage({ maxConnectionsPerToken: 2 });
  const mine = { permissions: { holder: "sub a" } };
  const first = stage.connect(mine);
  stage.connect(mine);
  assert.deepEqual(summarize(stage.arrive(mine).outgoing), [
    "3 error: too-many-connections-with-token",
    "3 closed: token-refused",
  ]);
  assert.deepEqual(stage.arrive({ permissions: { holder: "sub b" } }).outgoing, []);
  assert.deepEqual(stage.arrive().outgoing, []);
  stage.disconnect(first);
  assert.deepEqual(stage.arrive(mine).outgoing, []);
});

test("a token's holder that connects too fast is refused", () => {
  const stage = new Stage({ addressConnectRate: 1, addressConnectBurst: 2, maxConnectionsPerToken: 100 });
  const from = (n: number) =>
    stage.arrive({ address: `192.0.2.${n}`, permissions: { holder: "sub a" } }).outgoing;
  assert.deepEqual([from(1), from(2)], [[], []]);
  const refused = from(3);
  assert.deepEqual(summarize(refused), ["3 error: connecting-too-fast", "3 closed: token-refused"]);
  const error = messageOf(refused[0]);
  assert.equal(
    error?.type === "error" && error.message,
    "The token holder connects too often; wait before reconnecting.",
  );
  stage.now += 1 * second;
  assert.deepEqual(from(4), []);
});

for (const protocol of ["rivulet", "webtorrent"] as const) {
  const error = protocol === "rivulet" ? "error" : "failure";

  test(`on the ${protocol} path all connections of one address share its messages`, () => {
    const stage = new Stage({ addressMessageRate: 1, addressMessageBurst: 3 });
    const [one, two] = [stage.connect({ protocol }), stage.connect({ protocol })];
    const other = stage.connect({ protocol, address: "198.51.100.1" });
    const words = (connection: typeof one) => summarize(stage.text(connection, "{}"));
    words(one);
    words(two);
    assert.notDeepEqual(words(one), [`1 ${error}: rate-limited`]);
    assert.deepEqual(words(one), [`1 ${error}: rate-limited`]);
    assert.deepEqual(words(two), [`2 ${error}: rate-limited`]);
    assert.notDeepEqual(words(other), [`3 ${error}: rate-limited`]);
    stage.now += 1 * second;
    assert.notDeepEqual(words(two), [`2 ${error}: rate-limited`]);
    assert.deepEqual(words(one), [`1 ${error}: rate-limited`]);
    assert.equal(stage.counts.refusals.get("rate-limited"), 3);
  });
}
