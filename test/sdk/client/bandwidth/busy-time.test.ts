import assert from "node:assert/strict";
import { test } from "node:test";
import { BusyTime } from "#sdk/client/bandwidth/busy-time.ts";
import { fc } from "#test/support/fast-check.ts";

test("downloads add up to the time in which any of them ran", async () => {
  const downloads = fc.array(fc.record({ start: fc.nat(100), ms: fc.nat(30) }), { maxLength: 16 });
  await fc.assert(
    fc.property(downloads, (all) => {
      const busy = new BusyTime();
      const byEnd = all.toSorted((a, b) => a.start + a.ms - (b.start + b.ms));
      const counted = byEnd.reduce((sum, { start, ms }) => sum + busy.add(ms, start + ms), 0);
      const moments = all.flatMap(({ start, ms }) => Array.from({ length: ms }, (_, at) => start + at));
      assert.equal(counted, new Set(moments).size);
    }),
  );
});
