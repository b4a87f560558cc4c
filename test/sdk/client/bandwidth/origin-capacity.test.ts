import assert from "node:assert/strict";
import { test } from "node:test";
import { OriginCapacity } from "#sdk/client/bandwidth/origin-capacity.ts";

const RESPONSE_MS = 20;

/** `flow` lets origin and peers send so many bytes a millisecond; `seen` has the trusted estimates in the same unit. */
function measured(earlier?: number) {
  const seen: number[] = [];
  const capacity = new OriginCapacity(
    ({ bytesPerSecond, trustedMs }) => trustedMs > 0 && seen.push(bytesPerSecond / 1000),
  );
  if (earlier) capacity.assume(earlier);
  let now = 0;
  capacity.begin(now, RESPONSE_MS);
  const flow = (ms: number, origin: number, peers = 0) => {
    for (const end = now + ms; now < end;) {
      now += 10;
      capacity.peersSent(10 * peers);
      capacity.originSent(10 * origin, now);
    }
    return seen.at(-1) ?? Number.NaN;
  };
  const pause = (ms: number) => {
    capacity.end();
    now += ms;
    capacity.begin(now, RESPONSE_MS);
  };
  return { seen, flow, pause };
}

const assertNear = (actual: number, expected: number) =>
  assert.ok(actual >= expected && actual < 1.05 * expected, `${actual}, not ${expected}`);

test("a slow start is not measured, neither the first nor one after a pause", () => {
  const { seen, flow, pause } = measured();
  flow(100, 500);
  assert.deepEqual(seen, []);
  assertNear(flow(2000, 6000), 6000);
  pause(60_000);
  flow(100, 500);
  assertNear(flow(200, 6000), 6000);
});

test("no estimate is trusted while the bandwidth is still rising", () => {
  const { seen, flow } = measured();
  flow(100, 100);
  for (const rate of [200, 400, 800, 1600]) flow(200, rate);
  assert.deepEqual(seen, []);
  assert.ok(flow(1600, 1600) > 1500);
});

test("peers that share the downlink do not make the origin look slower", () => {
  const { flow } = measured();
  assertNear(flow(3000, 2000, 4000), 6000);
});

test("fast peers do not make an origin that was slow on its own look as fast as they are", () => {
  const { flow } = measured();
  flow(2000, 1000);
  assert.ok(flow(5000, 1000, 50_000) < 1600);
});

test("a bandwidth that varies counts as higher than its mean", () => {
  const { flow, seen } = measured();
  for (let turn = 0; turn < 10; turn++) for (const rate of [500, 1500]) flow(400, rate);
  assert.ok(Math.min(...seen.slice(-8)) > 1000);
});

test("what an earlier page measured gives way to what this one does", () => {
  assertNear(measured(100_000).flow(6000, 6000), 6000);
});

test("each steady measurement is trusted for 3 s", () => {
  const trusted: number[] = [];
  const capacity = new OriginCapacity(({ trustedMs }) => trusted.push(trustedMs));
  capacity.begin(0, RESPONSE_MS);
  for (let now = 10; now < 2000; now += 10) capacity.originSent(10_000, now);
  assert.deepEqual(trusted.slice(-2), [3000, 3000]);
});
