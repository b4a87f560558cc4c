import assert from "node:assert/strict";
import { test } from "node:test";
import { MIB } from "#sdk/base/bytes.ts";
import { second } from "#sdk/base/time.ts";
import { joinRoom, newMemberKey, newRoomLink } from "#sdk/room/index.ts";
import { SimRoom } from "#test/simulator/room/world.ts";
import { fullTest } from "#test/support/full.ts";

const signal = "wss://signal.example";

test("wrong options get one error that names them", () => {
  const wrong: [unknown, RegExp][] = [
    [undefined, /at least `signal`/],
    [{}, /`signal` must be/],
    [{ signal, stat: {} }, /Did you mean `state`/],
    [{ signal, state: "Ada" }, /`state` must be an object/],
    [{ signal, maxMembers: 257 }, /from 2 to 256/],
    [{ signal, key: Promise.resolve() }, /await newMemberKey/],
    [{ signal, admit: true }, /`admit` must be a function/],
    [{ signal, iceServers: ["stun:a"] }, /`iceServers`/],
  ];
  for (const [options, message] of wrong)
    assert.throws(() => joinRoom(newRoomLink(), options as never), { code: "bad-option", message });
  for (const link of [undefined, null, "", "lobby", {}])
    assert.throws(() => joinRoom(link as never, { signal }), { code: "bad-link" });
  assert.throws(() => joinRoom(newRoomLink(), { signal }), {
    code: "unsupported-browser",
    message: /room-node/,
  });
});

test("`ready` comes with all members, or alone", async () => {
  const world = new SimRoom();
  await world.settle(world.join().room.ready, 1 * second);
  await world.gather(14);
  const { room } = world.join();
  assert.deepEqual(await world.settle(room.ready.then(() => [room.members.size, room.status])), [
    15,
    "joined",
  ]);
});

test("a newcomer may send and leave immediately, and hears nothing from before it came", async () => {
  const world = new SimRoom();
  world.cut([[0, 2]]);
  const [one, other] = await world.gather(2);
  void one.say("earlier");
  await world.run(1 * second);
  const newcomer = world.join();
  await world.settle(newcomer.say("hello").then(newcomer.room.leave));
  await world.run(10 * second);
  assert.deepEqual([one.values, other.values, newcomer.values], [["hello"], ["earlier", "hello"], []]);
});

test("a full room refuses a newcomer unseen, and takes one when somebody has left", async () => {
  const world = new SimRoom();
  const [one, other] = [world.join({ maxMembers: 2 }), world.join({ maxMembers: 2 })];
  await world.gather(0);
  const third = world.join({ maxMembers: 2 });
  await assert.rejects(world.settle(third.room.ready), { code: "room-full", message: /Try again when/ });
  await world.run(1 * second);
  assert.deepEqual(
    [third.room.status, third.problems, third.joins, one.joins],
    ["left", ["room-full"], [], [other.id]],
  );
  await world.settle(other.room.leave());
  const fourth = world.join({ maxMembers: 2 });
  await world.settle(fourth.room.ready);
  assert.deepEqual(fourth.joins, [one.id]);
});

test("two visits with one key are two members, and are recognised", async () => {
  const world = new SimRoom({ hasRealKeys: true });
  const key = await newMemberKey();
  const tabs = [world.join({ key }), world.join({ key })];
  const [, , { room }] = await world.gather(1);
  const [first, second] = tabs.map(({ id }) => room.members.get(id));
  assert.notEqual(first?.id, second?.id);
  assert.equal(first?.key, second?.key);
  assert.notEqual(first?.key, room.self.key);
});

test("what cannot be sent gets one error, and the room goes on", async () => {
  const world = new SimRoom();
  const [one, other] = await world.gather(2);
  const circle: object[] = [];
  circle.push(circle);
  for (const value of [circle, 1n, { blob: new Blob(["a"]) }, { bytes: new Uint8Array(1) }, new Map()])
    await assert.rejects(one.say(value), { code: "bad-option", message: /cannot be serialized as JSON/ });
  await assert.rejects(one.say(new Uint8Array(16 * MIB + 1)), {
    code: "message-too-large",
    message: /share\(\)/,
  });
  // Neither may go to all instead.
  for (const options of [
    { to: null },
    { to: [other.id, undefined] },
    { to: {} },
    { too: other.id },
    other.id,
  ])
    await assert.rejects(one.room.topic("chat").send(1, options as never), { code: "bad-option" });
  assert.throws(() => one.room.on("joined" as never, () => {}), { message: /one of join, leave/ });
  assert.throws(() => one.room.topic("ä".repeat(33)), { code: "bad-option" });
  assert.throws(() => one.room.setState({ text: "x".repeat(4096) }), { code: "message-too-large" });
  await world.settle(one.say("fine", other));
  assert.deepEqual([other.values, one.room.self.state], [["fine"], {}]);
});

fullTest(
  "a line of chat overtakes the largest message, and a sender that does not wait is told",
  async () => {
    const world = new SimRoom();
    const [one, other] = await world.gather(2);
    const name = "n".repeat(64);
    const lengths: number[] = [];
    other.room.topic<Uint8Array>(name).on("message", ({ length }) => lengths.push(length));
    const send = () =>
      one.room
        .topic(name)
        .send(new Uint8Array(16 * MIB))
        .catch(({ code }) => code);
    const sent = [send(), send(), send(), send()];
    await world.run(1 * second);
    void one.say("quick");
    await world.until(() => other.heard.length === 1, 1 * second);
    await world.until(() => lengths.length === 1, 15 * second);
    await world.settle(one.room.leave(), 3 * second);
    assert.deepEqual(
      [lengths, await Promise.all(sent)],
      [[16 * MIB], [undefined, "destroyed", "destroyed", "send-queue-full"]],
    );
  },
);

fullTest("a sender keeps below the rate at which it would be taken for a flood", async () => {
  const world = new SimRoom();
  const [one, other] = await world.gather(2);
  for (let count = 0; count < 4000; count++) void one.say(count);
  await world.run(2 * second);
  assert.ok(other.heard.length <= 3000);
  await world.until(() => other.heard.length === 4000, 2 * second);
});

test("a state is sent 20 times a second, and the latest always arrives, also after a pause", async () => {
  const world = new SimRoom();
  const [one, other] = await world.gather(2);
  for (const last of [100, 200]) {
    const seen = new Set<unknown>();
    for (let count = last - 99; count <= last; count++) {
      one.room.setState({ count });
      await world.run(10);
      seen.add(other.room.members.get(one.id)?.state.count);
    }
    await world.run(1 * second);
    assert.ok(seen.size >= 18 && seen.size <= 22, `${seen.size} states`);
    assert.deepEqual(other.room.members.get(one.id)?.state, { count: last });
  }
});

test("leaving waits for pending messages for two seconds at most", async () => {
  const world = new SimRoom();
  const [one, other] = await world.gather(2);
  other.sleep();
  one.say("unconfirmed", other).catch(() => undefined);
  let hasLeft = false;
  void one.room.leave().then(() => (hasLeft = true));
  await world.run(1900);
  assert.equal(hasLeft, false);
  await world.until(() => hasLeft, 200);
});

test("a listener that throws stops neither the others nor the room", async (context) => {
  const reported = context.mock.method(console, "error", () => {});
  const world = new SimRoom();
  const [one, other] = await world.gather(2);
  other.room.topic("chat").on("message", () => assert.fail("the page's own"));
  await world.settle(Promise.all([one.say(1), one.say(2)]));
  other.room.on("join", () => assert.fail("a late listener's"));
  void one.room.topic("another").send(3, { onProgress: () => assert.fail("a progress bar's") });
  await world.run(1 * second);
  assert.deepEqual([other.values, other.leaves, reported.mock.callCount()], [[1, 2], [], 4]);
});

test("a room that was left has no timer running, also when it was left immediately", async () => {
  const world = new SimRoom();
  await world.gather(3);
  const { room } = world.join();
  await world.settle(Promise.all(world.members.map(({ room }) => room.leave())));
  await assert.rejects(room.ready, { code: "destroyed" });
  await world.run(20 * second);
  const { happened } = world.queue;
  await world.run(600 * second);
  assert.equal(world.queue.happened, happened);
});

test("all hear one who joins, speaks and leaves, also those to whom it never connected", async () => {
  const world = new SimRoom();
  const members = await world.gather(5);
  for (let visit = 0; visit < 8; visit++) {
    const guest = world.join();
    await world.settle(guest.room.ready.then(() => guest.say(visit)).then(guest.room.leave));
    await world.run(10 * second);
  }
  assert.deepEqual(
    members.map(({ values }) => values.join("")),
    Array(5).fill("01234567"),
  );
});

test("listeners and handlers that are added after `ready` get what came before it", async () => {
  const world = new SimRoom();
  const members = await world.gather(4);
  const { room } = world.join();
  const seen: unknown[] = [];
  for (const member of members)
    member.room.on("join", async ({ id }) => {
      if (id !== room.self.id) return;
      void member.room.topic("greeting").send("hello", { to: id });
      seen.push(await member.room.ask(id, "name").catch(({ code }) => code));
    });
  void room.ready.then(() => {
    room.topic("greeting").on("message", (value) => seen.push(value));
    room.answer("name", () => "Ada");
  });
  await world.run(10 * second);
  assert.deepEqual(seen.sort(), [...Array(4).fill("Ada"), ...Array(4).fill("hello")]);
});

test("two newcomers that meet each other first are both refused by a full room", async () => {
  const world = new SimRoom();
  const pair = (latencyMs: number) =>
    [1, 2].map(() => Object.assign(world.join({ maxMembers: 2 }), { latencyMs }));
  pair(100);
  await world.gather(0);
  pair(10);
  await world.run(10 * second);
  assert.deepEqual(
    world.members.map(({ room }) => room.status),
    ["joined", "joined", "left", "left"],
  );
});

test("a handler that leaves the room still answers", async () => {
  const world = new SimRoom();
  const [one, other] = await world.gather(2);
  other.room.answer("quit", async () => {
    void other.room.leave();
    return "bye";
  });
  assert.equal(await world.settle(one.room.ask(other.id, "quit")), "bye");
});

test("a newcomer keeps to its own limit where the members have none", async () => {
  const world = new SimRoom();
  await world.gather(2);
  await world.settle(world.join({ maxMembers: 3 }).room.ready);
  await world.run(2 * second);
  await assert.rejects(world.settle(world.join({ maxMembers: 3 }).room.ready), { code: "room-full" });
});
