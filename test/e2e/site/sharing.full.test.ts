import assert from "node:assert/strict";
import { test } from "node:test";
import { holdResponses } from "#test/support/hold-responses.ts";
import { openStage } from "#test/support/pages/stage.ts";
import { assertRight, fetchAll, stats, waitForStats } from "#test/support/pages/visit.ts";

const SIZES = Object.fromEntries(Array.from({ length: 9 }, (_, i) => [`image-${i}.png`, 150_000 + i * 8000]));
const NAMES = Object.keys(SIZES);

test("two later visitors take every byte of a gallery from peers, and the first counts its uploads", async (t) => {
  const stage = await openStage({ sizes: SIZES });
  t.after(() => stage.close());
  const first = await stage.open();
  assertRight(stage, await fetchAll(first, NAMES));
  holdResponses(stage.origin, ...NAMES.map((name) => `/assets/${name}`));

  const later = [await stage.open(), await stage.open()];
  for (const viewer of later) await waitForStats(viewer, ({ peers }) => peers.length === 2);
  for (const got of await Promise.all(later.map((viewer) => fetchAll(viewer, NAMES))))
    assertRight(stage, got);
  for (const viewer of later) {
    const { peerBytes, offloadRatio } = await stats(viewer);
    assert.deepEqual([peerBytes, offloadRatio], [stage.totalBytes, 1]);
  }
  assert.equal(stage.originBytes(), stage.totalBytes);
  await waitForStats(first, ({ uploadedBytes }) => uploadedBytes >= stage.totalBytes);
});
