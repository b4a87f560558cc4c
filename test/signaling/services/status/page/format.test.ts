import assert from "node:assert/strict";
import { test } from "node:test";
import { bytes, duration, percent, signed } from "#signaling/services/status/page/format.ts";

const all = (format: (value: number) => string, values: readonly number[]) =>
  values.map(format).join("; ").replaceAll("\u00a0", " ");

test("a percentage says 0 and 100 only when it is so", () => {
  assert.equal(
    all(percent, [0, 1e-7, 0.0015, 0.093, 0.5, 0.9999, 1]),
    "0 %; < 0.01 %; 0.15 %; 9.3 %; 50 %; 99 %; 100 %",
  );
  assert.equal(percent(undefined), "–");
});

test("sizes and durations change their unit before they reach four digits", () => {
  assert.equal(all(bytes, [0, 999, 999.6, 99_960, 1.5e12]), "0 B; 999 B; 1.00 kB; 100 kB; 1.50 TB");
  assert.equal(all(duration, [420, 999.7, 61_000, 600_000, 36e6]), "420 ms; 1.00 s; 61.0 s; 10 min; 10 h");
});

test("a change has a sign, unless it rounds to zero", () => {
  assert.equal(all(signed, [0.25, -0.018, 0.0009, -1e-9]), "+25; −1.8; +0.09; 0");
});
