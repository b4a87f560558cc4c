import assert from "node:assert/strict";
import { test } from "node:test";
import type { Viewer } from "../../support/pages/stage.ts";
import { waitForStats } from "../../support/pages/visit.ts";
import { waitFor } from "../../support/wait-for.ts";
import { numberedSegments, openMappedStage } from "./support/mapped-stage.ts";

const SIZE = 300_000;
const COUNT = `sums = { origin: 0, peer: 0, store: 0 };
  paths = [];
  signature = "?token=secret";
  Rivulet.current.on("piece", ({ path, bytes, source }) => (paths.push(path), (sums[source.from] += bytes)));`;

/** In segments. */
const sumsOf = ({ page }: Viewer) => page.evaluate(`Object.values(sums).map((bytes) => bytes / ${SIZE})`);

test("`piece` events name each segment once: without an engine, with one, and in a follower tab", async (t) => {
  const stage = await openMappedStage(t, numberedSegments(Array(13).fill(SIZE)));
  const { play, playFromPeers, join, cdn } = stage;
  const visit = async (...given: Parameters<typeof stage.visit>) => {
    const viewer = await stage.visit(...given);
    await viewer.page.evaluate(COUNT);
    return viewer;
  };
  const alice = await visit();
  // The numbers have no constant step, so that nothing is prefetched.
  await play(alice, [0, 12, 7], 0);
  // Not shared, and handed to the engine as a count.
  await alice.page.evaluate(`Rivulet.current.bypassed(${SIZE})`);
  await alice.page.waitForFunction(`sums.origin >= ${4 * SIZE}`);
  assert.deepEqual(await sumsOf(alice), [4, 0, 0]);
  assert.equal(await alice.page.evaluate("Rivulet.current.role"), undefined);

  const bob = await visit();
  await join(bob);
  await playFromPeers(bob, [12]);
  await waitForStats(alice, ({ uploadedBytes }) => uploadedBytes >= SIZE);
  assert.deepEqual(
    [await sumsOf(alice), await sumsOf(bob)],
    [
      [4, 0, 0],
      [1, 1, 0],
    ],
  );

  const follower = await visit("", undefined, alice.page.browserContext());
  await follower.page.evaluate("Rivulet.current.ready");
  assert.equal(await follower.page.evaluate("Rivulet.current.role"), "follower");
  await play(follower, [3], 0);
  await follower.page.evaluate(`Rivulet.current.bypassed(${SIZE})`);
  await playFromPeers(bob, [3]);
  await waitFor(() => follower.page.evaluate(`sums.origin >= ${2 * SIZE}`));
  assert.deepEqual(
    [await sumsOf(follower), await sumsOf(alice)],
    [
      [2, 0, 0],
      [6, 0, 0],
    ],
  );
  const paths = (await alice.page.evaluate("paths")) as string[];
  assert.deepEqual(
    [paths[0], paths.filter((path) => path.includes("secret"))],
    [`${cdn.url}/video/0.ts`, []],
  );
});
