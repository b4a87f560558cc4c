import assert from "node:assert/strict";
import { test } from "node:test";
import { second } from "@rivulet/sdk/protocol";
import { DEFAULTS } from "#signaling/config/assemble.ts";
import { ann, bob, content, eve, messageOf, Stage, summarize } from "../support/signaling/stage.ts";

test("a connection that never says hello is closed, and one that does is left alone", () => {
  const stage = new Stage();
  stage.connect();
  stage.member(ann);
  stage.now = DEFAULTS.greetingTimeoutMs - 1;
  assert.deepEqual(stage.sweep(), []);
  stage.now += 1;
  assert.deepEqual(summarize(stage.sweep()), ["1 error: not-greeted", "1 closed: not-greeted"]);
  assert.deepEqual(stage.sweep(), []);
  assert.equal(stage.service.size, 1);
});

test("a server that stops notifies every client, before or after its hello", () => {
  const stage = new Stage();
  stage.member(ann);
  stage.connect();
  const expected = [1, 2].flatMap((n) => [`${n} error: draining`, `${n} closed: draining`]);
  assert.deepEqual(summarize(stage.service.drain(Number.POSITIVE_INFINITY, stage.now)), expected);
  assert.deepEqual(stage.service.drain(Number.POSITIVE_INFINITY, stage.now), []);
});

test("the oldest connections are disconnected first, as many as asked for", () => {
  const stage = new Stage();
  const connections = [ann, bob, eve].map((who) => stage.member(who));
  assert.deepEqual(summarize(stage.service.drain(2, 0)), [
    ...["1 error: draining", "1 closed: draining"],
    ...["2 error: draining", "2 closed: draining"],
  ]);
  assert.deepEqual(stage.service.drain(0, 0), []);
  assert.deepEqual(stage.held, { peers: 1, swarms: 1, members: 1 });
  assert.deepEqual(stage.join(connections[0] ?? stage.connect()), []);
  assert.deepEqual(summarize(stage.service.drain(1, 0)), ["3 error: draining", "3 closed: draining"]);
  assert.equal(stage.service.size, 0);
});

test("a sweep closes connections that have sent no hello, in the order in which they were due, then those whose token has expired", () => {
  const stage = new Stage({ greetingTimeoutMs: 1000 });
  stage.member(ann, { expiresAt: 1500 });
  stage.connect();
  stage.now = 500;
  stage.connect();
  const late = stage.connect();
  stage.hello(late, bob);
  stage.now = 1000;
  stage.connect();
  stage.now = 1500;
  assert.deepEqual(summarize(stage.sweep()), [
    ...[2, 3].flatMap((n) => [`${n} error: not-greeted`, `${n} closed: not-greeted`]),
    ...["1 error: token-expired", "1 closed: token-refused"],
  ]);
  assert.equal(stage.service.size, 2);
});

test("sweeps come often enough for the shortest hello timeout, and never more than once in a millisecond", () => {
  assert.equal(new Stage({ greetingTimeoutMs: 100 }).service.sweepMs, 25);
  assert.equal(new Stage({ greetingTimeoutMs: 1 }).service.sweepMs, 1);
  assert.equal(new Stage({ greetingTimeoutMs: 60 * second }).service.sweepMs, 1 * second);
});

test("a client can announce only the contents that its token lists", () => {
  const stage = new Stage();
  const connection = stage.connect({ permissions: { contents: new Set(["0".repeat(64)]) } });
  stage.hello(connection, ann);
  const refused = messageOf(stage.join(connection)[0]);
  assert.ok(refused?.type === "error");
  assert.deepEqual([refused.code, refused.about], ["content-not-allowed", { content }]);
  assert.equal(stage.held.swarms, 0);
  const allowed = stage.connect({ permissions: { contents: new Set([content]) } });
  stage.hello(allowed, bob);
  assert.deepEqual(summarize(stage.join(allowed)), ["2 peers"]);
});

test("connections are counted by path, and an id is never used again", () => {
  const stage = new Stage();
  const first = stage.connect();
  stage.connect({ protocol: "webtorrent" });
  stage.connect({ protocol: "webtorrent" });
  assert.deepEqual([stage.service.countOf("rivulet"), stage.service.countOf("webtorrent")], [1, 2]);
  stage.disconnect(first);
  stage.disconnect(first);
  assert.deepEqual([stage.service.countOf("rivulet"), stage.service.size], [0, 2]);
  assert.equal(stage.connect(), 4);
});

for (const protocol of ["rivulet", "webtorrent"] as const) {
  const error = protocol === "rivulet" ? "error" : "failure";

  test(`on the ${protocol} path a connection is closed when its token expires`, () => {
    const stage = new Stage();
    const connection = stage.connect({ protocol, expiresAt: 5 * second });
    stage.connect({ protocol, expiresAt: 6 * second });
    stage.connect({ protocol });
    stage.now = 5 * second - 1;
    assert.deepEqual(stage.sweep(), []);
    stage.now += 1;
    assert.deepEqual(summarize(stage.sweep()), [`1 ${error}: token-expired`, "1 closed: token-refused"]);
    assert.deepEqual(stage.text(connection, "{}"), []);
    assert.equal(stage.service.size, 2);
  });

  test(`on the ${protocol} path a refused client is sent the reason, and does not count as a connection`, () => {
    const stage = new Stage();
    const connection = stage.service.nextId();
    const refusal = { code: "token-missing", message: "Bring a token." } as const;
    assert.deepEqual(summarize(stage.service.refuse(connection, protocol, refusal)), [
      `1 ${error}: token-missing`,
      "1 closed: token-refused",
    ]);
    assert.deepEqual([stage.text(connection, "{}"), stage.service.size], [[], 0]);
    assert.equal(stage.counts.refusals.get("token-missing"), 1);
  });

  test(`on the ${protocol} path an exception in the server gets the error \`internal\``, () => {
    const stage = new Stage();
    assert.deepEqual(summarize(stage.service.failed(stage.connect({ protocol }))), [`1 ${error}: internal`]);
  });
}
