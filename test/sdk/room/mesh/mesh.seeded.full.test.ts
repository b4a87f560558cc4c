import assert from "node:assert/strict";
import { test } from "node:test";
import { shuffle } from "#sdk/base/random.ts";
import { second } from "#sdk/base/time.ts";
import { newMemberKey } from "#sdk/room/index.ts";
import { type SimMember, SimRoom } from "#test/simulator/room/world.ts";
import { seedsOf } from "#test/support/seeds.ts";

const isDirect = (one: SimMember, other: SimMember) => one.room.members.get(other.id)?.direct;
const upTo = (count: number) => [...Array(count).keys()];
const heardOf = (member: SimMember, author: SimMember) =>
  member.heard.filter(({ from }) => from === author.id).map(({ value }) => value);

/** More than the twelve that form a full mesh. */
const CROWD = 20;

for (const seed of seedsOf()) {
  test(`ten members with a fifth of the pairs cut hear each other exactly once while connections break, seed ${seed}`, async () => {
    const world = new SimRoom({ seed });
    world.cut(
      shuffle(
        upTo(10).flatMap((one) => upTo(one).map((other) => [one, other] as const)),
        world.random,
      ).slice(0, 9),
    );
    const members = await world.gather(10);
    assert.equal(
      members.flatMap((one) => members.filter((other) => isDirect(one, other) === false)).length,
      18,
    );
    for (const round of upTo(10)) {
      for (const one of members) {
        void one.say(round);
        for (const other of members) if (other !== one) void one.say(`${round}`, other);
      }
      await world.run(world.random.below(300));
      for (const end of shuffle(
        members.flatMap(({ ends }) => [...ends]),
        world.random,
      ).slice(0, 3))
        end.fail();
    }
    await world.run(15 * second);
    for (const one of members) {
      assert.deepEqual([one.leaves, one.problems], [[], []]);
      for (const other of members.filter((other) => other !== one)) {
        const heard = heardOf(one, other);
        assert.deepEqual(
          heard.filter((value) => typeof value === "number"),
          upTo(10),
        );
        assert.deepEqual(
          heard.filter((value) => typeof value === "string"),
          upTo(10).map(String),
        );
      }
    }
  });
}

for (const seed of seedsOf({ full: 1 })) {
  test(`${CROWD} who join together all hear the greeting of each who saw them join, seed ${seed}`, async () => {
    const world = new SimRoom({ seed });
    const members = upTo(CROWD).map(() => world.join());
    for (const { room } of members)
      room.on("join", ({ id }) => {
        void room.topic("chat").send(id);
        void room.topic("chat").send("private", { to: id });
      });
    await world.run(15 * second);
    for (const { id, values, problems } of members)
      assert.deepEqual(
        [id, "private"]
          .map((wanted) => values.filter((value) => value === wanted).length)
          .concat(problems.length),
        [CROWD - 1, CROWD - 1, 0],
      );
  });
}

for (const seed of seedsOf({ full: 1 })) {
  test(`in a room too large for a full mesh, a refusal and a second tab still arrive, seed ${seed}`, async () => {
    const world = new SimRoom({ seed, hasRealKeys: true });
    const key = await newMemberKey();
    const first = world.join({ key, maxMembers: 16, admit: ({ state }) => state.name !== "Eve" });
    for (let count = 0; count < 14; count++) world.join({ maxMembers: 16 });
    await world.gather(0);
    const eve = world.join({ state: { name: "Eve" } });
    await world.until(() => eve.room.status === "left", 15 * second);
    await world.run(10 * second);
    await world.settle(world.join({ maxMembers: 16 }).room.ready);
    await world.run(5 * second);
    const tab = world.join({ key, maxMembers: 16 });
    await world.run(30 * second);
    assert.deepEqual(
      [eve.problems, first.room.status, tab.room.status, tab.room.members.size],
      [["not-admitted"], "left", "joined", 15],
    );
  });
}
