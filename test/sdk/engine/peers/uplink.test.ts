import assert from "node:assert/strict";
import { test } from "node:test";
import { seededRandom } from "#sdk/base/random.ts";
import { TokenBucket } from "#sdk/base/rates.ts";
import { ENGINE_DEFAULTS } from "#sdk/engine/options.ts";
import { UplinkEstimate } from "#sdk/engine/peers/uplink.ts";
import { CHUNK } from "../../../support/engine/stage.ts";

/** There is always more to upload, and the link drains its queue at a rate that may change. */
function drive(
  uplink: UplinkEstimate,
  link: (now: number) => number,
  untilMs: number,
  { stuck = (_now: number): number => 0, maxChunks = 16 } = {},
) {
  const bucket = new TokenBucket({ minBurst: CHUNK, maxBurst: 4 * CHUNK });
  let queue = 0;
  const samples: { now: number; queueMs: number; allowance: number; sent: number }[] = [];
  for (let now = 1; now <= untilMs; now++) {
    queue = Math.max(0, queue - link(now) / 1000);
    bucket.limit(uplink.allowance, now);
    let sent = 0;
    while (queue < maxChunks * CHUNK) {
      if (bucket.waitMs(CHUNK, now) > 0) {
        uplink.limited();
        break;
      }
      bucket.take(CHUNK, now);
      const excess = uplink.queued(queue + stuck(now), now);
      bucket.limit(uplink.allowance, now);
      if (excess > 0) bucket.take(excess, now);
      queue += CHUNK;
      sent += CHUNK;
      uplink.sent(CHUNK);
    }
    samples.push({ now, queueMs: (1000 * queue) / link(now), allowance: uplink.allowance, sent });
  }
  const after = (from: number) => samples.filter(({ now }) => now > from);
  const sentAfter = (from: number) => after(from).reduce((sum, { sent }) => sum + sent, 0);
  return { after, rate: (from: number) => (1000 * sentAfter(from)) / (untilMs - from) };
}

for (const mbit of [1, 4, 20]) {
  test(`a link of ${mbit} Mbit/s is used to 75–97 %, with a queue of at most 100 ms and two chunks`, () => {
    const capacity = mbit * 125_000;
    const { after, rate } = drive(new UplinkEstimate(ENGINE_DEFAULTS), () => capacity, 60_000);
    const used = rate(10_000) / capacity;
    assert.ok(used > 0.75 && used < 0.97, `${used}`);
    const worst = Math.max(...after(10_000).map(({ queueMs }) => queueMs));
    assert.ok(worst < 100 + (1000 * 2.1 * CHUNK) / capacity, `${worst} ms`);
  });
}

test("a link of 40 MB/s is recognised within 150 ms, and is not paced from then on", () => {
  const { after } = drive(new UplinkEstimate(ENGINE_DEFAULTS), () => 40e6, 150);
  assert.equal(after(149)[0]?.allowance, Number.POSITIVE_INFINITY);
});

test("the estimate follows a link that becomes slower or faster within seconds", () => {
  const link = (now: number) => (now < 20_000 || now > 60_000 ? 1e6 : 250_000);
  const { after } = drive(new UplinkEstimate(ENGINE_DEFAULTS), link, 80_000);
  const allowance = (at: number) => after(at)[0]?.allowance ?? 0;
  assert.ok(allowance(25_000) < 300_000, `${allowance(25_000)}`);
  assert.ok(allowance(79_000) > 650_000, `${allowance(79_000)}`);
});

test("a link that seemed slow while its connections started is fully used again within six seconds", () => {
  const link = (now: number) => (now < 4000 ? 60_000 : 2_000_000);
  const { after } = drive(new UplinkEstimate(ENGINE_DEFAULTS), link, 12_000, { maxChunks: 4 });
  const fastAt = after(4000).find(({ allowance }) => allowance > 1_500_000)?.now ?? Number.POSITIVE_INFINITY;
  assert.ok(fastAt < 10_000, `${fastAt}`);
});

test("a peer that is slow to receive its two chunks slows the others for a few seconds only", () => {
  const slowly = (now: number) => Math.min(2 * CHUNK, Math.max(0, now - 5000) * 200);
  const { rate } = drive(new UplinkEstimate(ENGINE_DEFAULTS), () => 1e6, 40_000, { stuck: slowly });
  assert.ok(rate(25_000) > 750_000, `${rate(25_000)}`);
});

/** A busy page: between tasks of up to 300 ms it sends, and sees what its channels hold. Returns bytes per second. */
function busyPage(uplink: UplinkEstimate, linkBytesPerSecond: number, seed: number): number {
  const random = seededRandom(seed);
  const bucket = new TokenBucket({ minBurst: CHUNK, maxBurst: 4 * CHUNK });
  const untilMs = 60_000;
  let [queue, seen, sent, nextAt, serveAt] = [0, 0, 0, 0, 0];
  for (let now = 1; now <= untilMs; now++) {
    queue = Math.max(0, queue - linkBytesPerSecond / 1000);
    if (now < nextAt) continue;
    nextAt = now + 1 + random.below(300);
    if (serveAt > 0) uplink.late(now - serveAt);
    serveAt = 0;
    // The event that reports what has drained waits behind other tasks too.
    for (const told of [false, true]) {
      if (told) seen = queue;
      bucket.limit(uplink.allowance, now);
      for (let chunk = 0; chunk < 4 && seen < 8 * CHUNK; chunk++) {
        const waitMs = bucket.waitMs(CHUNK, now);
        if (waitMs > 0) {
          uplink.limited();
          serveAt = now + waitMs;
          break;
        }
        bucket.take(CHUNK, now);
        const excess = uplink.queued(seen, now);
        bucket.limit(uplink.allowance, now);
        if (excess > 0) bucket.take(excess, now);
        [queue, seen, sent] = [queue + CHUNK, seen + CHUNK, sent + CHUNK];
        uplink.sent(CHUNK);
      }
    }
  }
  return (sent * 1000) / untilMs;
}

test("a busy page, which sees its queues late, does not count as a slow link", () => {
  for (const seed of [1, 2, 3]) {
    const rate = busyPage(new UplinkEstimate(ENGINE_DEFAULTS), 20_000_000, seed);
    assert.ok(rate > 1_000_000, `${rate}`);
  }
});

test("on a slow link one occasionally queued chunk does not lower the estimate, but two do", () => {
  const fallsWith = (chunks: number) => {
    const uplink = new UplinkEstimate(ENGINE_DEFAULTS);
    drive(uplink, () => 250_000, 20_000);
    const random = seededRandom(1);
    let [queue, falls] = [0, 0];
    for (let sample = 1; sample <= 200; sample++) {
      const before = uplink.allowance;
      const grows = sample > 20 && queue < chunks && (queue > 0 || random.below(4) === 0);
      queue = grows ? queue + 1 : 0;
      uplink.queued(queue * CHUNK, 20_000 + 300 * sample);
      uplink.sent(CHUNK);
      if (sample > 20 && uplink.allowance < before) falls++;
    }
    return falls;
  };
  assert.equal(fallsWith(1), 0);
  assert.ok(fallsWith(2) > 0);
});

test("waiting for a queue to drain does not make a slow link look fast", () => {
  const uplink = new UplinkEstimate(ENGINE_DEFAULTS);
  // A chunk every 130 ms is 4 Mbit/s.
  for (let now = 0; now < 2000; now += 130) {
    uplink.queued(0, now);
    uplink.sent(CHUNK);
    uplink.limited();
  }
  assert.ok(uplink.allowance < 3_000_000, `${uplink.allowance}`);
});

test("few uploads do not count as a slow link", () => {
  const uplink = new UplinkEstimate(ENGINE_DEFAULTS);
  for (let now = 0; now < 20_000; now += 500) {
    uplink.queued(0, now);
    uplink.sent(CHUNK);
  }
  assert.ok(uplink.allowance >= ENGINE_DEFAULTS.uplinkStartBytesPerSecond * ENGINE_DEFAULTS.uplinkShare);
});

/** A link that carries nothing for a while, as during a retransmission timeout. */
const pausing = (bytesPerSecond: number, from: number, to: number) => (now: number) =>
  now > from && now < to ? 0 : bytesPerSecond;

test("a fast link whose connections pause for a second and a half still counts as fast", () => {
  const options = { ...ENGINE_DEFAULTS, uplinkFreeBytesPerSecond: 1_000_000 };
  for (const from of [5, 400, 10_000]) {
    const { after } = drive(new UplinkEstimate(options), pausing(12_500_000, from, from + 1500), from + 4000);
    const slowed = after(0).filter(({ allowance }) => allowance < 1_000_000);
    assert.equal(slowed.length, 0, `from ${from} ms, for ${slowed.length} ms`);
  }
});

test("the estimate follows a fast link that becomes slow within seconds", () => {
  const options = { ...ENGINE_DEFAULTS, uplinkFreeBytesPerSecond: 1_000_000 };
  const { after } = drive(new UplinkEstimate(options), (now) => (now < 5000 ? 12_500_000 : 250_000), 20_000);
  assert.ok((after(15_000)[0]?.allowance ?? 0) < 300_000, `${after(15_000)[0]?.allowance}`);
});

test("on a fast link, a peer that left with half a megabyte in its channel does not slow the others", () => {
  const options = { ...ENGINE_DEFAULTS, uplinkFreeBytesPerSecond: 1_000_000 };
  const stuck = (now: number) => (now > 5000 ? 8 * CHUNK : 0);
  const { rate } = drive(new UplinkEstimate(options), () => 1_200_000, 20_000, { stuck, maxChunks: 4 });
  assert.ok(rate(5000) > 1_100_000, `${rate(5000)}`);
});

test("a link whose only receiver has left does not count as slow", () => {
  const uplink = new UplinkEstimate({ ...ENGINE_DEFAULTS, uplinkFreeBytesPerSecond: 1_000_000 });
  for (let now = 1; now < 15_000; now += 20) uplink.queued(8 * CHUNK, now);
  assert.equal(uplink.allowance, Number.POSITIVE_INFINITY);
});

test("an uplink that is never full can be used for hours", () => {
  const uplink = new UplinkEstimate(ENGINE_DEFAULTS);
  for (let now = 0; now < 5 * 60 * 60_000; now += 20) {
    uplink.sent(CHUNK);
    uplink.queued(0, now);
  }
  assert.ok(uplink.allowance >= ENGINE_DEFAULTS.uplinkStartBytesPerSecond);
});

test("a fast link that hardly drains at first, as while a page loads, is used again within ten seconds", () => {
  const link = (now: number) => (now < 1500 ? 100_000 : 5_000_000);
  const { rate } = drive(new UplinkEstimate(ENGINE_DEFAULTS), link, 11_000, { maxChunks: 8 });
  assert.ok(rate(10_000) > 2_500_000, `${rate(10_000)}`);
});
