import "../../support/own-process.ts";
import assert from "node:assert/strict";
import { test } from "node:test";
import { reportLargeLoad, watchLargeLoads } from "#sdk/page/large-loads.ts";

test("each listener gets the latest earlier reports of large loads, and later ones until it stops", () => {
  const early: unknown[][] = [];
  const late: unknown[][] = [];
  watchLargeLoads((...report) => early.push(report));
  for (let file = 0; file < 20; file++) reportLargeLoad(`/${file}`, undefined, file === 19);
  const stop = watchLargeLoads((...report) => late.push(report));
  reportLargeLoad("/last", async () => false, true);
  assert.equal(early.length, 21);
  stop();
  reportLargeLoad("/unseen");
  assert.deepEqual(late, early.slice(4, 21));
});
