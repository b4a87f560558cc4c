import assert from "node:assert/strict";
import { test } from "node:test";
import { minute, second } from "#sdk/base/time.ts";
import { type SimMember, SimRoom } from "#test/simulator/room/world.ts";
import { fullTest } from "#test/support/full.ts";

const isDirect = (one: SimMember, other: SimMember) => one.room.members.get(other.id)?.direct;
const endOf = (one: SimMember, other: SimMember) => [...one.ends].find((end) => end.other?.device === other);
const upTo = (count: number) => [...Array(count).keys()];

fullTest("twelve members all connect to each other, once; the thirteenth to five of them", async () => {
  const world = new SimRoom();
  const members = await world.gather(12, 300);
  assert.deepEqual(
    members.map(({ ends, connectionsMade }) => [ends.size, connectionsMade]),
    Array(12).fill([11, 11]),
  );
  assert.equal((await world.gather(1)).at(-1)?.ends.size, 5);
});

test("a large message goes on where it was when its relay vanishes", async () => {
  const world = new SimRoom();
  world.cut([[0, 1]]);
  const [one, other, ...relays] = await world.gather(4);
  const bytes = world.randomBytes(2_000_000);
  const sent = Promise.all([one.say(bytes), one.say(bytes, other)]);
  await world.run(2 * second);
  assert.deepEqual(other.values, []);
  relays.sort((a, b) => b.sentBytes - a.sentBytes)[0].sleep();
  await world.settle(sent);
  await world.run(10 * second);
  assert.deepEqual(other.values, [bytes, bytes]);
});

test("a member that vanishes is seen to leave within 20 s, and one that sends bye immediately, also behind a relay", async () => {
  const world = new SimRoom();
  world.cut([
    [0, 1],
    [0, 2],
  ]);
  const [far, polite, vanishing, near] = await world.gather(4);
  void polite.room.leave();
  await world.until(() => [far, near].every(({ leaves }) => leaves[0]?.id === polite.id), 1 * second);
  vanishing.sleep();
  await world.until(() => [far, near].every(({ leaves }) => leaves[1]?.id === vanishing.id), 20 * second);
});

test("after a short loss of the network nobody has left, and nothing is missing", async () => {
  const world = new SimRoom();
  const [one, other, third] = await world.gather(3);
  one.isOnline = false;
  const sent = Promise.all([one.say("to all"), one.say("to one", other), other.say("back", one)]);
  await world.run(4 * second);
  one.isOnline = true;
  await world.settle(sent);
  await world.run(20 * second);
  assert.deepEqual(
    [one.values, other.values.sort(), third.values],
    [["back"], ["to all", "to one"], ["to all"]],
  );
  assert.deepEqual(
    world.members.flatMap(({ leaves }) => leaves),
    [],
  );
});

test("after a minute of sleep a member is back as itself, and hears what was said to all", async () => {
  const world = new SimRoom();
  const [sleeper, other] = await world.gather(2);
  sleeper.sleep();
  await assert.rejects(world.settle(other.say("unheard", sleeper)), { code: "member-left" });
  void other.say("meanwhile");
  await world.run(1 * minute);
  sleeper.wake();
  await world.until(() => other.joins.length === 2 && sleeper.heard.length > 0, 5 * second);
  await world.settle(other.say("awake?", sleeper));
  assert.deepEqual(
    [other.joins, sleeper.values],
    [
      [sleeper.id, sleeper.id],
      ["meanwhile", "awake?"],
    ],
  );
});

test("after a long sleep a member is told that it has missed messages, and hears the next", async () => {
  const world = new SimRoom();
  const [sleeper, other] = await world.gather(3);
  sleeper.sleep();
  void other.say("too old");
  await world.run(5 * minute);
  sleeper.wake();
  await world.until(() => sleeper.problems.length > 0, 20 * second);
  void other.say("new");
  await world.run(30 * second);
  void other.say("newer");
  await world.run(1 * second);
  assert.deepEqual([sleeper.values, sleeper.problems], [["new", "newer"], ["messages-lost"]]);
});

test("without the server a neighbour introduces a pair again, and a newcomer waits for the server", async () => {
  const world = new SimRoom();
  const [one, other] = await world.gather(3);
  world.isServerUp = false;
  const newcomer = world.join();
  await world.run(2 * second);
  endOf(one, other)?.fail();
  await world.until(() => isDirect(one, other) === false);
  await world.until(() => isDirect(one, other) === true, 10 * second);
  assert.deepEqual(
    [one.room.status, one.problems, newcomer.problems],
    ["no-server", [], ["connection-failed"]],
  );
  world.isServerUp = true;
  await world.until(() => newcomer.room.members.size === 3 && one.room.status === "joined", 10 * second);
});

fullTest("two halves that could not reach each other become one room", async () => {
  const world = new SimRoom();
  world.cut(upTo(8).flatMap((one) => upTo(8).map((other) => [one, other + 8] as const)));
  const members = upTo(16).map(() => world.join());
  await world.run(1 * minute);
  assert.deepEqual(
    members.map(({ room }) => room.members.size),
    Array(16).fill(7),
  );
  world.cut([]);
  await world.until(() => members.every(({ room }) => room.members.size === 15));
});

fullTest("a pair that cannot connect tries less and less often", async () => {
  const world = new SimRoom();
  world.cut([[0, 1]]);
  const [one] = await world.gather(3);
  await world.run(30 * minute);
  assert.ok(one.connectionsMade <= 30, `${one.connectionsMade} connections`);
});

test("two who are alone and cannot connect are told that a TURN server helps", async () => {
  const world = new SimRoom();
  world.cut([[0, 1]]);
  const members = [world.join(), world.join()];
  await world.settle(Promise.all(members.map(({ room }) => room.ready)));
  await world.run(2 * second);
  assert.deepEqual(
    members.map(({ problems }) => problems),
    [["connection-failed"], ["connection-failed"]],
  );
});

test("a member whose connections all break for a moment is not told that it needs TURN", async () => {
  const world = new SimRoom();
  const members = await world.gather(3);
  const [one] = members;
  for (const end of [...one.ends]) end.fail();
  // The dials that follow break too, once their SDP is exchanged.
  world.cut([
    [0, 1],
    [0, 2],
  ]);
  await world.run(1 * second);
  world.cut([]);
  for (const end of [...world.ends.values()]) if (end.device === one) end.fail();
  await world.run(30 * second);
  assert.deepEqual(
    members.map(({ problems, leaves }) => [...problems, ...leaves]),
    [[], [], []],
  );
});

test("two who lose the member between them are told that a TURN server helps", async () => {
  const world = new SimRoom();
  const [one, other, between] = await world.gather(3);
  world.cut([[0, 1]]);
  endOf(one, other)?.fail();
  await world.settle(between.room.leave());
  await world.run(1 * minute);
  assert.ok([one, other].some(({ problems }) => problems.includes("connection-failed")));
});

test("one who leaves at any moment of connecting is no problem for the other", async () => {
  const world = new SimRoom();
  const [host] = await world.gather(1);
  for (let stayMs = 0; stayMs < 2.5 * second; stayMs += 50) {
    const { room } = Object.assign(world.join(), { latencyMs: 40 });
    await world.run(stayMs);
    await world.settle(room.leave());
  }
  await world.run(1 * minute);
  assert.ok(host.joins.length > 0);
  assert.deepEqual([host.problems, host.room.members.size], [[], 0]);
});

test("one who wakes up does not bring back another that vanished with it", async () => {
  const world = new SimRoom();
  const [one, sleeper, dead] = await world.gather(3);
  for (const member of [sleeper, dead]) member.sleep();
  await world.run(1 * minute);
  sleeper.wake();
  await world.run(30 * second);
  assert.deepEqual(one.joins.slice(2), [sleeper.id]);
});

test("over 1 Mbit/s a large message is sent once to each, and before its sender leaves", async () => {
  const world = new SimRoom();
  const [slow, ...others] = await world.gather(5);
  slow.upBytesPerSecond = 125_000;
  await world.settle(slow.say(new Uint8Array(2_000_000)).then(slow.room.leave), 2 * minute);
  await world.run(10 * second);
  assert.deepEqual(
    others.map(({ heard }) => heard.length),
    [1, 1, 1, 1],
  );
  assert.ok(slow.sentBytes < 1.05 * 8_000_000, `${slow.sentBytes} bytes`);
});
