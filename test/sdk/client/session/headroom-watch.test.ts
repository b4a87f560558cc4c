import assert from "node:assert/strict";
import { test } from "node:test";
import { second } from "#sdk/base/time.ts";
import { Headroom } from "#sdk/client/bandwidth/headroom.ts";
import { HeadroomWatch } from "#sdk/client/session/headroom-watch.ts";

test("a slow viewer does not share until its player has been idle for a minute, counted from each segment", (t) => {
  t.mock.timers.enable({ apis: ["setTimeout"] });
  const conditions = {
    isBandwidthLow: false,
    setBandwidthLow(isLow: boolean) {
      this.isBandwidthLow = isLow;
    },
  };
  const headroom = new Headroom();
  headroom.measured({ dueInMs: 0, durationMs: 4000, lengthBytes: 400_000 }, 0, 100_000);
  const watch = new HeadroomWatch(headroom, { conditions, debug: { write() {} } } as never);
  const isLowAfter = (seconds: number) => {
    t.mock.timers.tick(seconds * second);
    return conditions.isBandwidthLow;
  };
  for (const round of ["first", "after a pause"]) {
    watch.played();
    assert.equal(isLowAfter(59), true, round);
    watch.played();
    assert.deepEqual([isLowAfter(59), isLowAfter(2)], [true, false], round);
  }
});
