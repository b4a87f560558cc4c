import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import { test } from "node:test";
import { openStage } from "../../support/pages/stage.ts";
import { assertRight, fetchAll, stats, waitForStats } from "../../support/pages/visit.ts";

const SIZES = { "video.bin": 400_000, "photo.bin": 40_000 };
const NAMES = Object.keys(SIZES);

test("visitors of two deployments share the files that both have", { timeout: 120_000 }, async (t) => {
  const stage = await openStage({ sizes: SIZES });
  t.after(() => stage.close());
  const earlier = await stage.open();
  assertRight(stage, await fetchAll(earlier, NAMES));
  await waitForStats(earlier, ({ tracker }) => tracker === "up");
  const once = stage.originBytes();

  // It comes first in the manifest, so all other pieces get new numbers.
  await stage.deploy("a-new.bin", randomBytes(200_000));
  const later = await stage.open();
  await waitForStats(later, ({ peers }) => peers.length === 1);
  assertRight(stage, await fetchAll(later, [...NAMES, "a-new.bin"]));
  const { peerBytes, originBytes } = await stats(later);
  assert.deepEqual([peerBytes, originBytes], [stage.totalBytes, 200_000]);
  assert.ok(stage.originBytes() - once <= NAMES.length, "at most a one-byte probe for each file");
});
