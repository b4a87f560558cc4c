import assert from "node:assert/strict";
import { test } from "node:test";
import { isFull } from "#test/support/full.ts";
import { talkingRoom } from "./room.ts";

async function figuresOf(seed: number, peers: number) {
  const { figures } = await talkingRoom({ seed, peers, progress: () => {} });
  return Object.fromEntries(figures.map(({ name, value }) => [name, value]));
}

test("a fifth of a large room vanishes, and the others get every message in about one copy", async () => {
  const figures = await figuresOf(1, isFull ? 200 : 30);
  const { copies = 0, lost, repeated, lastLeaveSeconds = 99, mostNeighbours = 99 } = figures;
  assert.deepEqual({ lost, repeated }, { lost: 0, repeated: 0 });
  assert.ok(
    copies >= 1 && copies <= 1.3 && lastLeaveSeconds <= 20 && mostNeighbours <= 16,
    JSON.stringify(figures),
  );
});

test("the same seed gives the same room", async () => {
  assert.deepEqual(await figuresOf(2, 6), await figuresOf(2, 6));
});
