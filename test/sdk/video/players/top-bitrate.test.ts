import assert from "node:assert/strict";
import { test } from "node:test";
import { topBitrateOf } from "#sdk/video/players/top-bitrate.ts";

const LADDER = [360, 1080, 720].map((height) => ({ height, bandwidth: 1000 * height }));

test("the best rendition is the first that fills the element, if the player goes by that", () => {
  const tops = [undefined, false, 0, 300, 361, 720, 2000] as const;
  assert.deepEqual(
    tops.map((height) => topBitrateOf(LADDER, height) / 1000),
    [1080, 1080, 1080, 360, 720, 720, 1080],
  );
  assert.equal(topBitrateOf([{ bandwidth: 5 }, { height: null, bandwidth: 9 }, {}], 100), 9);
});
