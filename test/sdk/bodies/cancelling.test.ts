import assert from "node:assert/strict";
import { test } from "node:test";
import { MIB } from "#sdk/base/bytes.ts";
import { isWorthCancelling } from "#sdk/bodies/cancelling.ts";

test("a response stays if the origin finishes it soon, is very fast, or has an unknown rate", () => {
  assert.equal(isWorthCancelling(3 * MIB, MIB), true);
  assert.equal(isWorthCancelling(2 * MIB, MIB), false);
  assert.equal(isWorthCancelling(1000 * MIB, 25 * MIB), false);
  assert.equal(isWorthCancelling(1000 * MIB, Number.POSITIVE_INFINITY), false);
});

test("a site that waits for peers cancels any rest but an empty one", () => {
  assert.equal(isWorthCancelling(1, 0), true);
  assert.equal(isWorthCancelling(0, 0), false);
});
