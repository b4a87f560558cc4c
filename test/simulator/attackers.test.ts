import assert from "node:assert/strict";
import { test } from "node:test";
import { second } from "#sdk/base/time.ts";
import { fullTest } from "#test/support/full.ts";
import { DOWNLOAD, link, PAGE, seeder, visitor } from "./scenarios.ts";
import { simContent } from "./sim-content.ts";
import type { SimHost } from "./sim-host.ts";
import { World } from "./world.ts";

const FILE = simContent(1, [10_000_000]);
const FAST = { link: link(50, 50) };

function bannedBy(host: SimHost): string[] {
  return host.events.flatMap((event) => (event.type === "peer-banned" ? [event.peer] : []));
}

function requestFor(part: { readonly request: number; readonly offset: number; readonly length: number }) {
  return { type: "request", handle: 1, piece: 1, ...part } as const;
}

test("a peer that sends corrupt data is banned, and the page gets correct bytes", () => {
  const world = new World({ seed: 1 });
  const poisoner = seeder(world, FILE, { ...FAST, corruptShare: 1 });
  const honest = seeder(world, FILE, FAST);
  world.run(second);
  const { host, consumer } = visitor(world, FILE, FAST);
  world.settle(60 * second);
  // The simulated disk and consumer both throw on unverified data.
  assert.ok(consumer.doneAt !== undefined);
  assert.deepEqual(bannedBy(host), [poisoner.peer]);
  assert.ok(host.engine.peers(world.queue.now).some(({ peer }) => peer === honest.peer));
});

fullTest("a swarm with three corrupt peers completes, and no honest peer is banned", () => {
  const world = new World({ seed: 4 });
  const poisoners = [1, 2, 3].map(
    () => visitor(world, FILE, { ...FAST, corruptShare: 0.2 }).host.peer as string,
  );
  for (let i = 0; i < 12; i++) visitor(world, FILE, { ...FAST, deadline: DOWNLOAD });
  world.settle(120 * second);
  assert.equal(world.wanting.length, 0);
  const banned = world.hosts.flatMap(bannedBy);
  assert.ok(banned.length > 0);
  for (const peer of banned) assert.ok(poisoners.includes(peer));
});

test("a peer that sends invalid requests is banned", () => {
  const world = new World({ seed: 5 });
  const { host: victim } = visitor(world, FILE, FAST);
  world.run(second);
  const { host: attacker } = visitor(world, FILE, { ...FAST, deadline: PAGE });
  world.run(3 * second);
  assert.ok(attacker.connections.isOpen(victim.peer));
  for (let i = 0; i < 5; i++) {
    attacker.connections.send(victim.peer, requestFor({ request: 9000 + i, offset: 60_000, length: 60_000 }));
  }
  world.run(4 * second);
  assert.deepEqual(bannedBy(victim), [attacker.peer]);
  assert.ok(!attacker.connections.isOpen(victim.peer));
});

test("a peer that sends unrequested chunks is banned", () => {
  const world = new World({ seed: 6 });
  const { host: victim } = visitor(world, FILE, FAST);
  world.run(second);
  const { host: attacker } = visitor(world, FILE, FAST);
  world.run(3 * second);
  for (let i = 0; i < 5; i++) {
    const data = { byteLength: 65_536, content: FILE.content, piece: 1, offset: 0, good: false };
    attacker.connections.send(victim.peer, {
      type: "chunk",
      handle: 1,
      request: 4e6 + i,
      piece: 1,
      offset: 0,
      data,
    });
  }
  world.run(4 * second);
  assert.deepEqual(bannedBy(victim), [attacker.peer]);
});

test("a flood of requests fills the queue and no more", () => {
  const world = new World({ seed: 7 });
  const victim = seeder(world, FILE, { link: link(1, 50), engine: { maxQueuedUploads: 16 } });
  world.run(second);
  const { host: attacker } = visitor(world, FILE, FAST);
  world.run(2.5 * second);
  let reads = 0;
  const read = victim.disk.read.bind(victim.disk);
  victim.disk.read = (effect) => {
    reads++;
    read(effect);
  };
  for (let i = 0; i < 1000; i++) {
    attacker.connections.send(victim.peer, requestFor({ request: 5e6 + i, offset: 0, length: 65_536 }));
  }
  world.run(3.5 * second);
  assert.ok(reads <= 50, `${reads}`);
});
