import assert from "node:assert/strict";
import { test } from "node:test";
import { minute, second } from "#sdk/base/time.ts";
import { deferred } from "#sdk/platform/timers.ts";
import { type Applicant, newMemberKey } from "#sdk/room/index.ts";
import { SimRoom } from "#test/simulator/room/world.ts";
import { casesOf } from "#test/support/full.ts";

const ids = (members: readonly { id: string }[]) => members.map(({ id }) => id);

/** A full room of this size, whose last member has a stored key. */
async function fullRoom(size: number, maxMembers = size) {
  const world = new SimRoom({ hasRealKeys: true });
  const key = await newMemberKey();
  const others = Array.from({ length: size - 1 }, () => world.join({ maxMembers }));
  await world.gather(0);
  const first = world.join({ maxMembers, key });
  await world.gather(0);
  return { world, others, first, comeBack: () => world.join({ maxMembers, key }) };
}

for (const size of casesOf([2, 4])) {
  test(`after a crash a member with its key takes its own place in a room for ${size}, and nobody else does`, async () => {
    const { world, others, first, comeBack } = await fullRoom(size);
    let most = 0;
    for (const { room } of others) room.on("join", () => (most = Math.max(most, room.members.size)));
    first.sleep();
    const again = comeBack();
    await world.settle(again.room.ready, 5 * second);
    const stranger = world.join({ maxMembers: size });
    await assert.rejects(world.settle(stranger.room.ready), { code: "room-full" });
    await world.run(3 * second);
    for (const { room, leaves } of others)
      assert.deepEqual([ids(leaves), room.members.has(again.id)], [[first.id], true]);
    await world.run(1 * minute);
    assert.deepEqual([again.room.status, again.room.members.size, again.problems], ["joined", size - 1, []]);
    if (size === 2) assert.equal(most, 1);
  });

  test(`a second tab takes the first one's place in a full room for ${size}, and the first is told`, async () => {
    const { world, others, first, comeBack } = await fullRoom(size);
    const again = comeBack();
    await world.run(30 * second);
    assert.deepEqual([first.room.status, first.problems], ["left", ["room-full"]]);
    for (const { room } of [...others, again])
      assert.deepEqual([room.status, room.members.size], ["joined", size - 1]);
  });
}

test("with room to spare a crashed visit leaves soon after the next has come, and a living one stays", async () => {
  const { world, others, first, comeBack } = await fullRoom(2, 9);
  const tab = comeBack();
  await world.run(30 * second);
  assert.deepEqual(others[0]?.leaves, []);
  tab.sleep();
  comeBack();
  await world.run(7 * second);
  assert.deepEqual([ids(others[0]?.leaves ?? []), first.room.status], [[tab.id], "joined"]);
});

test("a refused newcomer is told, gets nothing of the room, and is seen by nobody", async (context) => {
  const reported = context.mock.method(console, "error", () => {});
  const world = new SimRoom();
  const asked: Applicant[] = [];
  const admit = async (applicant: Applicant) => {
    asked.push(applicant);
    if (applicant.state.name === "throws") throw new Error("the page's own");
    return applicant.state.name as boolean;
  };
  const members = [1, 2].map(() => world.join({ admit, state: { name: true } }));
  await world.gather(0);
  assert.deepEqual(ids(asked).sort(), ids(members).sort());
  for (const name of [false, "truthy", "throws"]) {
    const stranger = world.join({ state: { name } });
    const types = new Set<string>();
    stranger.onFrame = ({ type }) => type === "ping" || types.add(type);
    void stranger.say("let me in").catch(() => {});
    void members[0]?.say("secret");
    await assert.rejects(world.settle(stranger.room.ready), { code: "not-admitted" });
    await world.run(10 * second);
    assert.deepEqual([[...types], stranger.room.status], [["hello", "wait", "full"], "left"]);
    assert.deepEqual([asked.at(-1)?.id, asked.at(-1)?.key], [stranger.id, stranger.room.self.key]);
  }
  for (const { joins, values, problems } of members)
    assert.deepEqual([joins.length, values.includes("let me in"), problems], [1, false, []]);
  assert.ok(reported.mock.callCount() > 0);
});

for (const isAdmitted of [true, false])
  test(`a newcomer waits on one connection while a person takes a minute to say ${isAdmitted}`, async () => {
    const world = new SimRoom();
    const { promise, resolve } = deferred();
    let calls = 0;
    const admit = () => {
      calls++;
      return promise.then(() => isAdmitted);
    };
    const host = world.join({ admit });
    await world.gather(0);
    const guest = world.join();
    const said = guest.say("first words").catch(({ code }) => code);
    await world.run(30 * second);
    guest.room.setState({ name: "Ada" });
    void host.say("Shall we let her in?");
    await world.run(30 * second);
    assert.deepEqual([guest.room.status, host.joins, guest.connectionsMade], ["joining", [], 1]);
    resolve();
    await world.run(1 * second);
    assert.deepEqual(guest.values, []);
    assert.deepEqual(
      [await said, host.values, host.room.members.get(guest.id)?.state, guest.problems, calls],
      isAdmitted
        ? [undefined, ["first words"], { name: "Ada" }, [], 1]
        : ["destroyed", [], undefined, ["not-admitted"], 1],
    );
  });

test("the hook also decides on members that others relay, and their first messages are not lost", async () => {
  const world = new SimRoom();
  world.cut([
    [0, 2],
    [0, 3],
  ]);
  const admit = ({ state }: Applicant) =>
    new Promise<boolean>((resolve) => world.queue.after(5 * second, () => resolve(state.name !== "Eve")));
  const [host, relay] = [world.join({ admit }), world.join()];
  await world.gather(0);
  const [ada, eve] = [world.join(), world.join({ state: { name: "Eve" } })];
  for (const { room } of [ada, eve]) void room.topic("chat").send("hello");
  await world.until(() => host.joins.length === 2);
  await world.run(1 * second);
  assert.deepEqual(host.values, ["hello"]);
  await world.run(30 * second);
  assert.deepEqual([host.joins, host.values], [[relay.id, ada.id], ["hello"]]);
});

test("a newcomer's refusal does not end the room for one who was there, nor does a later one by an earlier member", async () => {
  const world = new SimRoom();
  const [host] = await world.gather(1);
  const picky = world.join({ admit: () => false });
  await world.settle(picky.room.ready);
  const guest = world.join();
  world.cut([[1, 2]]);
  await world.run(20 * second);
  host.alter = (frame) => [frame.type === "ping" ? { type: "full", reason: Uint8Array.of(1) } : frame];
  await world.run(5 * second);
  assert.deepEqual(
    [
      host.room.status,
      host.problems,
      picky.joins,
      guest.room.status,
      guest.problems.includes("not-admitted"),
    ],
    ["joined", ["not-admitted"], [], "joined", true],
  );
});

test("a member that does not respond stays while `keepAlive` says so, and gets its messages afterwards", async () => {
  const world = new SimRoom();
  const [paused, other, third] = await world.gather(3);
  let isAlive = true;
  other.room.keepAlive((id) => isAlive && id === paused.id);
  paused.sleep();
  const sent = other.say("meanwhile", paused);
  await world.run(5 * minute);
  assert.deepEqual([other.leaves, ids(third.leaves)], [[], [paused.id]]);
  paused.wake();
  await world.settle(sent, 10 * second);
  assert.deepEqual([paused.values, other.joins.length], [["meanwhile"], 2]);
  paused.sleep();
  await world.run(1 * minute);
  isAlive = false;
  await world.until(() => other.leaves.length === 1, 7 * second);
});

test("newcomers that wait form no room of their own, and keep no invited member out", async () => {
  const world = new SimRoom();
  const { promise, resolve } = deferred();
  const asked = new Set<string>();
  const admit = ({ id, state }: Applicant) =>
    asked.add(id) && (state.isInvited === true || promise.then(() => false));
  const host = world.join({ admit, maxMembers: 2 });
  const waiting = [];
  for (let count = 0; count < 18; count++) {
    await world.run(5 * second);
    waiting.push(world.join({ maxMembers: 2 }));
  }
  await world.run(10 * second);
  assert.deepEqual([asked.size, ids(waiting.filter(({ room }) => room.status !== "joining"))], [18, []]);
  const friend = world.join({ admit: ({ id }) => id === host.id, maxMembers: 2, state: { isInvited: true } });
  await world.settle(friend.room.ready, 10 * second);
  resolve();
  for (const { room } of waiting) await assert.rejects(world.settle(room.ready));
  assert.deepEqual([host.joins, friend.joins, friend.room.status], [[friend.id], [host.id], "joined"]);
});

test("a newcomer keeps waiting while a dialog in the hook pauses the member's page", async () => {
  const world = new SimRoom();
  const { promise, resolve } = deferred();
  const host = world.join({ admit: () => promise.then(() => false) });
  await world.gather(0);
  const guest = world.join();
  await world.run(3 * second);
  host.sleep();
  await world.run(40 * second);
  assert.equal(guest.room.status, "joining");
  resolve();
  host.wake();
  await assert.rejects(world.settle(guest.room.ready, 10 * second), { code: "not-admitted" });
});
