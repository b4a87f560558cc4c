import assert from "node:assert/strict";
import { test } from "node:test";
import { lookupWorld } from "./lookup.ts";
import { searchWorld } from "./search.ts";

function metricsOf(run: typeof lookupWorld, peers: number) {
  const { metrics } = run({ seed: 1, peers, progress: () => {} });
  return Object.fromEntries(metrics.map(({ name, value }) => [name, value]));
}

test("lookups find the only holder under churn, after mass failure, under an eclipse attack and without super peers", () => {
  const metrics = metricsOf(lookupWorld, 120);
  for (const when of ["", "Recovered", "UnderAttack", "WithoutSuperPeers"]) {
    const [found = 0, steps = 99, answered = 0] = ["found", "steps", "answered"].map(
      (name) => metrics[name + when],
    );
    assert.ok(found >= 0.99 && steps <= 10 && answered >= 0.9, JSON.stringify(metrics));
  }
  assert.ok(Number(metrics.maxConnections) <= 12);
});

test("the same seed gives the same network", () => {
  assert.deepEqual(metricsOf(lookupWorld, 10), metricsOf(lookupWorld, 10));
});

test("a search keeps to its budget and its limit", () => {
  const { maxQueries, maxHits } = metricsOf(searchWorld, 200);
  assert.deepEqual({ maxQueries, maxHits }, { maxQueries: 128, maxHits: 20 });
});
