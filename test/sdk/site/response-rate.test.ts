import assert from "node:assert/strict";
import { test } from "node:test";
import { ResponseRate } from "#sdk/site/early/response-rate.ts";

/** The rate after 3 s of a response that sends 1000 bytes a millisecond from `startMs` on, read at these times. */
function rateOf(startMs: number, isRead: (ms: number) => boolean): number {
  const rate = new ResponseRate(0);
  let readUntil = startMs;
  for (let ms = startMs + 10; ms <= 3000; ms += 10) {
    if (!isRead(ms)) continue;
    rate.add((ms - readUntil) * 1000, ms);
    readUntil = ms;
  }
  return rate.bytesPerSecond(3000);
}

test("a response's rate is lowered neither by its slow start, nor by a page that has not read its latest bytes", () => {
  assert.deepEqual([rateOf(500, () => true), rateOf(0, (ms) => ms < 2500)], [1e6, 1e6]);
});

test("a response that has stalled has its mean rate", () => {
  const rate = new ResponseRate(0);
  for (let ms = 100; ms <= 1000; ms += 100) rate.add(100_000, ms);
  assert.equal(rate.bytesPerSecond(10_000), 100_000);
});
