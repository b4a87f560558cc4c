import assert from "node:assert/strict";
import { test } from "node:test";
import { segmentDeadline } from "#sdk/engine/transfer/segment-deadline.ts";
import type { SegmentFacts } from "#sdk/engine/transfer/segment-facts.ts";
import { SMALL_AUDIENCE, segmentFacts } from "#test/support/engine/segment-facts.ts";
import { fc } from "#test/support/fast-check.ts";

/** dash.js gives up a request after this time, and Shaka one that makes no progress for that, ms. */
const [REQUEST_TIMEOUT_MS, STALL_TIMEOUT_MS] = [20_000, 5000];

const bandwidths = fc.record({
  bytesPerSecond: fc.integer({ min: 10_000, max: 100_000_000 }),
  firstByteMs: fc.integer({ min: 0, max: 8000 }),
});
const lengths = fc.integer({ min: 1, max: 20_000_000 });
const dues = fc.integer({ min: 0, max: 120_000 });
const deadlineOf = (origin: SegmentFacts["origin"], facts: Partial<SegmentFacts>) =>
  segmentDeadline(segmentFacts({ origin, ...facts }), SMALL_AUDIENCE);
const FAST = { bytesPerSecond: 1e9, firstByteMs: 0 };
const waitMs = (dueInMs: number, bandwidth = FAST, lengthBytes = 1000) =>
  Math.max(0, deadlineOf(bandwidth, { dueInMs, lengthBytes }).firstByteMs);

test("a segment for which playback has stalled does not wait for peers", async () => {
  await fc.assert(
    fc.property(bandwidths, lengths, (bandwidth, lengthBytes) => {
      const { firstByteMs, discoveryTimeoutMs } = deadlineOf(bandwidth, { dueInMs: 0, lengthBytes });
      assert.deepEqual([firstByteMs <= 0, discoveryTimeoutMs], [true, 0]);
    }),
  );
});

test("the later a segment is due, the longer it may wait, within the players' timeouts", async () => {
  await fc.assert(
    fc.property(bandwidths, lengths, dues, dues, (bandwidth, lengthBytes, some, more) => {
      assert.ok(waitMs(some + more, bandwidth, lengthBytes) >= waitMs(some, bandwidth, lengthBytes));
      const { firstByteMs, stallMs = Number.NaN } = deadlineOf(bandwidth, {
        dueInMs: some,
        lengthBytes,
      });
      assert.ok(firstByteMs < REQUEST_TIMEOUT_MS && stallMs < STALL_TIMEOUT_MS);
    }),
  );
  assert.ok(waitMs(4000) > waitMs(3000) && waitMs(1e9) > 1000);
});

test("after a wait the origin can deliver a whole segment with a third of the buffer left, and half of a short one", async () => {
  await fc.assert(
    fc.property(bandwidths, lengths, dues, (bandwidth, lengthBytes, due) => {
      const firstByteMs = waitMs(due, bandwidth, lengthBytes);
      if (firstByteMs === 0) return;
      // The engine sends the origin request up to a second early.
      const originMs =
        Math.max(0, bandwidth.firstByteMs - 1000) + (lengthBytes * 1000) / bandwidth.bytesPerSecond;
      assert.ok(
        due - firstByteMs - originMs >= Math.max(500, due / (due < 5000 ? 2 : 3)) - 1e-6,
        `${firstByteMs} + ${originMs}`,
      );
    }),
  );
});

test("a segment that the origin could hardly deliver in time does not wait for peers", () => {
  assert.equal(waitMs(11_000, { bytesPerSecond: 100_000, firstByteMs: 0 }, 1_000_000), 0);
  assert.equal(waitMs(5000, { bytesPerSecond: 1e9, firstByteMs: 6000 }), 0);
});

test("a segment waits for new peers no longer than for connected ones, nor than `patienceMs`", async () => {
  await fc.assert(
    fc.property(bandwidths, lengths, dues, fc.nat(5000), (bandwidth, lengthBytes, dueInMs, patienceMs) => {
      const { firstByteMs, discoveryTimeoutMs } = deadlineOf(bandwidth, {
        discoveryTimeoutMs: patienceMs,
        dueInMs,
        lengthBytes,
      });
      assert.equal(discoveryTimeoutMs, Math.max(0, Math.min(firstByteMs, patienceMs)));
    }),
  );
});

test("of a stream that is played while it loads, only the needed bytes count, and they come in order", async () => {
  await fc.assert(
    fc.property(bandwidths, lengths, dues, (bandwidth, bytes, dueInMs) => {
      const stream = deadlineOf(bandwidth, { dueInMs, bytes, lengthBytes: 2 * bytes });
      assert.deepEqual(
        [Math.max(0, stream.firstByteMs), stream.reorderMs],
        [waitMs(dueInMs, bandwidth, bytes), 0],
      );
    }),
  );
});

test("a segment's last byte is due within its budget, however slow the origin is", () => {
  const segment = { dueInMs: 4000, lengthBytes: 800_000 };
  for (const bytesPerSecond of [100_000, 500_000, 5_000_000]) {
    const { firstByteMs, minBytesPerSecond } = deadlineOf({ bytesPerSecond, firstByteMs: 0 }, segment);
    assert.equal(Math.round(firstByteMs + (segment.lengthBytes * 1000) / minBytesPerSecond), 2000);
  }
});

test("the more a viewer uploads, the earlier it falls back for an LL-HLS part, but not for a whole segment", () => {
  const waitMs = (copies: number, partMs?: number) => {
    const origin = { bytesPerSecond: 625_000, firstByteMs: 0 };
    const facts = segmentFacts({
      dueInMs: 6000,
      floorBudgetMs: 2000,
      lengthBytes: 100_000,
      live: true,
      partMs,
      origin,
    });
    return segmentDeadline(facts, { ...SMALL_AUDIENCE, uploadBytesPerSecond: copies * 200_000 }).firstByteMs;
  };
  assert.deepEqual([waitMs(0, 500), waitMs(2, 500), waitMs(4, 500), waitMs(4)], [1800, 900, 600, 1800]);
});

const LIVE = {
  live: true,
  dueInMs: 4000,
  durationMs: 2000,
  targetMs: 4000,
  lengthBytes: 1_000_000,
  origin: FAST,
};

test("a live segment falls back in steps if the origin needs over a third of its duration, unless that is full", () => {
  const stepBytes = (bytesPerSecond: number, facts: Partial<SegmentFacts> = {}) =>
    deadlineOf(undefined, {
      ...LIVE,
      dueInMs: 9000,
      durationMs: 4000,
      origin: { bytesPerSecond, firstByteMs: 0 },
      ...facts,
    }).stepBytes;
  assert.deepEqual([stepBytes(930_000), stepBytes(940_000)], [200_000, undefined]);
  for (const facts of [{ live: false }, { isOriginFull: true }])
    assert.equal(stepBytes(930_000, facts), undefined);
});

test("a large audience's takeovers are spread over one and a half segments", () => {
  const takeoverMs = (delay: number) =>
    segmentDeadline(segmentFacts({ ...LIVE, durationMs: 4000 }), { ...SMALL_AUDIENCE, size: "large" }, delay)
      .takeoverMs;
  assert.deepEqual([0, 0.5, 1].map(takeoverMs), [0, 3000, 6000]);
});

test("no wait for peers outlasts the player's timeout, not even beside a full origin", async () => {
  const timeouts = fc.integer({ min: 1, max: 20_000 });
  const sizes = fc.constantFrom("small", "large");
  await fc.assert(
    fc.property(
      bandwidths,
      lengths,
      dues,
      timeouts,
      sizes,
      (origin, lengthBytes, dueInMs, timeoutMs, size) => {
        const aloneMs = (1000 * lengthBytes) / origin.bytesPerSecond;
        const facts = {
          ...LIVE,
          origin,
          lengthBytes,
          dueInMs,
          timeoutMs,
          aloneMs,
          peersMs: aloneMs / 2,
          isSharing: true,
        };
        const { firstByteMs, peersFirstMs = 0 } = segmentDeadline(segmentFacts(facts), {
          ...SMALL_AUDIENCE,
          size,
        });
        assert.ok(firstByteMs + aloneMs < timeoutMs || firstByteMs <= 0, `${firstByteMs}`);
        assert.ok(peersFirstMs <= Math.max(timeoutMs / 2, timeoutMs - aloneMs), `${peersFirstMs}`);
      },
    ),
  );
});

test("a link on which peers are hardly faster than the origin does not wait as for a full origin", () => {
  const peersFirstMs = (peersMs: number) => {
    const origin = { bytesPerSecond: 145_000, firstByteMs: 0 };
    const facts = {
      ...LIVE,
      origin,
      dueInMs: 2900,
      lengthBytes: 208_000,
      aloneMs: 1340,
      peersMs,
      isSharing: true,
    };
    return segmentDeadline(segmentFacts(facts), { ...SMALL_AUDIENCE, size: "large" }).peersFirstMs ?? 0;
  };
  assert.ok(peersFirstMs(1280) < 500, `${peersFirstMs(1280)}`);
  assert.equal(peersFirstMs(500), 1450);
});

test("a full origin is spared, unless slower peers make segments late", () => {
  const origin = { bytesPerSecond: 250_000, firstByteMs: 0 };
  const isSpared = (peersMs: number, earlyMs: number) => {
    const facts = segmentFacts({
      ...LIVE,
      origin,
      aloneMs: 4000,
      isSharing: true,
      isOriginFull: true,
      peersMs,
      earlyMs,
    });
    return (segmentDeadline(facts, SMALL_AUDIENCE).peersFirstMs ?? 0) > 0;
  };
  assert.deepEqual([isSpared(3000, 1000), isSpared(5000, 0), isSpared(5000, 1000)], [true, true, false]);
});
