import assert from "node:assert/strict";
import { test } from "node:test";
import { fullTest } from "../../support/full.ts";
import { eveningWorld } from "./evening-world.ts";
import { runWorld } from "./jobs.ts";

fullTest(
  "five viewers on uneven lines share a 4 Mbit/s stream at the plain player's bit rate, and never stall",
  () => {
    const world = { world: "evening", programme: "live", seed: 4, viewers: 5 } as const;
    const shared = runWorld({ ...world, hasPeers: true });
    const plain = runWorld({ ...world, hasPeers: false });
    assert.ok(shared.offload > 0, `${shared.offload}`);
    assert.ok(shared.meanMbit >= 0.99 * plain.meanMbit, `${shared.meanMbit} and ${plain.meanMbit} Mbit/s`);
    assert.equal(shared.stalls, 0);
  },
);

test("without fades, a seed has the same visits", () => {
  const world = { seed: 4, viewers: 5, hasPeers: true };
  const { visits } = eveningWorld(world);
  assert.ok(visits.every(({ viewer }) => viewer.fades?.length));
  assert.deepEqual(
    eveningWorld(world, { fades: "off" }).visits,
    visits.map((visit) => ({ ...visit, viewer: { ...visit.viewer, fades: [] } })),
  );
});
