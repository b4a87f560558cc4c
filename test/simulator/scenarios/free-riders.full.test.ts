import assert from "node:assert/strict";
import { test } from "node:test";
import { minute } from "#sdk/base/time.ts";
import { casesOf, isFull } from "#test/support/full.ts";
import { percentile } from "../tool/percentile.ts";
import { freeRiderWorlds } from "./free-riders.ts";

/** One world says little: which contributor meets whom first moves its ninth decile by a tenth, either way. */
const SEEDS = casesOf([1, 2, 3, 4, 5, 6]);
const SIZE = isFull ? { peers: 40, bytes: 10_000_000 } : { peers: 20, bytes: 6_000_000 };
const CONTRIBUTORS = 0.7 * SIZE.peers;

/*
 * The scenario's goal is a tenth. What newcomers are given on credit weighs five times as much in 10 MB as in its 50: 1.19
 * was measured here, 1.07 to 1.38 from world to world, and free riders take 1.4 times as long. In the small world it is
 * 0.99 to 1.17; what free riders pay is lost there among lines of all kinds, and ../uploads.test.ts sees it on equal ones.
 */
test(`of ${SIZE.peers} viewers three in ten never upload: contributors are little slower than if all did`, (context) => {
  const worlds = SEEDS.map((seed) => freeRiderWorlds({ seed, ...SIZE, untilMs: 3 * minute }, () => {}));
  const slower = mean(worlds.map(({ contributorsP90OverNone }) => contributorsP90OverNone));
  const price = mean(
    worlds.map(({ ridden }) => percentile(ridden.othersMs, 0.5) / percentile(ridden.contributorsMs, 0.5)),
  );
  const summary = `contributors' p90 ${slower} of that without free riders, whose median is ${price} times theirs`;
  context.diagnostic(summary);
  for (const { ridden } of worlds) assert.equal(ridden.contributorsMs.length, CONTRIBUTORS);
  assert.ok(slower <= 1.25, summary);
  if (isFull) assert.ok(price >= 1.2, summary);
});

function mean(values: readonly number[]): number {
  return values.reduce((sum, value) => sum + value, 0) / values.length;
}
