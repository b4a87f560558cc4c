import assert from "node:assert/strict";
import { test } from "node:test";
import { MIB } from "#sdk/base/bytes.ts";
import { same } from "../contracts/same-bytes.ts";

// short-failures.ts is not imported here: the runner must do that for every test.

const zeros = new Uint8Array(4 * MIB);
const changed = zeros.slice().fill(0xab, MIB);
const DIFFERENCE =
  "4194304 bytes, expected 4194304; at offset 1048576: <ab ab ab ab ab ab ab ab>, expected <00 00 00 00 00 00 00 00>";

function assertFails(compare: () => void, message: string | RegExp): void {
  // Node's own assertion would run out of memory with the larger values.
  assert.throws(() => assert.deepEqual(new Uint8Array(1001), new Uint8Array(1002)), /at offset 1001/);
  assert.throws(compare, { code: "ERR_ASSERTION", message, actual: undefined, expected: undefined });
}

test("a failed comparison of large buffers names their lengths and the first differing offset", () => {
  assertFails(() => assert.deepEqual(changed, zeros), `value: ${DIFFERENCE}`);
  assertFails(
    () => assert.deepEqual(changed.buffer, zeros.buffer, "the body"),
    `the body\nvalue: ${DIFFERENCE}`,
  );
  assertFails(
    () => assert.deepEqual(zeros.subarray(1), zeros),
    "value: 4194303 bytes, expected 4194304; at offset 4194303: <>, expected <00>",
  );
});

test("it names the path to a nested buffer", () => {
  const holding = (body: Uint8Array) => ({ status: 200, parts: [zeros, new Map([["a", body]])] });
  assertFails(
    () => assert.deepEqual(holding(changed), holding(zeros)),
    `value.parts[1][0][1]: ${DIFFERENCE}`,
  );
});

test("other failures with large values are short too", () => {
  assertFails(
    () => assert.equal(zeros, undefined),
    /^value: Uint8Array\(4194304\) .{0,80}, expected undefined$/,
  );
  assertFails(
    () => assert.deepEqual(Buffer.from(zeros), zeros),
    /^value: <Buffer .{0,200}, expected Uint8Array.{0,80}$/,
  );
  assertFails(() => assert.notDeepEqual(zeros, zeros), /^Expected another value than Uint8Array.{0,80}$/);
  assertFails(
    () => assert.deepEqual(Array(2000).fill(1), Array(2001).fill(1).fill(2, 7)),
    "value: 2000 elements, expected 2001\nvalue[7]: 1, expected 2",
  );
  assertFails(
    () => assert.equal(`${"a\n".repeat(2000)}b`, "a\n".repeat(2000)),
    /^value: 4001 characters, expected 4000; at offset 4000, in line 2001:\n\+ .{0,80}b"\n- .{0,80}$/,
  );
});

test("small values keep Node's diff, and large ones that are equal pass", () => {
  assert.throws(() => assert.deepEqual({ a: 1 }, { a: 2 }), {
    message: /\+ +a: 1\n- +a: 2/,
    actual: { a: 1 },
  });
  assert.deepEqual([zeros], [zeros.slice()]);
  assert.notDeepEqual(changed, zeros);
  assert.notEqual(zeros, zeros.slice());
});

test("the assertion of the browser tests says the same", () => {
  assert.throws(() => same(changed, zeros), { message: DIFFERENCE });
  assert.throws(() => same(zeros, undefined), { message: "4194304 bytes, expected nothing" });
  assert.throws(() => same(undefined, zeros), { message: "nothing, expected 4194304 bytes" });
});
