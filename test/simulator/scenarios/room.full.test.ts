import assert from "node:assert/strict";
import { test } from "node:test";
import { talkingRoom } from "./room.ts";

async function metricsOf(seed: number, peers: number) {
  const { metrics } = await talkingRoom({ seed, peers, progress: () => {} });
  return Object.fromEntries(metrics.map(({ name, value }) => [name, value]));
}

test("a fifth of a room of 30 vanishes, and the others get every message in about one copy", async () => {
  const metrics = await metricsOf(1, 30);
  const { copies = 0, lost, repeated, lastLeaveSeconds = 99, maxNeighbours = 99 } = metrics;
  assert.deepEqual({ lost, repeated }, { lost: 0, repeated: 0 });
  assert.ok(
    copies >= 1 && copies <= 1.3 && lastLeaveSeconds <= 20 && maxNeighbours <= 16,
    JSON.stringify(metrics),
  );
});

test("the same seed gives the same room", async () => {
  assert.deepEqual(await metricsOf(2, 6), await metricsOf(2, 6));
});
