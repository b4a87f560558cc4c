import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import { MIB } from "#sdk/base/bytes.ts";
import { second } from "#sdk/base/time.ts";
import { decodeFrame, encodeFrame } from "#sdk/protocol/frame.ts";
import { writeShareMessage } from "#sdk/share/format/messages.ts";
import { fullTest } from "#test/support/full.ts";
import {
  hello,
  type Path,
  requestFrame,
  type Side,
  type StageEnd,
  StripeStage,
} from "../../../../support/share/stripe-stage.ts";

const lossy = (changes: Partial<Path> = {}): Path => ({
  rttMs: 30,
  loss: 0.005,
  bytesPerSecond: 2_500_000,
  ...changes,
});

/** A transfer whose five stripes are in use. */
function striped(t: TestContext): StripeStage {
  const stage = new StripeStage(t, lossy());
  stage.run(8);
  assert.equal(stage.stripes, 5);
  return stage;
}

function deliver(end: StageEnd | undefined, bytes: Uint8Array): void {
  assert.ok(end);
  end.events.onFrame(end, bytes);
}

function offer({ first }: Side, stripe: number): void {
  deliver(first, writeShareMessage({ type: "stripe", from: "dialler", stripe, signal: { type: "offer" } }));
}

function oldestRequestMs({ pending }: StripeStage): number {
  return Date.now() - Math.min(...pending.values());
}

for (const [rttMs, leastMbit] of [
  [30, 9],
  [100, 4],
] as const) {
  test(`with 0.5 % loss at ${rttMs} ms, stripes bring ${leastMbit} Mbit/s where one connection does not`, (t) => {
    const stage = new StripeStage(t, lossy({ rttMs }));
    stage.isOnlySource = false;
    assert.ok(stage.run(12) < leastMbit);
    assert.equal(stage.dialled.length, 0, "beside another source");
    stage.isOnlySource = true;
    assert.ok(stage.run(12) > leastMbit);
    assert.equal(stage.dialled.length, 5);
    // Signals go over the proven connection, never to the signaling server.
    assert.deepEqual([stage.receiver.log, stage.sender.log], [[], []]);
  });
}

for (const [name, path] of Object.entries({
  "a clean link": lossy({ loss: 0 }),
  "a clean link with a long round trip": lossy({ loss: 0, rttMs: 200 }),
  "a full uplink": lossy({ loss: 0, bytesPerSecond: 250_000 }),
  "a short round trip, even with loss": lossy({ rttMs: 4, loss: 0.05 }),
}))
  test(`no stripe is dialled on ${name}`, (t) => {
    const stage = new StripeStage(t, path);
    assert.ok(stage.run(10) > 1);
    assert.equal(stage.dialled.length, 0);
  });

test("a sender at its upload limit accepts no stripe, and is asked less and less often", (t) => {
  const stage = new StripeStage(t, lossy({ rttMs: 100 }));
  stage.isAtUploadLimit = true;
  assert.ok(stage.run(65) > 1);
  assert.deepEqual([stage.dialled.length, stage.accepted.length, stage.openStripes.length], [10, 0, 0]);
});

test("stripes that gain nothing are closed", (t) => {
  const stage = striped(t);
  stage.path.bytesPerSecond = 500_000;
  stage.run(10);
  assert.deepEqual([stage.stripes, stage.openStripes.length, stage.unrequested], [0, 0, 0]);
  assert.ok(stage.accepted.every(({ isClosed }) => isClosed));
  assert.ok(oldestRequestMs(stage) < second);
});

fullTest("stripes stay while the loss lasts, and are closed after it", (t) => {
  const stage = striped(t);
  stage.run(70);
  assert.deepEqual([stage.stripes, stage.dialled.length], [5, 5]);
  stage.path.loss = 0;
  stage.run(70);
  assert.deepEqual([stage.openStripes.length, stage.dialled.length], [0, 5]);
});

test("stripes are closed when another source appears", (t) => {
  const stage = striped(t);
  stage.isOnlySource = false;
  stage.run(1);
  assert.equal(stage.openStripes.length, 0);
});

test("the requests of a stripe that fails at either end go back to the engine, and get no second response", (t) => {
  const stage = striped(t);
  stage.dialled[0]?.fail();
  const failed = stage.accepted[1];
  // The sender is still reading this one.
  deliver(failed, requestFrame(1e6));
  failed?.close();
  failed?.fail();
  stage.run(2);
  assert.deepEqual([stage.stripes, stage.unrequested, stage.receiver.log], [3, 0, []]);
  assert.ok(oldestRequestMs(stage) < second);
});

test("a stripe that falls silent is closed, also when its requests are cancelled meanwhile", (t) => {
  const stage = striped(t);
  const dead = stage.dialled[0] as StageEnd;
  dead.isDead = true;
  stage.run(3);
  for (const [request, at] of stage.pending) {
    if (Date.now() - at < second) continue;
    stage.pending.delete(request);
    stage.receiver.connection.send(encodeFrame({ type: "cancel", handle: 1, request }));
    assert.equal(decodeFrame(dead.sent.at(-1) as Uint8Array).type, "cancel");
  }
  stage.run(1.5);
  assert.deepEqual([dead.isClosed, stage.stripes], [true, 4]);
  assert.ok(oldestRequestMs(stage) < second);
});

test("stripes end with the first connection", (t) => {
  const stage = striped(t);
  for (const end of stage.dialled) end.isDead = true;
  stage.receiver.connection.close();
  stage.run(1);
  assert.ok([...stage.dialled, ...stage.accepted].every(({ isClosed }) => isClosed));
  assert.deepEqual([stage.receiver.log, stage.sender.log], [[], ["closed"]]);
});

test("a stripe with a long queue holds the engine up until it drains or ends, one with a short queue does not", (t) => {
  const stage = striped(t);
  const respond = (end: StageEnd, bufferedBytes: number): boolean => {
    end.bufferedBytes = bufferedBytes;
    deliver(end, requestFrame(1e6));
    return stage.sender.connection.send(
      encodeFrame({ type: "reject", handle: 1, request: 1e6, reason: "busy" }),
    );
  };
  const [one, other] = stage.accepted as [StageEnd, StageEnd];
  assert.deepEqual([respond(one, 100_000), respond(one, MIB), respond(other, MIB)], [true, false, false]);
  one.events.onWritable(one);
  assert.deepEqual(stage.sender.log, []);
  other.fail();
  assert.deepEqual(stage.sender.log, ["writable"]);
});

test("the engine sees a queue only when all connections have one", (t) => {
  const { sender, accepted } = striped(t);
  for (const end of accepted) end.bufferedBytes = 2 * MIB;
  assert.equal(sender.connection.bufferedBytes, 0);
  sender.first.bufferedBytes = 3 * MIB;
  assert.equal(sender.connection.bufferedBytes, 2 * MIB);
});

test("a peer gets five stripes, all peers together fifteen, and new ones only slowly", (t) => {
  const stage = new StripeStage(t, lossy({ loss: 0, rttMs: 200 }));
  const peers = Array.from({ length: 4 }, () => stage.addSender());
  const counts = peers.map((peer) => {
    deliver(peer.first, hello());
    for (let stripe = 0; stripe < 50; stripe++) offer(peer, stripe);
    return stage.accepted.length;
  });
  assert.deepEqual(counts, [5, 10, 15, 15]);
  stage.run(13);
  const last = peers[3] as Side;
  offer(last, 50);
  assert.equal(stage.accepted.length, 15);
  for (const end of stage.accepted) end.fail();
  offer(last, 50);
  assert.equal(stage.accepted.length, 15, "a number is used once");
  for (let stripe = 51; stripe < 60; stripe++) offer(last, stripe);
  assert.equal(stage.accepted.length, 17);
});

test("a peer that sends other frames on a stripe is disconnected", (t) => {
  const stage = striped(t);
  deliver(stage.dialled[0], requestFrame(1));
  deliver(stage.accepted[0], Uint8Array.of(0xff));
  assert.deepEqual([stage.receiver.log, stage.sender.log], [["closed"], ["closed"]]);
});
