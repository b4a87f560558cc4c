import assert from "node:assert/strict";
import { test } from "node:test";
import { isFull } from "#test/support/full.ts";
import { lookupWorld } from "./lookup.ts";
import { searchWorld } from "./search.ts";

function figuresOf(run: typeof lookupWorld, peers: number) {
  const { figures } = run({ seed: 1, peers, progress: () => {} });
  return Object.fromEntries(figures.map(({ name, value }) => [name, value]));
}

test("lookups find the one holder amid churn, after a third vanished, among enemies and without super peers", () => {
  const figures = figuresOf(lookupWorld, isFull ? 1000 : 120);
  for (const when of ["", "Again", "Besieged", "Alone"]) {
    const [found = 0, steps = 99, answered = 0] = ["found", "steps", "answered"].map(
      (name) => figures[name + when],
    );
    assert.ok(found >= 0.99 && steps <= 10 && answered >= 0.9, JSON.stringify(figures));
  }
  assert.ok(Number(figures.mostLinks) <= 12);
});

test("the same seed gives the same network", () => {
  assert.deepEqual(figuresOf(lookupWorld, 10), figuresOf(lookupWorld, 10));
});

test("a search keeps to its budget and its limit, and finds what one page in twenty has", () => {
  const { mostQueries, mostHits, usual = 0 } = figuresOf(searchWorld, 200);
  assert.deepEqual({ mostQueries, mostHits }, { mostQueries: 128, mostHits: 20 });
  assert.ok(usual >= 0.9);
});
