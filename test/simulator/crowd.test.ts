import assert from "node:assert/strict";
import { test } from "node:test";
import { second } from "#sdk/base/time.ts";
import { fullTest, isFull } from "#test/support/full.ts";
import { crowd, metrics, seeder, summary } from "./scenarios.ts";
import { simContent } from "./sim-content.ts";
import { World } from "./world.ts";

const VISITORS = 16;
const VIDEO = simContent(1, [8_000_000]);

function crowded(seed: number, count: number): World {
  const world = new World({ seed });
  crowd(world, VIDEO, { count, withinMs: 5 * second });
  return world;
}

fullTest("visitors who come within 5 s all finish, and wait for peers not much past their deadline", () => {
  const world = crowded(1, VISITORS);
  world.settle(120 * second);
  assert.equal(world.consumers.filter(({ doneAt }) => doneAt !== undefined).length, VISITORS);
  for (const { firstByteAt, startedAt, want } of world.consumers) {
    assert.ok("firstByteMs" in want.deadline);
    assert.ok((firstByteAt ?? 0) - startedAt < want.deadline.firstByteMs + 1 * second);
  }
});

fullTest(
  "visitors who lose 5 % of their connections each second all finish, and get no verified piece twice",
  () => {
    const world = crowded(2, VISITORS);
    for (let at = 5; at < 60; at++) world.queue.at(at * second, () => world.dropConnections(0.05));
    world.settle(120 * second);
    assert.equal(world.consumers.filter(({ doneAt }) => doneAt !== undefined).length, VISITORS);
    const pieces = world.events.filter(({ type }) => type === "piece");
    assert.equal(pieces.length, VISITORS * VIDEO.geometry.pieceCount);
  },
);

test("the same seed gives the same trace, and another seed a different one", () => {
  const hashes = [3, 3, 4].map((seed) => {
    const world = crowded(seed, isFull ? 8 : 3);
    world.settle(120 * second);
    return world.trace.hash;
  });
  assert.equal(hashes[0], hashes[1]);
  assert.notEqual(hashes[0], hashes[2]);
});

fullTest("under churn, every remaining visitor finishes", () => {
  const world = crowded(5, 24);
  for (let at = 6; at < 30; at += 2) {
    world.queue.at(at * second, () => {
      const here = world.hosts.filter(({ hasLeft }) => !hasLeft);
      const leaver = here[world.random.below(here.length)];
      if (leaver && here.length > 6) world.leave(leaver);
    });
  }
  world.settle(120 * second);
  for (const { hasLeft, consumers } of world.hosts)
    if (!hasLeft) for (const { doneAt } of consumers) assert.notEqual(doneAt, undefined);
});

fullTest("with two upload slots, peers are choked in turn and still get everything from each other", () => {
  const video = simContent(1, [20_000_000]);
  const world = new World({ seed: 6 });
  const engine = { uploadSlots: 2 };
  seeder(world, video, { engine, link: { upBytesPerSecond: 5e6, downBytesPerSecond: 5e6, latencyMs: 20 } });
  world.run(1 * second);
  for (let i = 0; i < 10; i++) {
    const host = world.join({ engine });
    host.add(video);
    host.want(video, { deadline: { firstByteMs: 60 * second, minBytesPerSecond: 100_000 } });
  }
  world.settle(300 * second);
  assert.equal(world.wanting.length, 0);
  const measured = metrics(world, video);
  assert.ok(measured.offload > 0.9, summary(measured));
  assert.ok(world.hosts.some(({ checker }) => (checker?.chokes ?? 0) > 0));
});
