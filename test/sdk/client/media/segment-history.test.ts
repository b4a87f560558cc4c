import assert from "node:assert/strict";
import { test } from "node:test";
import { Headroom } from "#sdk/client/bandwidth/headroom.ts";
import { SwarmBandwidth } from "#sdk/client/bandwidth/swarm-bandwidth.ts";
import { SegmentHistory } from "#sdk/client/media/segment-history.ts";
import type { Playback } from "#sdk/client/playback.ts";
import { type Audience, segmentDeadline } from "#sdk/engine/transfer/segment-deadline.ts";
import { SMALL_AUDIENCE } from "#test/support/engine/segment-facts.ts";

const LARGE: Audience = { ...SMALL_AUDIENCE, size: "large" };

/** Segments of 800 kB with 9 s of buffer, and so a budget of 6 s. */
function viewer(originRate: number, peersRate = 0, isOriginFull = true) {
  const swarm = new SwarmBandwidth();
  if (peersRate) swarm.received(peersRate, 1000, 0);
  const headroom = Object.assign(new Headroom(), { isOriginFull });
  const history = new SegmentHistory(
    {},
    {
      swarm,
      originAlone: originRate,
      headroom,
      get ofPeers() {
        return swarm.expected(0);
      },
      segmentEnded() {},
    },
  );
  const origin = { bytesPerSecond: originRate, firstByteMs: 0 };
  const next = (playback: Partial<Playback> = {}, audience = SMALL_AUDIENCE) => {
    const { facts, took } = history.next(origin, { dueInMs: 9000, lengthBytes: 800_000, ...playback }, 0);
    return { deadline: segmentDeadline(facts, audience), took };
  };
  return { swarm, next };
}

test("peers come first only where the origin is slow and they are not", () => {
  assert.equal(viewer(400_000, 1_000_000).next().deadline.peersFirstMs, 6000);
  assert.equal(
    viewer(100_000, 1_000_000).next().deadline.peersFirstMs,
    8000,
    "as long as the origin would take",
  );
  assert.equal(viewer(100_000, 1_000_000, false).next().deadline.peersFirstMs, undefined, "its own link");
  assert.equal(viewer(2_000_000, 9_000_000).next().deadline.peersFirstMs, undefined);
  assert.equal(viewer(400_000, 100_000).next().deadline.peersFirstMs, undefined);
  assert.equal(viewer(400_000).next().deadline.peersFirstMs, undefined);
});

test("an origin that keeps up with playback is not taken for a full one", () => {
  const peersFirstMs = (originRate: number) =>
    viewer(originRate, 1_000_000).next({ durationMs: 4000, targetMs: 30_000 }).deadline.peersFirstMs;
  assert.deepEqual([peersFirstMs(400_000), peersFirstMs(200_000)], [undefined, 6000]);
});

test("a live viewer's first three segments ahead of playback wait for peers, but leave the origin its time", () => {
  const { next } = viewer(400_000);
  const waits = [0, 4000, 9000, 9000, 9000].map(
    (dueInMs) => next({ dueInMs, live: true }).deadline.peersFirstMs,
  );
  assert.deepEqual(waits, [undefined, 500, 4500, 4500, undefined]);
});

test("in a large audience too, unless the buffer is short or peers are known to be too slow", () => {
  const waits = ({ next }: ReturnType<typeof viewer>) =>
    [0, 2000, 4000, 4000, 4000].map(
      (dueInMs) => next({ dueInMs, live: true }, LARGE).deadline.peersFirstMs ?? 0,
    );
  assert.deepEqual(waits(viewer(4_000_000)), [0, 0, 2000, 2000, 0]);
  assert.deepEqual(waits(viewer(400_000, 0, false)), [0, 0, 500, 500, 0]);
  assert.deepEqual(waits(viewer(400_000)), [0, 0, 2000, 2000, 0], "a full origin is left no time");
  assert.deepEqual(waits(viewer(400_000, 100_000)), [0, 0, 0, 0, 0]);
});

test("in its first minute in a large live audience, a viewer has no buffer floor", () => {
  const live = { live: true, durationMs: 4000, targetMs: 9000 };
  const waitMs = (playback: Partial<Playback>, audience: Audience) =>
    viewer(4_000_000).next(playback, audience).deadline.firstByteMs;
  const withoutFloorMs = waitMs({ live: true }, SMALL_AUDIENCE);
  assert.equal(waitMs(live, LARGE), withoutFloorMs);
  assert.ok(waitMs(live, SMALL_AUDIENCE) < withoutFloorMs);
  assert.ok(waitMs(live, { ...LARGE, watchedMs: 60_000 }) < withoutFloorMs);
});

test("a segment that is late or abandoned caps the estimate at the rate at which it came", () => {
  const after = (ms: number, bytes?: number) => {
    const { next, swarm } = viewer(50_000, 1_000_000);
    next().took(ms, bytes);
    return swarm.expected(ms);
  };
  assert.deepEqual(
    [after(5000), after(100, 0), after(8000), after(4000, 200_000)],
    [1_500_000, 1_500_000, 100_000, 50_000],
  );
});

test("after a segment that waited and came late the next ones do not wait, until that has faded", () => {
  const { next: nextOf } = viewer(2_500_000);
  const next = () => nextOf({ dueInMs: 4000 });
  const first = next();
  first.took(1900);
  assert.equal(next().deadline.firstByteMs, first.deadline.firstByteMs);
  first.took(4000);
  const hurried = next();
  assert.deepEqual([first.deadline.firstByteMs > 0, hurried.deadline.firstByteMs <= 0], [true, true]);
  // It did not wait, so its time is the origin's.
  hurried.took(60_000);
  for (let count = 0; count < 10; count++) next();
  assert.ok(next().deadline.firstByteMs > first.deadline.firstByteMs / 2);
});

test("after each failed attempt the cap takes longer to double, up to three minutes", () => {
  const { swarm } = viewer(50_000, 1_000_000);
  let now = 0;
  const doublings = Array.from({ length: 5 }, () => {
    const since = now;
    swarm.loaded(100_000, true, now);
    for (; swarm.expected(now) < 400_000; now += 1000) swarm.received(1_000_000, 1000, now);
    return (now - since) / 2000;
  });
  assert.deepEqual(doublings, [6, 24, 96, 180, 180]);
});

/** Peers that have sent 1 MB/s. Two attempts have failed since, so that the cap of 100 kB/s doubles only every 24 s. */
function capped(peersRateWhenLate: number) {
  const { swarm } = viewer(50_000, 1_000_000);
  const play = (peersRate: number, isLate: boolean, now: number) => {
    swarm.received(60 * peersRate, 60_000, now);
    swarm.loaded(100_000, isLate, now);
    return Math.round(swarm.expected(now) / 1000);
  };
  play(1_000_000, false, 0);
  for (const now of [20_000, 40_000]) play(peersRateWhenLate, true, now);
  return play;
}

test("the cap ends when peers that had become slow are fast again", () => {
  const play = capped(100_000);
  assert.deepEqual(
    [100_000, 220_000, 1_000_000].map((rate) => play(rate, false, 40_000)),
    [100, 100, 1500],
  );
});

test("the cap stays if the peers were never slow, or have hardly become faster", () => {
  assert.equal(capped(400_000)(1_000_000, false, 40_000), 100);
  assert.equal(capped(200_000)(300_000, false, 40_000), 100);
});

test("failed attempts are forgotten once the cap has long exceeded the peers' rate", () => {
  const capAfter = (lateAt: number) => {
    const play = capped(1_000_000);
    play(1_000_000, false, lateAt);
    play(1_000_000, true, lateAt);
    return play(1_000_000, false, lateAt + 6000);
  };
  assert.deepEqual([capAfter(140_000), capAfter(180_000)], [104, 200]);
});

test("a full origin is not spared after a seek, for audio, once the peers have left, or beyond 10 s", () => {
  const { next, swarm } = viewer(10_000, 1_000_000);
  assert.equal(next().deadline.peersFirstMs, 10_000);
  assert.equal(next({ dueInMs: 0 }).deadline.peersFirstMs, undefined);
  const audio = next({ group: "audio 0" });
  audio.took(9000);
  assert.deepEqual([audio.deadline.peersFirstMs, swarm.expected(9000)], [undefined, 1_500_000]);
  swarm.left();
  assert.equal(next().deadline.peersFirstMs, undefined);
});
