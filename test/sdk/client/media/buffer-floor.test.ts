import assert from "node:assert/strict";
import { test } from "node:test";
import { BufferRamp, bufferFloorMs } from "#sdk/client/media/buffer-floor.ts";

const VOD = { dueInMs: 0, durationMs: 4000, targetMs: 30_000 };

test("the floor is two thirds of a VOD target, at most 20 s, and nothing without a target", () => {
  const floors = [9000, 30_000, 600_000, undefined, Number.NaN].map((targetMs) =>
    bufferFloorMs({ ...VOD, targetMs }),
  );
  assert.deepEqual(floors, [6000, 20_000, 20_000, 0, 0]);
  assert.equal(new BufferRamp().budgetMs({ dueInMs: 9000 }, 100, 0), Number.POSITIVE_INFINITY);
});

/** Each segment takes its whole budget. Returns when the buffer reached the floor, and its lowest level afterwards. */
function waitForPeers(ramp: BufferRamp, originMs: number, since: number) {
  let [now, dueInMs, filledAfterMs, lowestMs] = [since, VOD.durationMs, 0, Number.POSITIVE_INFINITY];
  for (let segment = 0; segment < 60; segment++) {
    const ms = Math.max(originMs, ramp.budgetMs({ ...VOD, dueInMs }, originMs, now));
    now += ms;
    if (filledAfterMs && segment > 40) lowestMs = Math.min(lowestMs, dueInMs - ms);
    dueInMs += VOD.durationMs - ms;
    if (dueInMs >= 20_000) filledAfterMs ||= now - since;
  }
  return { filledAfterMs, lowestMs };
}

for (const originMs of [100, 1000, 2500])
  test(`peers get time, but the buffer fills at most 12 s later than from an origin that needs ${originMs} ms`, () => {
    const ramp = new BufferRamp();
    const aloneMs = Math.ceil(16_000 / (VOD.durationMs - originMs)) * originMs;
    // The second round is a seek.
    for (const since of [0, 600_000]) {
      const { filledAfterMs, lowestMs } = waitForPeers(ramp, originMs, since);
      assert.ok(filledAfterMs > aloneMs && filledAfterMs <= aloneMs + 12_000, `${filledAfterMs} ms`);
      assert.equal(Math.round(lowestMs), 20_000);
    }
  });

test("the time that a slow first segment took is not left for the next ones to wait", () => {
  const [fast, slow] = [100, 3000].map((firstMs) => {
    const ramp = new BufferRamp();
    ramp.budgetMs(VOD, 0, 0);
    return ramp.budgetMs({ ...VOD, dueInMs: 4000 }, 3000, firstMs);
  });
  assert.ok(slow !== undefined && fast !== undefined && slow < fast - 2500, `${slow} and ${fast} ms`);
});

test("a live segment makes up for what earlier ones have left above the floor, or taken below it", () => {
  const live = { dueInMs: 8000, durationMs: 4000, targetMs: 8000, live: true };
  const ramp = new BufferRamp();
  ramp.budgetMs(live, 200, 0);
  const spareMs = ramp.budgetMs(live, 200, 60_000);
  assert.equal(spareMs, live.dueInMs - bufferFloorMs(live));
  ramp.arrived(live, spareMs - 1000);
  assert.equal(ramp.budgetMs(live, 200, 64_000), spareMs + 1000);
  ramp.arrived(live, spareMs + 1000);
  assert.equal(ramp.budgetMs(live, 200, 68_000), spareMs);
  ramp.arrived(live, spareMs + 500);
  assert.equal(ramp.budgetMs(live, 200, 72_000), spareMs - 500);
});
