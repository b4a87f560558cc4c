import assert from "node:assert/strict";
import { test } from "node:test";
import { backoffDelayMs } from "#sdk/base/backoff.ts";

const LIMITS = { firstMs: 1000, maxMs: 5000 };
const always = (value: number) => ({ next: () => value });

test("the delay doubles up to its limit, and half of it is random", () => {
  const delays = (random: number) =>
    [0, 1, 2, 3, 2000].map((retries) => backoffDelayMs(retries, LIMITS, always(random)));
  assert.deepEqual(delays(0), [500, 1000, 2000, 2500, 2500]);
  assert.deepEqual(delays(0.5), [750, 1500, 3000, 3750, 3750]);
});

test("Retry-After only lengthens the delay, also beyond the limit, and gets jitter", () => {
  const delay = (retryAfterMs: number) => backoffDelayMs(0, { ...LIMITS, retryAfterMs }, always(0.5));
  assert.deepEqual([delay(100), delay(9000)], [750, 9250]);
});
