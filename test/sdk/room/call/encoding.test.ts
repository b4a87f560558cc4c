import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { videoEncoding } from "#sdk/room/call/encoding.ts";

const CAMERA = { width: 1280, height: 720 };

describe("video encoding", () => {
  it("shrinks it to what is shown, but not below 90 lines, and never enlarges it", () => {
    const scales = [1, 180, 2000].map((height) => videoEncoding(CAMERA, height, 1).scaleResolutionDownBy);
    assert.deepEqual(scales, [8, 4, 1]);
  });

  it("gets fewer bits when it is small, or one of many", () => {
    assert.equal(videoEncoding(CAMERA, 180, 1).maxBitrate, 187_500);
    const rates = [1, 3, 9, 200].map((pictures) => videoEncoding(CAMERA, 720, pictures).maxBitrate);
    assert.deepEqual(rates, [1_500_000, 1_500_000, 500_000, 60_000]);
  });
});
