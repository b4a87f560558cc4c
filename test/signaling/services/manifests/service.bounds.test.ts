import assert from "node:assert/strict";
import { test } from "node:test";
import { FetchAllowance } from "#signaling/admission/rate-limits.ts";
import { byteCache } from "#signaling/services/manifests/common/cache.ts";

test("the cache counts keys and overhead, and a value that exceeds it evicts nothing else", () => {
  const cache = byteCache<number>(3500.25, (bytes) => bytes);
  for (const key of ["a", "b", "c", "d"]) cache.set(key, 800);
  assert.deepEqual([...cache.keys()], ["d", "c", "b"]);
  cache.set("large", 5000);
  cache.set("k".repeat(2000), 1);
  assert.deepEqual([...cache.keys()], ["d", "c", "b"]);
});

test("a cache of 0 bytes keeps nothing", () => {
  const cache = byteCache<number>(0, (bytes) => bytes);
  cache.set("a", 0);
  assert.deepEqual([cache.size, cache.calculatedSize], [0, 0]);
});

test("an address may cause a burst of fetches, then so many a second; it may never exceed the burst", () => {
  const allowance = new FetchAllowance({ perSecond: 10, burst: 5 });
  const take = (fetches: number, now: number) => allowance.take("a", fetches, now);
  assert.deepEqual([take(6, 0), take(5, 0), take(1, 0), take(0, 0)], [false, true, false, true]);
  assert.deepEqual([take(1, 99), take(1, 100), take(1, 100)], [false, true, false]);
  assert.equal(allowance.take("b", 5, 100), true);
  assert.deepEqual([take(5, 10_000), take(1, 10_000)], [true, false]);
});

test("however many addresses there are, they cost bounded memory, and those with full buckets are forgotten first", () => {
  const allowance = new FetchAllowance({ perSecond: 1, burst: 10 });
  allowance.take("greedy", 10, 0);
  for (let n = 0; n < 9999; n++) allowance.take(String(n), 1, 0);
  allowance.take("one more", 1, 5000);
  assert.equal(allowance.addresses, 2);
  assert.equal(allowance.take("greedy", 6, 5000), false);
  for (let n = 0; n < 30_000; n++) allowance.take(String(n), 1, 5000);
  assert.equal(allowance.addresses, 10_000);
});
