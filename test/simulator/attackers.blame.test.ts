import assert from "node:assert/strict";
import { test } from "node:test";
import { KIB } from "#sdk/base/bytes.ts";
import { second } from "#sdk/base/time.ts";
import { seedsOf } from "#test/support/seeds.ts";
import { link, seeder, visitor } from "./scenarios.ts";
import { simContent } from "./sim-content.ts";
import { World } from "./world.ts";

/** Pieces of sixteen chunks, so that several peers may send parts of one. */
const COARSE = simContent(2, [16_000_000], 1024 * KIB);

for (const seed of seedsOf())
  test(`of many senders only the corrupt ones are banned, whichever finished the piece, seed ${seed}`, () => {
    const world = new World({ seed });
    const poisoners = [0.3, 0.05].map(
      (corruptShare) => seeder(world, COARSE, { link: link(20, 50), corruptShare }).peer,
    );
    for (let i = 0; i < 3; i++) seeder(world, COARSE, { link: link(2 + i, 50) });
    world.run(second);
    const deadline = { firstByteMs: 20 * second, minBytesPerSecond: 200_000 };
    const { host, consumer } = visitor(world, COARSE, { link: link(50, 50), deadline });
    for (const at of [3, 4, 5]) world.queue.at(at * second, () => world.dropConnections(0.3));
    world.settle(120 * second);
    assert.ok(consumer.doneAt !== undefined);
    const banned = host.events.flatMap((event) => (event.type === "peer-banned" ? [event.peer] : []));
    assert.ok(banned.length > 0);
    for (const peer of banned) assert.ok(poisoners.includes(peer));
  });
