import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import { KIB, MIB } from "#sdk/base/bytes.ts";
import { requestedRange } from "#sdk/client/validation/hidden-range.ts";
import type { Timing } from "#sdk/platform/loads.ts";
import { readPlayed } from "#sdk/site/seeding/played-ranges.ts";
import { replaceFor } from "#test/support/client/replace-for.ts";
import { useVirtualTime } from "#test/support/client/virtual-time.ts";

const SIZE = 20 * MIB;
const HIT = { responseStart: 1, transferSize: 0 };
const MISS = { responseStart: 1, transferSize: 300 };
/** Another origin, without Timing-Allow-Origin. */
const hidden = (ms: number) => ({ responseStart: 0, transferSize: 0, responseEnd: performance.now() + ms });

/** `timingOf`: of the read that begins at a byte. Resolves with how much was yielded and requested. */
async function read(t: TestContext, timingOf: (start: number) => Partial<Timing>, headers = {}) {
  useVirtualTime(t);
  let report = (_: unknown): void => undefined;
  class PerformanceObserver {
    constructor(onList: (list: unknown) => void) {
      report = (entry) => onList({ getEntries: () => [entry] });
    }
    observe() {}
    disconnect() {}
  }
  replaceFor(t, globalThis, { PerformanceObserver });
  const seen = { yielded: 0, requested: 0 };
  t.mock.method(globalThis, "fetch", async (name: string, init: RequestInit) => {
    const { start, end } = requestedRange(new Headers(init.headers).get("range")) ?? assert.fail();
    assert.deepEqual([init.cache, start], ["force-cache", seen.requested]);
    seen.requested = end;
    report({ name, startTime: performance.now(), ...timingOf(start) });
    return new Response(new Uint8Array(end - start), { status: 206, headers });
  });
  for await (const { bytes } of readPlayed("https://site.example/a.mp4", { start: 0, end: SIZE }))
    seen.yielded += bytes.length;
  return seen;
}

test("what the HTTP cache has is read to its end", async (t) => {
  assert.deepEqual(await read(t, () => HIT), { yielded: SIZE, requested: SIZE });
});

test("a file that the HTTP cache lacks costs one byte", async (t) => {
  assert.deepEqual(await read(t, () => MISS), { yielded: 0, requested: 1 });
});

test("a later miss costs one read", async (t) => {
  const seen = await read(t, (start) => (start < 2 * MIB ? HIT : MISS));
  assert.deepEqual(seen, { yielded: 2 * MIB, requested: 2 * MIB + 512 * KIB });
});

for (const control of ["no-store", "private"])
  test(`a file with ${control} costs at most one byte`, async (t) => {
    assert.deepEqual(await read(t, () => hidden(1), { "cache-control": control }), {
      yielded: 0,
      requested: 1,
    });
  });

test("where a miss shows only by its duration, it costs 3 MiB", async (t) => {
  const { requested } = await read(t, (start) => hidden(start < 2 * MIB ? 2 : 30));
  assert.equal(requested, 5 * MIB);
});

test("a busy device's slow reads between fast ones end nothing", async (t) => {
  assert.equal((await read(t, (start) => hidden(start % MIB ? 30 : 2))).yielded, SIZE);
});
