import assert from "node:assert/strict";
import { test } from "node:test";
import { second } from "#sdk/base/time.ts";
import { ENGINE_DEFAULTS } from "#sdk/engine/options.ts";
import { casesOf, fullTest } from "#test/support/full.ts";
import { seeder, visitor } from "./scenarios.ts";
import { simContent } from "./sim-content.ts";
import type { SimHost } from "./sim-host.ts";
import { World } from "./world.ts";

const FILE = simContent(1, [500_000]);
const OFFICE = { network: "office" };

/** The tracker ranks peers as the server does by default. */
const rankingWorld = (seed: number): World =>
  new World({ seed, tracker: { randomShare: 0.3 }, options: { checked: false } });

/** It has the content open but wants none of it, so its connections are idle. */
function idler(world: World, network: string): SimHost {
  const host = world.join({ network });
  host.add(FILE);
  return host;
}

for (const far of casesOf([100, 15])) {
  test(`each of eight visitors dials the one holder in its network, beside ${far} far ones`, () => {
    const world = rankingWorld(1);
    for (let i = 0; i < far; i++) seeder(world, FILE, { network: "abroad" });
    const neighbour = seeder(world, FILE, OFFICE);
    world.run(5 * second);
    for (let i = 0; i < 8; i++) {
      const { host } = visitor(world, FILE, OFFICE);
      world.run(world.queue.now + 2 * second);
      assert.ok(host.connections.isOpen(neighbour.peer), `visitor ${i}`);
      world.leave(host);
    }
  });
}

fullTest("a full seeder frees a slot for a nearby peer, and keeps it while newcomers evict others", () => {
  const world = rankingWorld(2);
  const source = seeder(world, FILE, OFFICE);
  const arrive = (network: string): SimHost => {
    const host = idler(world, network);
    world.run(world.queue.now + 3 * second);
    return host;
  };
  for (let i = 0; i < 16; i++) arrive(`home ${i}`);
  // Neighbours report their connections once a minute.
  world.run(world.queue.now + 60 * second);
  assert.equal(source.connections.open.length, ENGINE_DEFAULTS.maxConnections);
  const near = arrive(OFFICE.network);
  assert.ok(source.connections.isOpen(near.peer));
  const others = source.connections.open.filter((host) => host !== near);
  for (let i = 16; i < 70; i++) {
    arrive(`home ${i}`);
    assert.ok(source.connections.isOpen(near.peer), `after newcomer ${i}`);
  }
  assert.ok(others.filter((host) => !source.connections.isOpen(host.peer)).length >= 6);
});

fullTest(
  "four networks of thirty peers form one swarm, with a third of its connections or more between them",
  () => {
    const world = rankingWorld(3);
    const networkOf = (host: SimHost): number => host.index % 4;
    for (let i = 0; i < 120; i++) {
      idler(world, `network ${i % 4}`);
      world.run(world.queue.now + 10);
    }
    world.run(world.queue.now + 5 * second);
    const reached = new Set(world.hosts.slice(0, 1));
    for (const host of reached) for (const other of host.connections.open) reached.add(other);
    assert.equal(reached.size, 120);
    const isNear = world.hosts.flatMap((host) =>
      host.connections.open.map((to) => networkOf(to) === networkOf(host)),
    );
    const nearShare = isNear.filter(Boolean).length / isNear.length;
    assert.ok(nearShare < 2 / 3, `${nearShare}`);
  },
);
