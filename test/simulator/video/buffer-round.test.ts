import assert from "node:assert/strict";
import { test } from "node:test";
import { second } from "#sdk/base/time.ts";
import { fullTest } from "#test/support/full.ts";
import { seedsOf } from "#test/support/seeds.ts";
import { type BufferPlan, bufferRound, randomBufferPlan } from "./buffer-round.ts";

function both(plan: BufferPlan) {
  const [shared, plain] = [bufferRound(plan, true), bufferRound(plan, false)];
  return { shared, plain, message: JSON.stringify({ plan, shared, plain }) };
}

/** Returns what the peers have sent. */
function fillsInTime(plan: BufferPlan): number {
  const { shared, plain, message } = both(plan);
  assert.ok(shared.filledAfterMs <= plain.filledAfterMs + 15 * second, message);
  assert.ok(shared.stalledMs <= plain.stalledMs, message);
  return shared.fromPeers;
}

function keepsItsMean(plan: BufferPlan): void {
  const { shared, plain, message } = both(plan);
  assert.ok(shared.meanBufferMs >= 0.5 * plain.meanBufferMs, message);
  assert.ok(shared.stalledMs <= plain.stalledMs, message);
}

for (const seed of seedsOf({ quick: 0 })) {
  test(`beside any peers a VOD buffer fills at most 15 s later, seed ${seed}`, () => {
    fillsInTime(randomBufferPlan(seed, false));
  });

  test(`beside any peers a live buffer keeps half of its mean, seed ${seed}`, () =>
    keepsItsMean(randomBufferPlan(seed, true)));
}

fullTest("seed 14: a VOD buffer fills in time although the first segment is slow", () => {
  fillsInTime(randomBufferPlan(14, false));
});

fullTest(
  "seed 722499727: a VOD buffer fills in time although peers' chunks lose against the origin's on a full downlink",
  () => {
    fillsInTime(randomBufferPlan(722499727, false));
  },
);

fullTest(
  "seed 44: a live buffer holds when a peer falls silent just after the origin request was cancelled for it",
  () => keepsItsMean(randomBufferPlan(44, true)),
);

fullTest("seed 48: a live buffer holds when one sample makes the origin look slow", () =>
  keepsItsMean(randomBufferPlan(48, true)),
);

const PLAN = { seed: 1, mbit: 1.5, segmentMs: 2 * second, targetMs: 30 * second, downlink: 10 };

test("a peer whose uplink has a third of the bit rate sends most of what it can, and a VOD buffer fills in time", () => {
  const peers = [{ uplink: 1 / 3, fate: "stays", afterMs: 0 }] as const;
  const fromPeers = fillsInTime({ ...PLAN, isLive: false, peers });
  assert.ok(fromPeers > 0.75 / 3, `${fromPeers}`);
});

test("a live buffer keeps half of its mean beside a peer that makes each request lag a little more", () => {
  const peers = [{ uplink: 0.8, fate: "stays", afterMs: 0 }] as const;
  keepsItsMean({ ...PLAN, mbit: 1, downlink: 20, isLive: true, segmentsBehind: 5, peers });
});

test("a peer whose promise came to nothing is not waited for again", () => {
  const peers = [{ uplink: 4, fate: "only promises", afterMs: 10 * second }] as const;
  const { shared, plain, message } = both({ ...PLAN, downlink: 2.5, isLive: true, peers });
  assert.ok(shared.fromPeers > 0 && shared.meanBufferMs > 0.9 * plain.meanBufferMs, message);
});
