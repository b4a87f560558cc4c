import type { TestContext } from "node:test";
import { ByteCache } from "#sdk/base/byte-cache.ts";
import { GIB } from "#sdk/base/bytes.ts";

type Cache = ByteCache<unknown, { readonly byteLength: number }>;

/** Its result gives the limits in bytes, in ascending order, of the caches that were used since its last call. It empties them. */
export function watchCacheLimits(t: TestContext): () => number[] {
  const mocks = (["get", "put"] as const).map((name) => t.mock.method(ByteCache.prototype, name).mock);
  return () => {
    const caches = new Set(mocks.flatMap(({ calls }) => calls.map((call) => call.this as Cache)));
    const limits = Array.from(caches, limitOf).sort((a, b) => a - b);
    for (const mock of mocks) mock.resetCalls();
    return limits;
  };
}

/** The size of the largest entry that it accepts. */
function limitOf(cache: Cache): number {
  let limit = 0;
  for (let step = GIB; step >= 1; step /= 2) {
    cache.put("probe", { byteLength: limit + step });
    if (cache.has("probe")) limit += step;
  }
  cache.clear();
  return limit;
}
