import assert from "node:assert/strict";
import { test } from "node:test";
import { seedsOf } from "#test/support/seeds.ts";
import { chaos } from "./chaos.ts";

function survives(seed: number): void {
  const world = chaos(seed);
  assert.equal(world.wanting.length, 0, "a want never completed");
  // Only an origin error may fail a want.
  if (world.origin.options.outages.length === 0)
    for (const { failure } of world.consumers) assert.equal(failure, undefined);
}

for (const seed of seedsOf({ quick: 0 }))
  test(`under random faults, every remaining peer gets its bytes or an error, seed ${seed}`, () =>
    survives(seed));

test("seed 26: the limit of origin fetches holds for all contents together", () => survives(26));
test("seed 40: the limit of unverified bytes holds for all contents together", () => survives(40));
