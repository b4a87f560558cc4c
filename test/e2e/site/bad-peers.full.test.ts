import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import type { Page } from "puppeteer-core";
import { fallSilentAfter, flipBits } from "#test/support/pages/misbehaving-peer.ts";
import { openStage } from "#test/support/pages/stage.ts";
import { assertRight, fetchAll, listen, stats, waitForStats } from "#test/support/pages/visit.ts";
import { waitFor } from "#test/support/wait-for.ts";
import { withhold } from "#test/support/withhold.ts";

/**
 * Two pieces each, because a range repeats a stored piece between two missing ones. A compressible file would be requested
 * whole if the response to HEAD is late.
 */
const SIZES = { "a.zip": 130_000, "b.zip": 130_000, "c.zip": 130_000, "d.zip": 130_000 };
const NAMES = Object.keys(SIZES);

/** A viewer whose only peer has all files and misbehaves. The origin responds after `release`. */
async function meet(t: TestContext, misbehave: (page: Page) => Promise<void>) {
  const stage = await openStage({ sizes: SIZES });
  t.after(() => stage.close());
  const bad = await stage.open(undefined, misbehave);
  await fetchAll(bad, NAMES);
  stage.origin.log.reset();
  const release = withhold(stage.origin, (path) => path.startsWith("/assets/"));
  const viewer = await stage.open();
  await waitForStats(viewer, ({ peers }) => peers.length === 1);
  return { stage, bad, viewer, release };
}

test("a peer that falls silent and dies in mid-transfer costs a re-request, not a wrong or repeated byte", async (t) => {
  const { stage, bad, viewer, release } = await meet(t, (page) => fallSilentAfter(page, 12));
  const pieces = await listen(viewer, "piece");
  const fetching = fetchAll(viewer, NAMES);
  await waitFor(pieces, { until: ({ length }) => length > 0 });
  await bad.close();
  release();
  assertRight(stage, await fetching);

  const { originBytes, peerBytes, storeBytes } = await stats(viewer);
  assert.equal(originBytes + peerBytes + storeBytes, stage.totalBytes);
  const verified = (await pieces()).reduce(
    (sum, event) => sum + ("bytes" in event ? Number(event.bytes) : 0),
    0,
  );
  assert.equal(verified, stage.totalBytes, "each piece was verified once");
  assert.ok(stage.originBytes() < stage.totalBytes, "what the peer had sent did not come again");
});

test("a peer that flips bits is banned, and no wrong byte reaches the page", async (t) => {
  const { stage, bad, viewer, release } = await meet(t, flipBits);
  const banned = await listen(viewer, "peer-banned");
  const fetching = fetchAll(viewer, NAMES);
  await waitFor(banned, { until: ({ length }) => length > 0 });
  release();
  assertRight(stage, await fetching);

  const { peerBytes } = await waitForStats(
    viewer,
    ({ peers, wastedBytes }) => peers.length === 0 && wastedBytes > 0,
  );
  assert.equal(peerBytes, 0, "not a byte came from the liar");
  assert.deepEqual(
    (await banned()).map((event) => ("peer" in event ? event.peer : "")),
    [(await stats(bad)).peer],
  );
});
