import assert from "node:assert/strict";
import { test } from "node:test";
import { Headroom, type MeasuredSegment } from "#sdk/client/bandwidth/headroom.ts";
import { SendingRate } from "#sdk/client/bandwidth/sending-rate.ts";

const MBIT = 125_000;

function segmentOf(mbit: number, topMbit: number, more: Partial<MeasuredSegment> = {}): MeasuredSegment {
  return {
    dueInMs: 6500,
    durationMs: 4000,
    lengthBytes: 4 * mbit * MBIT,
    topBitrate: 1e6 * topMbit,
    ...more,
  };
}

/** A segment of 100 kB/s, on a ladder that ends at 1 MB/s. */
const SEGMENT = segmentOf(0.8, 8, { live: true });
const peersAt = (measured: number) => ({ measured, expected: 1.5 * measured });

/** Whether the viewer shares after each segment, while the origin has these rates in Mbit/s. */
function shares(segment: MeasuredSegment, rates: readonly number[], headroom = new Headroom()): boolean[] {
  return rates.map((mbit) => {
    headroom.measured(segment, 0, mbit * MBIT);
    return !headroom.isLow;
  });
}

for (const [name, segment, needed] of [
  ["4.5 times a low bit rate", segmentOf(0.3, 16), 1.35],
  ["3.2 Mbit/s beside the video", segmentOf(2, 16, { live: true }), 5.2],
  ["2.2 times a live bit rate", segmentOf(5, 16, { live: true }), 11],
  ["1.35 times a VOD bit rate", segmentOf(16, 40), 21.6],
  ["1.6 Mbit/s beside the highest rendition", segmentOf(4, 4), 5.6],
  ["2.2 times a low ladder", segmentOf(0.5, 0.5), 1.1],
  ["4.5 times small segments, whatever is declared", segmentOf(0.24, 6), 1.08],
  ["2.2 times the segments, if the player names no ladder", segmentOf(1, 0), 2.2],
] as const)
  test(`a viewer shares from ${name}, and goes on down to nine tenths of that`, () => {
    const rates = [0.99, 0.99, 1.01, 1.01, 0.91, 0.89, 0.99].map((share) => share * needed);
    const [, below, , ...rest] = shares(segment, rates);
    assert.deepEqual([below, ...rest], [false, true, true, false, false]);
  });

test("below 2.2 times its bit rate, a viewer needs 2.5 s of buffer beyond a segment", () => {
  const sharesWith = (dueInMs: number, mbit: number) => shares(segmentOf(16, 40, { dueInMs }), [mbit])[0];
  assert.deepEqual([sharesWith(6499, 35), sharesWith(6500, 35), sharesWith(0, 36)], [false, true, true]);
});

test("nothing is known before a video segment with a duration", () => {
  const headroom = new Headroom();
  headroom.measured({ ...SEGMENT, group: "audio 0" }, 0, 1);
  headroom.measured({ ...SEGMENT, durationMs: undefined }, 0, 1);
  assert.deepEqual([headroom.isLow, headroom.blamesOrigin], [false, undefined]);
});

test("a player's first segment counts as HD video, because it may switch up", () => {
  assert.deepEqual(shares(segmentOf(0.3, 16), [5.6, 5.6, 5.6]), [false, false, true]);
  assert.deepEqual(shares(segmentOf(0.3, 16), [5.8]), [true]);
});

test("a viewer waits until the measured rate has stopped rising and its player has stayed, unless it is beyond the ladder", () => {
  assert.deepEqual(shares(segmentOf(0.3, 16), [0.5, 2, 3, 3.3, 3.4, 6]), [
    false,
    false,
    false,
    false,
    true,
    true,
  ]);
  assert.deepEqual(shares(segmentOf(0.3, 1), [0.5, 2.3]), [false, true]);
});

test("after a minute from peers, a player that a faster link could change measures the origin again", () => {
  const minute = Array(17).fill(10);
  assert.deepEqual(shares(segmentOf(2, 16), [...minute, 10.1, 10.2]).slice(-4), [true, false, false, true]);
  assert.ok(!shares(segmentOf(2, 4), minute).includes(false));
});

test("one large segment does not end sharing, and a higher rendition does", () => {
  const headroom = new Headroom();
  const sharesAfter = (mbit: number) => shares(segmentOf(mbit, 40), [10], headroom)[0];
  assert.deepEqual([1, 1, 11, 1, 1, 11, 11].map(sharesAfter), [true, true, true, true, true, true, false]);
});

test("all of a page's players count, until one has stopped loading", () => {
  const headroom = new Headroom();
  const sharesAfter = (playlist: string, now: number) => {
    headroom.measured(segmentOf(3, 3, { playlist, live: true }), now, 10 * MBIT);
    return !headroom.isLow;
  };
  assert.deepEqual([sharesAfter("a", 0), sharesAfter("b", 0)], [true, false]);
  assert.deepEqual([sharesAfter("a", 10_000), sharesAfter("a", 10_001)], [false, true]);
});

test("a segment that arrives at once shows a fast link, however short it is", () => {
  const isLowAfter = (bodyMs: number) => {
    const [rate, headroom] = [new SendingRate(), new Headroom()];
    rate.add(20_000, bodyMs);
    rate.endSample();
    headroom.measured({ dueInMs: 0, durationMs: 62, lengthBytes: 20_000 }, 0, rate.bytesPerSecond);
    return headroom.isLow;
  };
  assert.deepEqual([1, 50, 70].map(isLowAfter), [false, false, true]);
});

test("fast peers show that the link has room, whatever the origin's rate", () => {
  const headroom = new Headroom();
  headroom.measured(SEGMENT, 0, 100_000, peersAt(2e6));
  assert.deepEqual([headroom.isLow, headroom.blamesOrigin], [false, true]);
});

test("a viewer in a low rendition has room at five times its bit rate, and still finds the origin slow", () => {
  const headroom = new Headroom();
  assert.equal(shares(segmentOf(0.2, 1.5, { live: true }), [1, 1, 1], headroom).at(-1), true);
  assert.equal(headroom.blamesOrigin, true);
});

function besideFullOrigin(): Headroom {
  const headroom = new Headroom();
  headroom.measured(SEGMENT, 0, 100_000);
  headroom.isOriginFull = true;
  assert.equal(headroom.isLow, false);
  return headroom;
}

test("an LL-HLS viewer tries peers only with 2 s of buffer, unless the origin has fallen behind", () => {
  const headroom = new Headroom();
  headroom.isOriginFull = true;
  const part = { ...SEGMENT, partMs: 500, durationMs: 500, lengthBytes: 50_000 };
  const isLowAt = (dueInMs: number, origin = 101_000) => {
    headroom.measured({ ...part, dueInMs }, 0, origin);
    return headroom.isLow;
  };
  assert.deepEqual([isLowAt(1999), isLowAt(2000), isLowAt(1000)], [true, false, true]);
  assert.deepEqual([isLowAt(1000, 99_000), isLowAt(1000)], [false, false]);
});

test("beside a full origin, a viewer whose peers are no faster blames its own link, and tries again later", () => {
  const headroom = besideFullOrigin();
  assert.equal(headroom.measured(SEGMENT, 0, 100_000, peersAt(140_000)), true, "the server is told");
  assert.deepEqual([headroom.isLow, headroom.blamesOrigin], [true, false]);
  let segments = 0;
  for (; headroom.isLow && segments < 100; segments++) headroom.measured(SEGMENT, 0, 100_000);
  assert.equal(segments, 64);
});

test("beside a full origin, peers that are no faster stay while they are well ahead of playback", () => {
  const headroom = besideFullOrigin();
  const isLowWith = (peers: number) => {
    headroom.measured(SEGMENT, 0, 150_000, peersAt(peers));
    return headroom.isLow;
  };
  assert.deepEqual([150_000, 149_000].map(isLowWith), [false, true]);
});

test("beside a full origin, a viewer whose peers have once been faster stays with them while they are slow", () => {
  const headroom = besideFullOrigin();
  headroom.measured(SEGMENT, 0, 100_000, peersAt(160_000));
  headroom.measured(SEGMENT, 0, 100_000, peersAt(10_000));
  assert.equal(headroom.isLow, false);
});

test("a fast viewer announces once, and a slow one with exponential backoff", () => {
  const announces = (origin: number) => {
    const headroom = new Headroom();
    return Array.from({ length: 20 }, (_, at) => at + 1).filter(() => headroom.measured(SEGMENT, 0, origin));
  };
  assert.deepEqual(announces(5e6), [1]);
  assert.deepEqual(announces(100_000), [1, 2, 4, 8, 16]);
});
