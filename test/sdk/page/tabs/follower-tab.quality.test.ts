import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import type { QualityReader } from "#sdk/client/quality/page-quality.ts";
import { NO_QUALITY } from "#sdk/client/quality/quality-stats.ts";
import { NO_STATS } from "#sdk/client/stats/statistics.ts";
import { openBrowser, VIDEO } from "../../../support/site/browser.ts";
import { waitFor } from "../../../support/wait-for.ts";

/** A follower that has measured a stall closes. Resolves with its leader's engine once that has seen it go. */
async function closeFollower(t: TestContext, stats: typeof NO_STATS) {
  const { open, engines } = openBrowser(t);
  await open().ready;
  const [engine] = engines;
  assert.ok(engine);
  engine.stats = stats;
  const periods = [{ ...NO_QUALITY, stalls: 1, stalledMs: 700 }];
  const quality: QualityReader = { take: () => periods.pop() ?? NO_QUALITY, measure() {}, close() {} };
  const follower = open({ quality });
  await follower.ready;
  follower.prefetch(VIDEO);
  await waitFor(() => engine.hints.size > 0);
  await follower.destroy();
  await waitFor(() => engine.hints.size === 0);
  return engine;
}

test("what a follower has measured reaches the leader before it closes", async (t) => {
  const { stats } = await closeFollower(t, NO_STATS);
  assert.deepEqual(stats.quality, { ...NO_QUALITY, stalls: 1, stalledMs: 700 });
});
