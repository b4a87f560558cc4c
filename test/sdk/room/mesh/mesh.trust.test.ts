import assert from "node:assert/strict";
import { test } from "node:test";
import { second } from "#sdk/base/time.ts";
import { type Frame, NOTHING, type SignedFrame, signedBytes, writeFrame } from "#sdk/room/mesh/frames.ts";
import { type SimMember, SimRoom } from "#test/simulator/room/world.ts";
import { fullTest } from "#test/support/full.ts";

/** Ann and Bob cannot connect, so all between them goes through the relay. */
async function relayed() {
  const world = new SimRoom({ hasRealKeys: true });
  world.cut([[0, 1]]);
  const [ann, bob, relay] = await world.gather(3);
  return { world, ann, bob, relay };
}

const inject = (from: SimMember, to: SimMember, frame: Frame) =>
  [...from.ends].find((end) => end.other?.device === to)?.send(writeFrame(frame));
const chat = (json: string) =>
  writeFrame({
    type: "part",
    kind: 0,
    isJson: 1,
    request: 0,
    total: json.length,
    offset: 0,
    name: "chat",
    body: Buffer.from(json),
  });
const signed = async (by: SimMember, frame: SignedFrame) => ({
  ...frame,
  signature: await by.keys.sign(signedBytes(frame)),
});
const signature = NOTHING;

const FORGERIES: Record<string, (ann: SimMember, relay: SimMember) => SignedFrame> = {
  "a message": ({ id }) => ({ type: "entry", signature, author: id, number: 1, body: chat('"forged"') }),
  "a state": ({ id }) => ({
    type: "card",
    signature,
    author: id,
    version: 9,
    slot: 0,
    body: Buffer.from('{"a":1}'),
  }),
  "a record": ({ id, keys }) => record(id, keys.self.publicKeys),
  "a record with its own keys": ({ id }, { keys }) => record(id, keys.self.publicKeys),
};

function record(author: string, keys: Uint8Array): SignedFrame {
  return {
    type: "record",
    signature,
    author,
    version: 99,
    keys,
    peer: author,
    start: 1,
    ageMs: 0,
    neighbours: "",
  };
}

for (const [what, forge] of Object.entries(FORGERIES))
  test(`a relay that signs ${what} in another's name is cut off for good, and nothing of it is believed`, async () => {
    const { world, ann, bob, relay } = await relayed();
    const seen = bob.room.members.get(ann.id);
    inject(relay, bob, await signed(relay, forge(ann, relay)));
    await world.run(30 * second);
    assert.deepEqual([bob.values, seen?.state, bob.room.members.has(relay.id)], [[], {}, false]);
  });

test("the same frame is believed when its author signed it", async () => {
  const { world, ann, bob, relay } = await relayed();
  inject(
    relay,
    bob,
    await signed(ann, { type: "entry", signature, author: ann.id, number: 1, body: chat("7") }),
  );
  await world.run(1 * second);
  assert.deepEqual(bob.values, [7]);
});

test("a relay cannot read, repeat, turn round or make up a private message", async () => {
  const { world, ann, bob, relay } = await relayed();
  const passed: Frame[] = [];
  relay.onFrame = (frame) => passed.push(frame);
  await world.settle(Promise.all([ann.say("a secret", bob), ann.say("in the open")]));
  const wire = Buffer.concat(passed.map(writeFrame));
  assert.deepEqual([wire.includes("in the open"), wire.includes("a secret")], [true, false]);
  for (const frame of passed.splice(0)) {
    if (frame.type === "entry" || frame.type === "sealed") inject(relay, bob, frame);
    if (frame.type === "sealed") inject(relay, ann, { ...frame, from: bob.id, to: ann.id });
  }
  const forBob = await relay.keys.importMember(bob.keys.self.publicKeys);
  const body = await forBob?.seal(
    writeFrame({ type: "packet", first: 99, number: 99, ack: 0, body: chat("1") }),
  );
  inject(relay, bob, { type: "sealed", from: ann.id, to: bob.id, hops: 1, body: body as Uint8Array });
  await world.run(2 * second);
  assert.deepEqual(
    [ann.values, bob.values.sort(), relay.values],
    [[], ["a secret", "in the open"], ["in the open"]],
  );
});

test("a hello cannot be shown on another connection", async () => {
  const world = new SimRoom({ hasRealKeys: true });
  const [ann, thief] = [world.join(), world.join()];
  thief.onFrame = (hello) => {
    if (hello.type === "hello") thief.alter ??= (frame) => [frame.type === "hello" ? hello : frame];
  };
  await world.gather(0);
  world.cut([[0, 2]]);
  const bob = world.join();
  await world.run(10 * second);
  assert.ok(thief.room.members.has(ann.id));
  assert.deepEqual(bob.joins, []);
});

test("a goodbye in another's name makes nobody leave", async () => {
  const { world, ann, bob, relay } = await relayed();
  inject(relay, bob, { type: "bye", author: ann.id, version: 99, next: 0 });
  await world.run(20 * second);
  assert.deepEqual(bob.leaves, []);
});

test("nonsense that its author signed costs the relay nothing", async () => {
  const { world, ann, bob, relay } = await relayed();
  const bodies = [Uint8Array.of(0x9c, 9), chat("{no json"), NOTHING, chat("1")];
  inject(
    ann,
    relay,
    await signed(ann, {
      type: "card",
      signature,
      author: ann.id,
      version: 9,
      slot: 0,
      body: Buffer.from("null"),
    }),
  );
  for (const [at, body] of bodies.entries())
    inject(ann, relay, await signed(ann, { type: "entry", signature, author: ann.id, number: at + 1, body }));
  await world.run(2 * second);
  assert.deepEqual([bob.values, bob.leaves, bob.room.members.get(ann.id)?.state], [[1], [], {}]);
});

test("what a relay holds back comes from another neighbour, though it passes states on", async () => {
  const { world, ann, bob, relay } = await relayed();
  await world.gather(1);
  let held = 0;
  relay.alter = (frame) => (frame.type === "entry" && ++held ? [] : [frame]);
  void ann.say("censored");
  for (let cursor = 0; cursor < 100 && bob.heard.length === 0; cursor++) {
    ann.room.setState({ cursor });
    await world.run(second / 2);
  }
  assert.ok(held > 0);
  assert.deepEqual(bob.values, ["censored"]);
});

fullTest("a member that floods is cut off, and seen to leave", async () => {
  const world = new SimRoom();
  const [flooder, other] = await world.gather(2);
  flooder.upBytesPerSecond = Number.POSITIVE_INFINITY;
  for (let number = 1; number <= 31_000; number++)
    inject(
      flooder,
      other,
      await signed(flooder, { type: "entry", signature, author: flooder.id, number, body: NOTHING }),
    );
  await world.run(30 * second);
  assert.deepEqual([other.leaves.length, other.room.members.size], [1, 0]);
});
