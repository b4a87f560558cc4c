import assert from "node:assert/strict";
import { test } from "node:test";
import { second } from "#sdk/base/time.ts";
import { isFull } from "#test/support/full.ts";
import { crowd, figures, seeder, summary } from "./scenarios.ts";
import { simContent } from "./sim-content.ts";
import { World } from "./world.ts";

/** The film's megabytes, and who wants it. */
const [MB, VISITORS] = isFull ? [20, 60] : [8, 20];
const FILM = simContent(1, [MB * 1e6]);

function crowded(seed: number, count: number): World {
  const world = new World({ seed });
  crowd(world, FILM, { count, withinMs: 5 * second });
  return world;
}

test(`${VISITORS} visitors within 5 s all get ${MB} MB, and fewer than 1 in 10 copies leaves the origin`, (context) => {
  const world = crowded(1, VISITORS);
  world.settle(120 * second);
  const measured = figures(world, FILM);
  context.diagnostic(summary(measured));
  assert.equal(world.consumers.filter(({ doneAt }) => doneAt !== undefined).length, VISITORS);
  // The committee shares the work for all, once gossip has told of it; before, each knows 8 to 12 others. And hedges.
  assert.ok(measured.copies < VISITORS / 10, summary(measured));
  assert.ok(measured.peerWaste < 0.12 && measured.originWaste * measured.copies < 0.6, summary(measured));
  // First bytes may wait for peers, but not much longer than was agreed.
  for (const { firstByteAt, startedAt, want } of world.consumers)
    assert.ok((firstByteAt ?? 0) - startedAt < want.deadline.firstByteMs + 1 * second);
});

test(`${VISITORS} visitors of whom 5 % lose each connection every 5 s all get ${MB} MB, no verified piece twice`, (context) => {
  const world = crowded(2, VISITORS);
  for (let at = 5; at < 60; at += 5) world.queue.at(at * second, () => world.cutLinks(0.05));
  world.settle(120 * second);
  context.diagnostic(summary(figures(world, FILM)));
  assert.equal(world.consumers.filter(({ doneAt }) => doneAt !== undefined).length, VISITORS);
  const pieces = world.events.filter(({ type }) => type === "piece");
  assert.equal(pieces.length, VISITORS * FILM.geometry.pieceCount);
});

test("one seed tells one story, another seed another", () => {
  const hashes = [3, 3, 4].map((seed) => {
    const world = crowded(seed, isFull ? 8 : 3);
    world.settle(120 * second);
    return world.trace.hash;
  });
  assert.equal(hashes[0], hashes[1]);
  assert.notEqual(hashes[0], hashes[2]);
});

test("visitors come and go: whoever stays gets everything", () => {
  const world = crowded(5, isFull ? 24 : 10);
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

test("a crowd for two upload slots is choked by turns, and all get everything from each other", () => {
  const world = new World({ seed: 6 });
  const engine = { uploadSlots: 2 };
  seeder(world, FILM, { engine, line: { upBytesPerSecond: 5e6, downBytesPerSecond: 5e6, latencyMs: 20 } });
  world.run(1 * second);
  for (let i = 0; i < 10; i++) {
    const host = world.join({ engine });
    host.add(FILM);
    host.want(FILM, { deadline: { firstByteMs: 60 * second, minBytesPerSecond: 100_000 } });
  }
  world.settle(300 * second);
  assert.equal(world.wanting.length, 0);
  const measured = figures(world, FILM);
  assert.ok(measured.offload > 0.9, summary(measured));
  assert.ok(world.hosts.some(({ watch }) => (watch?.chokes ?? 0) > 0));
});
