import assert from "node:assert/strict";
import { test } from "node:test";
import { casesOf, fullTest } from "../../support/full.ts";
import { type EventSettings, eventWorld, FULL_ORIGIN_KBIT } from "./event-world.ts";
import { mean, measure } from "./measure.ts";
import { Show } from "./show.ts";

function run(viewers: number, settings: EventSettings, hasPeers = true, seed = 1) {
  const world = eventWorld({ seed, viewers, hasPeers }, { kbit: FULL_ORIGIN_KBIT, ...settings });
  const show = new Show(world);
  return { ...measure(show, world.span), players: show.players.map(({ player }) => player) };
}

for (const hashes of casesOf(["service", "manifest"] as const))
  test(`an origin for two copies serves six viewers the best rendition, with hashes from a ${hashes}`, () => {
    const { offload, players, stallRatio } = run(6, { hashes, scripts: "origin" });
    assert.ok(offload >= 0.7, `${offload}`);
    assert.ok(stallRatio < 0.01, `${stallRatio}`);
    for (const { renditions } of players) assert.deepEqual(renditions.slice(-5), [2, 2, 2, 2, 2]);
  });

test("without Rivulet it does not", () => {
  assert.ok(run(6, { scripts: "origin" }, false).topShare < 0.1);
});

fullTest(
  "where the origin cannot send one copy of the best rendition, viewers still gain, and do not flap",
  () => {
    const settings = { originMbit: 1.2, seconds: 240 };
    // With three viewers, single seeds have offloads from 0.24 to 0.44, and 1.2 to 2.1 times the plain bit rate.
    const runs = (hasPeers: boolean) => [1, 2, 3, 4, 5].map((seed) => run(3, settings, hasPeers, seed));
    const [shared, plain] = [runs(true), runs(false)];
    const offload = mean(shared.map((one) => one.offload));
    const gain = mean(shared.map((one) => one.meanMbit)) / mean(plain.map((one) => one.meanMbit));
    assert.ok(offload > 0.25 && gain > 1.4, `${offload}, ${gain}`);
    for (const { renditions, downSwitches } of shared[0]?.players ?? [])
      assert.ok(downSwitches <= 4, renditions.join(""));
  },
);

fullTest("a live audience that joins one by one does not become a chain", () => {
  const { players } = run(80, { kbit: [100], originMbit: 100, seconds: 45 });
  const hops = new Map(players.slice(0, 1).map(({ host }) => [host, 0]));
  for (const [host, count] of hops)
    for (const other of host.connections.open) if (!hops.has(other)) hops.set(other, count + 1);
  assert.equal(hops.size, 80);
  assert.ok(Math.max(...hops.values()) <= 4, `${Math.max(...hops.values())} hops`);
});
