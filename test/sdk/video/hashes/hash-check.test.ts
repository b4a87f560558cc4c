import assert from "node:assert/strict";
import { test } from "node:test";
import { HashCheck } from "#sdk/video/hashes/hash-check.ts";

test("only repeated mismatches pause sharing, for longer each time, and five good minutes forgive them", () => {
  let now = 0;
  const check = new HashCheck(() => now);
  const pauseSeconds = () => {
    const since = now;
    check.failed();
    while (check.isPaused) now += 1000;
    return (now - since) / 1000;
  };
  assert.deepEqual(Array.from({ length: 6 }, pauseSeconds), [0, 10, 40, 160, 600, 600]);
  now += 300_000;
  assert.equal(pauseSeconds(), 0);
});
