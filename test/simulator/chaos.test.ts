import assert from "node:assert/strict";
import { test } from "node:test";
import { casesOf, isFull } from "#test/support/full.ts";
import { chaos } from "./chaos.ts";

function survives(seed: number): void {
  const world = chaos(seed);
  assert.equal(world.wanting.length, 0, `seed ${seed}: a want never completed`);
  // Only an origin error may fail a want.
  if (world.origin.options.outages.length === 0)
    for (const { failure } of world.consumers) assert.equal(failure, undefined, `seed ${seed}`);
}

const SEEDS_PER_TEST = isFull ? 10 : 2;

for (const first of casesOf([0, 10, 20, 30, 40, 50, 60, 70])) {
  test(`under random faults, every remaining peer gets its bytes or an error (seeds ${first}–${first + SEEDS_PER_TEST - 1})`, () => {
    for (let seed = first; seed < first + SEEDS_PER_TEST; seed++) survives(seed);
  });
}

test("seed 26: the limit of origin fetches holds for all contents together", () => survives(26));
test("seed 40: the limit of unverified bytes holds for all contents together", () => survives(40));
