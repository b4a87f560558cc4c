import assert from "node:assert/strict";
import { test } from "node:test";
import { TokenBucket } from "#sdk/base/rates.ts";
import { UplinkEstimate } from "#sdk/engine/peers/uplink.ts";
import { casesOf } from "#test/support/full.ts";

const CHUNK = 16_384;
const UNPACED = 3_000_000;
const ROUND_TRIP_MS = 30;

/**
 * Receivers keep up to `windowBytes` in the router's queue, which the link drains at a rate that may change. A ping precedes a
 * chunk every 60 ms. `lateMs`: what else delays its pong.
 */
function drive(
  link: (now: number) => number,
  untilMs: number,
  { chunk = CHUNK, windowBytes = 16 * CHUNK, lateMs = (_now: number, _ping: number): number => 0 } = {},
) {
  const uplink = new UplinkEstimate(UNPACED);
  const bucket = new TokenBucket({ minBurst: CHUNK, maxBurst: 16 * CHUNK });
  const samples: { now: number; queueMs: number; allowance: number; sent: number }[] = [];
  let pings: { at: number; bytes: number; delayMs: number }[] = [];
  let [queue, pingedAt, pingCount] = [0, -Infinity, 0];
  for (let now = 1; now <= untilMs; now++) {
    queue = Math.max(0, queue - link(now) / 1000);
    const due = pings.filter(({ at, delayMs }) => now >= at + ROUND_TRIP_MS + delayMs);
    pings = pings.filter((ping) => !due.includes(ping));
    for (const ping of due) uplink.delayed(ping, ping.delayMs, now);
    bucket.limit(uplink.allowance, now);
    let sent = 0;
    for (; queue < windowBytes && bucket.waitMs(chunk, now) === 0; queue += chunk, sent += chunk) {
      bucket.take(chunk, now);
      const bytes = uplink.sentBytes;
      uplink.sent(chunk, now);
      if (now < pingedAt + 60) continue;
      pings.push({ at: now, bytes, delayMs: (1000 * queue) / link(now) + lateMs(now, ++pingCount) });
      pingedAt = now;
    }
    if (queue < windowBytes) uplink.limited(now + bucket.waitMs(chunk, now));
    samples.push({ now, queueMs: (1000 * queue) / link(now), allowance: uplink.allowance, sent });
  }
  const after = (from: number) => samples.filter(({ now }) => now > from);
  const rate = (from: number) =>
    (1000 * after(from).reduce((sum, { sent }) => sum + sent, 0)) / (untilMs - from);
  return { uplink, after, rate, allowance: (at: number) => after(at)[0]?.allowance ?? 0 };
}

for (const mbit of casesOf([1, 10, 4, 20], 2))
  test(`a link of ${mbit} Mbit/s is used to over 80 %, with a median queue of at most 50 ms and a chunk`, () => {
    const capacity = mbit * 125_000;
    const { after, rate } = drive(() => capacity, 80_000);
    assert.ok(rate(30_000) > 0.8 * capacity, `${rate(30_000) / capacity}`);
    const queuesMs = after(30_000)
      .map(({ queueMs }) => queueMs)
      .sort((a, b) => a - b);
    const medianMs = queuesMs[queuesMs.length >> 1] ?? Infinity;
    assert.ok(medianMs < 50 + (1000 * CHUNK) / capacity, `${medianMs} ms`);
  });

test("a fast link is never paced, although its receivers keep a queue", () => {
  const { after, uplink } = drive(() => 5e6, 10_000, { windowBytes: 32 * CHUNK });
  assert.ok(after(0).every(({ allowance }) => allowance === Infinity));
  assert.ok(uplink.bytesPerSecond >= 1_000_000);
});

test("the rate follows a link that becomes slower or faster within seconds", () => {
  const { allowance } = drive((now) => (now < 20_000 || now > 60_000 ? 1e6 : 250_000), 70_000);
  assert.ok(allowance(40_000) < 300_000, `${allowance(40_000)}`);
  assert.ok(allowance(66_000) > 700_000, `${allowance(66_000)}`);
});

test("Wi-Fi that fades for a second lowers the rate by less than half", () => {
  const { after } = drive((now) => (now > 20_000 && now < 21_000 ? 125_000 : 1_250_000), 25_000);
  const lowest = Math.min(...after(20_000).map(({ allowance }) => allowance));
  assert.ok(lowest > 625_000, `${lowest}`);
});

test("one peer in two whose pongs are late does not slow the others", () => {
  const { rate } = drive(() => 1e6, 30_000, { lateMs: (_, ping) => (ping % 2) * 45 });
  assert.ok(rate(10_000) > 800_000, `${rate(10_000)}`);
});

test("a link that seemed slow at first, as while a page loads, is fully used again within ten seconds", () => {
  const { rate } = drive((now) => (now < 1500 ? 100_000 : 2_000_000), 14_000, { windowBytes: 8 * CHUNK });
  assert.ok(rate(11_500) > 1_600_000, `${rate(11_500)}`);
});

test("an uplink counts as 8 Mbit/s until it has shown to be slower or faster", () => {
  assert.equal(new UplinkEstimate(UNPACED).bytesPerSecond, 1_000_000);
  for (const capacity of [500_000, 2_500_000]) {
    const share = drive(() => capacity, 30_000).uplink.bytesPerSecond / capacity;
    assert.ok(share > 0.7 && share < 1.3, `${share} of ${capacity}`);
  }
});

test("a rate so low that large chunks are seconds apart still recovers", () => {
  const { allowance } = drive((now) => (now < 40_000 ? 40_000 : 1_000_000), 120_000, { chunk: 4 * CHUNK });
  assert.ok(
    allowance(39_000) < 60_000 && allowance(119_000) > 500_000,
    `${allowance(39_000)} ${allowance(119_000)}`,
  );
});

test("a rate is measured anew after ten seconds without an upload, but not after a short pause", () => {
  const allowanceAfter = (pauseMs: number) => {
    const uplink = new UplinkEstimate(UNPACED);
    for (let now = 0; now < 300; now += 100) {
      uplink.sent(CHUNK, now);
      uplink.delayed({ at: now, bytes: uplink.sentBytes }, 200, now + 50);
    }
    // A new peer's first ping precedes its first chunk.
    uplink.delayed({ at: 200 + pauseMs, bytes: uplink.sentBytes }, 0, 200 + pauseMs);
    uplink.sent(CHUNK, 200 + pauseMs);
    return uplink.allowance;
  };
  assert.ok(allowanceAfter(5000) < UNPACED);
  assert.equal(allowanceAfter(11_000), Infinity);
});

test("the proven rate is what was carried, but no less than a minimum, and no more than a queue allows", () => {
  const uplink = new UplinkEstimate(UNPACED);
  assert.equal(uplink.provenBytesPerSecond(0), 1_000_000);
  const upload = (from: number, delayMs: number) => {
    for (let at = from; at < from + 2000; at += 100) {
      const bytes = uplink.sentBytes;
      uplink.sent(10_000, at);
      uplink.delayed({ at, bytes }, delayMs, at + delayMs);
    }
  };
  upload(0, 0);
  assert.deepEqual(
    [0, 400_000].map((min) => uplink.provenBytesPerSecond(min)),
    [100_000, 400_000],
  );
  upload(2000, 60);
  assert.ok(uplink.provenBytesPerSecond(400_000) <= 100_000);
});
