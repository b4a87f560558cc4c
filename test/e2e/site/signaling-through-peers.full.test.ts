import assert from "node:assert/strict";
import { after, before, describe, it } from "node:test";
import { openStage, type Stage } from "../../support/pages/stage.ts";
import { assertRight, fetchAll, stats, waitForStats } from "../../support/pages/visit.ts";
import { cutSignaling, makeSignalingCuttable } from "../support/signaling.ts";

const SIZES = { "of-both.bin": 300_000, "of-a.bin": 300_000 };

describe("a viewer that the signaling server introduced to one other", () => {
  let stage: Stage;
  before(async () => {
    stage = await openStage({ sizes: SIZES });
  });
  after(() => stage.close());

  it("is introduced to the third by that one, and gets what only the third has, with server and origin gone", async () => {
    const a = await stage.open(undefined, makeSignalingCuttable);
    assertRight(stage, await fetchAll(a, Object.keys(SIZES)));
    const b = await stage.open();
    assertRight(stage, await fetchAll(b, ["of-both.bin"]));
    await waitForStats(b, ({ peers }) => peers.length === 1);
    const [idOfA, idOfB] = [(await stats(a)).peer, (await stats(b)).peer];

    // The server no longer knows A, and lists only B.
    await cutSignaling(a);
    await waitForStats(a, ({ tracker }) => tracker !== "up");
    const c = await stage.open();
    await waitForStats(c, ({ peers }) => peers.some(({ peer }) => peer === idOfB));
    await stage.stopSignaling();
    const { peers } = await waitForStats(c, ({ peers, tracker }) => peers.length === 2 && tracker !== "up");
    assert.deepEqual(peers.map(({ peer }) => peer).sort(), [idOfA, idOfB].sort());

    for (const name of Object.keys(SIZES))
      stage.origin.faults.set(`/assets/${name}`, { down: true, exceptProbes: true });
    const sentBefore = stage.originBytes();
    assertRight(stage, await fetchAll(c, Object.keys(SIZES)));
    const figures = await stats(c);
    assert.deepEqual([figures.peerBytes, figures.originBytes], [stage.totalBytes, 0]);
    assert.equal(stage.originBytes(), sentBefore);
    const fromA = figures.resources.find(({ path }) => path === "of-a.bin");
    assert.deepEqual(fromA?.peers, { [idOfA]: SIZES["of-a.bin"] });
  });
});
