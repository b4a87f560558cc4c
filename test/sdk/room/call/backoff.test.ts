import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { Backoff } from "#sdk/room/call/backoff.ts";

function secondsWith(happens: (now: number) => boolean, seconds: number): number[] {
  return Array.from({ length: seconds }, (_, at) => at).filter((at) => happens(at * 1000));
}

describe("the backoff of a call's connections", () => {
  it("allows a burst of ten, and then one in 20 s", () => {
    const backoff = new Backoff();
    assert.deepEqual(
      secondsWith((now) => backoff.take(now), 61),
      [0, 1, 2, 3, 4, 5, 6, 7, 8, 9, 20, 40, 60],
    );
  });

  it("pauses longer after each failure, up to two minutes, until one connects", () => {
    const backoff = new Backoff();
    const fails = (now: number): boolean => {
      if (!backoff.isDue(now)) return false;
      backoff.failed(now);
      return true;
    };
    assert.deepEqual(secondsWith(fails, 400), [0, 1, 2, 5, 12, 27, 58, 121, 241, 361]);
    backoff.forgetFailures();
    assert.ok(backoff.isDue(400_000));
  });
});
