import assert from "node:assert/strict";
import { test } from "node:test";
import { minute } from "#sdk/base/time.ts";
import { casesOf, isFull } from "#test/support/full.ts";
import { percentile } from "../tool/percentile.ts";
import { freeRiderWorlds } from "./free-riders.ts";

/** One seed says little: the contributors' p90 varies by a tenth either way with the topology. */
const SEEDS = casesOf([1, 2, 3, 4, 5, 6]);
const SIZE = isFull ? { peers: 40, bytes: 10_000_000 } : { peers: 20, bytes: 6_000_000 };
const CONTRIBUTORS = 0.7 * SIZE.peers;

/*
 * The scenario's goal is 1.1. Newcomers' credit weighs five times as much in 10 MB as in its 50 MB: here the mean was
 * 1.19, with 1.07 to 1.38 by seed, and free riders took 1.4 times as long. The small world gives 0.99 to 1.17. Its
 * mixed links hide the free riders' penalty, which ../uploads.test.ts checks on equal links.
 */
test(`of ${SIZE.peers} viewers three in ten never upload: contributors are little slower than if all did`, (context) => {
  const worlds = SEEDS.map((seed) => freeRiderWorlds({ seed, ...SIZE, untilMs: 3 * minute }, () => {}));
  const slower = mean(worlds.map(({ contributorsP90OverNone }) => contributorsP90OverNone));
  const penalty = mean(
    worlds.map(
      ({ withRiders }) => percentile(withRiders.othersMs, 0.5) / percentile(withRiders.contributorsMs, 0.5),
    ),
  );
  const summary = `contributors' p90 ${slower} of that without free riders, whose median is ${penalty} times theirs`;
  context.diagnostic(summary);
  for (const { withRiders } of worlds) assert.equal(withRiders.contributorsMs.length, CONTRIBUTORS);
  assert.ok(slower <= 1.25, summary);
  if (isFull) assert.ok(penalty >= 1.2, summary);
});

function mean(values: readonly number[]): number {
  return values.reduce((sum, value) => sum + value, 0) / values.length;
}
