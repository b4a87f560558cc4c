import assert from "node:assert/strict";
import { test } from "node:test";
import { gunzipSync } from "node:zlib";
import { KIB, MIB } from "#sdk/base/bytes.ts";
import { GzipCache } from "#sdk/runtime/gzip-cache.ts";
import { watchCacheLimits } from "#test/support/cache-limits.ts";
import { TVS, useNavigator } from "#test/support/platform/user-agents.ts";
import { bytesOf } from "../../support/client/sample.ts";
import { compressibleBytes } from "../../support/compressible.ts";

const CHUNK = compressibleBytes(16 * KIB);

test("a chunk is compressed once, also for concurrent requests", async () => {
  const cache = new GzipCache();
  const [first, second] = await Promise.all([cache.get("a", CHUNK), cache.get("a", CHUNK)]);
  assert.ok(first && gunzipSync(first).equals(CHUNK));
  assert.equal(second, first);
  assert.equal(await cache.get("a", CHUNK), first);
});

test("a chunk that hardly shrinks stays plain", async () => {
  assert.equal(await new GzipCache().get("a", bytesOf(16 * KIB).fill(0, 0, KIB)), undefined);
});

test("a full cache evicts the least recently used chunk", async () => {
  const cache = new GzipCache(14 * KIB);
  const [a, b] = [await cache.get("a", CHUNK), await cache.get("b", CHUNK)];
  await cache.get("a", CHUNK);
  await cache.get("c", CHUNK);
  assert.equal(await cache.get("a", CHUNK), a);
  assert.notEqual(await cache.get("b", CHUNK), b);
});

test("it holds 16 MiB, and 8 MiB on a TV", async (t) => {
  const limits = watchCacheLimits(t);
  await new GzipCache().get("a", CHUNK);
  useNavigator(t, { userAgent: TVS.lg });
  await new GzipCache().get("a", CHUNK);
  assert.deepEqual(limits(), [8 * MIB, 16 * MIB]);
});
