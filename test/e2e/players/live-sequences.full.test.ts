import assert from "node:assert/strict";
import { test } from "node:test";
import { waitForStats } from "../../support/pages/visit.ts";
import { waitFor } from "../../support/wait-for.ts";
import { complaints } from "./support/cdn-stage.ts";
import { CHANNELS, RING_NAMES } from "./support/stepped-channel.ts";
import { newestOf, openLive, PLAYERS } from "./support/stepped-stage.ts";

/** So many segments must come by pushed lists. In a ring, one name is among them twice. */
const PUSHED = RING_NAMES + 1;

for (const [player, channel] of [
  ["hls.js", "an HLS ring"],
  ["Video.js", "an HLS ring"],
  ["Video.js", "DASH with $Time$"],
  ["Shaka Player", "LL-HLS"],
  ["Shaka Player", "DASH with $Time$"],
  ["dash.js", "a SegmentList ring"],
  ["dash.js", "DASH with $Time$"],
  ["dash.js", "DASH with $Number$"],
] as const)
  test(`${player} gets the current segments of ${channel}, from a peer and by pushed lists`, async (t) => {
    const { channel: live, watch } = await openLive(t, CHANNELS[channel], PLAYERS[player]);
    const leader = await watch();
    const follower = await watch(leader);
    const both = [leader, follower];
    const step = async () => {
      for (const { loads } of both)
        for (const { name, index, isCurrent } of loads)
          assert.ok(isCurrent, `${name} is not segment ${index}`);
      await live.follow?.(Math.min(...both.map(newestOf)));
      return both.map(({ loads }) => loads);
    };
    const until = () => follower.loads.filter(({ isPushed }) => isPushed).length >= PUSHED;
    await waitFor(step, { until, seconds: 60, otherwise: "Too few pushed lists were used" });
    await waitForStats(follower, ({ peerBytes }) => peerBytes > 0);
    for (const { loads } of both) {
      // The segment in which Shaka Player looks for the codecs has none.
      const numbered = loads.filter(({ sequence }) => sequence !== undefined);
      const offsets = new Set(numbered.map(({ index, sequence }) => (Number(sequence) - index).toFixed(2)));
      assert.equal(offsets.size, 1, `The player's numbers are off by ${[...offsets]}.`);
    }
    assert.deepEqual(complaints(...both), []);
  });
