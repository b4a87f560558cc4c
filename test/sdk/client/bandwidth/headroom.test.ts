import assert from "node:assert/strict";
import { test } from "node:test";
import { Headroom } from "#sdk/client/bandwidth/headroom.ts";
import { SendingRate } from "#sdk/client/bandwidth/sending-rate.ts";

/** A segment of 100 kB/s, on a ladder that ends at 1 MB/s. */
const SEGMENT = { dueInMs: 0, durationMs: 4000, lengthBytes: 400_000, topBitrate: 8e6 };
const peersAt = (measured: number) => ({ measured, expected: 1.5 * measured });

test("a viewer becomes a peer at 2.2 times the best rendition's bit rate, and stays one down to twice", () => {
  const headroom = new Headroom();
  assert.equal(headroom.isLow, false, "before any measurement");
  const isLowAt = (origin: number) => {
    headroom.measured(SEGMENT, origin);
    return headroom.isLow;
  };
  assert.deepEqual([2.1e6, 2.25e6, 2e6, 1.9e6, 2.1e6].map(isLowAt), [true, false, false, true, true]);
});

test("without a best rendition the segment's own bit rate counts, and other tracks say nothing", () => {
  const headroom = new Headroom();
  headroom.measured({ ...SEGMENT, group: "audio 0" }, 1);
  headroom.measured({ ...SEGMENT, durationMs: undefined }, 1);
  assert.equal(headroom.blamesOrigin, undefined);
  headroom.measured({ ...SEGMENT, topBitrate: undefined }, 210_000);
  assert.equal(headroom.isLow, true);
  headroom.measured({ ...SEGMENT, topBitrate: undefined }, 225_000);
  assert.equal(headroom.isLow, false);
});

test("a segment that arrives at once shows a fast link, however short it is", () => {
  const isLowAfter = (bodyMs: number) => {
    const [rate, headroom] = [new SendingRate(), new Headroom()];
    rate.add(20_000, bodyMs);
    rate.endSample();
    headroom.measured({ dueInMs: 0, durationMs: 62, lengthBytes: 20_000 }, rate.bytesPerSecond);
    return headroom.isLow;
  };
  assert.deepEqual([1, 50, 70].map(isLowAfter), [false, false, true]);
});

test("fast peers show that the link has room, whatever the origin's rate", () => {
  const headroom = new Headroom();
  headroom.measured(SEGMENT, 100_000, peersAt(2e6));
  assert.deepEqual([headroom.isLow, headroom.blamesOrigin], [false, true]);
});

function besideFullOrigin(): Headroom {
  const headroom = new Headroom();
  headroom.measured(SEGMENT, 100_000);
  headroom.isOriginFull = true;
  assert.equal(headroom.isLow, false);
  return headroom;
}

test("an LL-HLS viewer tries peers only with 2 s of buffer, unless the origin has fallen behind", () => {
  const headroom = new Headroom();
  headroom.isOriginFull = true;
  const part = { ...SEGMENT, partMs: 500, durationMs: 500, lengthBytes: 50_000 };
  const isLowAt = (dueInMs: number, origin = 101_000) => {
    headroom.measured({ ...part, dueInMs }, origin);
    return headroom.isLow;
  };
  assert.deepEqual([isLowAt(1999), isLowAt(2000), isLowAt(1000)], [true, false, true]);
  assert.deepEqual([isLowAt(1000, 99_000), isLowAt(1000)], [false, false]);
});

test("beside a full origin, a viewer whose peers are no faster blames its own link, and tries again later", () => {
  const headroom = besideFullOrigin();
  assert.equal(headroom.measured(SEGMENT, 100_000, peersAt(140_000)), true, "the server is told");
  assert.deepEqual([headroom.isLow, headroom.blamesOrigin], [true, false]);
  let segments = 0;
  for (; headroom.isLow && segments < 100; segments++) headroom.measured(SEGMENT, 100_000);
  assert.equal(segments, 64);
});

test("beside a full origin, a viewer whose peers have once been faster stays with them while they are slow", () => {
  const headroom = besideFullOrigin();
  headroom.measured(SEGMENT, 100_000, peersAt(160_000));
  headroom.measured(SEGMENT, 100_000, peersAt(10_000));
  assert.equal(headroom.isLow, false);
});

test("a fast viewer announces once, and a slow one with exponential backoff", () => {
  const announces = (origin: number) => {
    const headroom = new Headroom();
    return Array.from({ length: 20 }, (_, at) => at + 1).filter(() => headroom.measured(SEGMENT, origin));
  };
  assert.deepEqual(announces(5e6), [1]);
  assert.deepEqual(announces(100_000), [1, 2, 4, 8, 16]);
});
