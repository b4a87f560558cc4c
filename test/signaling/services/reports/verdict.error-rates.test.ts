import assert from "node:assert/strict";
import { test } from "node:test";
import { isFull } from "../../../support/full.ts";
import { isDifference, runsWith } from "../../../support/signaling/verdict-runs.ts";

// The rate of false alarms in a week is the goal `verdicts` of `npm run sim -- goals`.
for (const [sites, controlShare] of [
  [1, 0.5],
  [3, 0.05],
] as const)
  test(`equal groups differ in no view: ${sites} sites, control share ${controlShare}`, () => {
    assert.equal(runsWith(1, { hours: isFull ? 168 : 30, sites, controlShare }, isDifference), 0);
  });

for (const [metric, factor] of Object.entries({ start: 1.1, bitrate: 0.9, lcp: 1.1 }))
  test(`a ${metric} that is 10 % worse is found within a day in at least 90 % of runs`, (t) => {
    const runs = isFull ? 100 : 1;
    const found = runsWith(
      runs,
      { harm: { [metric]: factor } },
      ({ name, outcome }) => name === metric && outcome === "worse",
    );
    t.diagnostic(`${found} of ${runs} runs`);
    assert.ok(found >= 0.9 * runs, `${found} of ${runs}`);
  });
