import assert from "node:assert/strict";
import { test } from "node:test";
import { fullTest } from "../../support/full.ts";
import { type EventSettings, eventWorld } from "./event-world.ts";
import { measure } from "./measure.ts";
import { Show } from "./show.ts";

function run(viewers: number, settings: EventSettings, hasPeers = true) {
  const world = eventWorld({ seed: 1, viewers, hasPeers }, settings);
  const show = new Show(world);
  return { ...measure(show, world.span), players: show.players.map(({ player }) => player) };
}

for (const hashes of ["service", "manifest"] as const)
  fullTest(
    `an origin for two copies serves six viewers the best rendition, with hashes from a ${hashes}`,
    () => {
      const { offload, players, stallRatio } = run(6, { hashes, scripts: "origin" });
      assert.ok(offload >= 0.7, `${offload}`);
      assert.ok(stallRatio < 0.01, `${stallRatio}`);
      for (const { renditions } of players) assert.deepEqual(renditions.slice(-5), [2, 2, 2, 2, 2]);
    },
  );

test("without Rivulet it does not", () => {
  assert.ok(run(6, { scripts: "origin" }, false).topShare < 0.1);
});

test("where the origin cannot send one copy of the best rendition, viewers still gain, and do not flap", () => {
  const settings = { originMbit: 1.2, seconds: 240 };
  const { players, offload, meanMbit } = run(3, settings);
  assert.ok(offload > 0.25, `${offload}`);
  assert.ok(meanMbit > 1.25 * run(3, settings, false).meanMbit, `${meanMbit}`);
  for (const { renditions, downSwitches } of players) assert.ok(downSwitches <= 4, renditions.join(""));
});

fullTest("a large audience of distant peers keeps the best rendition of a fast origin", () => {
  const { offload, topShare, stallRatio } = run(30, { homes: "far", originMbit: 200 });
  assert.ok(offload > 0.15 && topShare >= 0.8 && stallRatio === 0, `${offload} ${topShare} ${stallRatio}`);
});

fullTest("200 viewers who join within a minute play the best rendition from an origin for ten", () => {
  const { offload, topShare, stallRatio } = run(200, {});
  assert.ok(offload >= 0.9 && topShare >= 0.9 && stallRatio <= 0.01, `${offload} ${topShare} ${stallRatio}`);
});
