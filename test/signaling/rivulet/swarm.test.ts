import assert from "node:assert/strict";
import { test } from "node:test";
import { formatCoverage, gain, type PieceCoverage, parseCoverage } from "#signaling/rivulet/swarm.ts";
import { fc } from "#test/support/fast-check.ts";

const hex = fc.stringMatching(/^[0-9a-f]{16}$/);

function coverage(text: string): PieceCoverage {
  const read = parseCoverage(text);
  assert.ok(read);
  return read;
}

test("a coverage is 16 hex digits in lower case, and is written as it was read", async () => {
  await fc.assert(fc.property(hex, (text) => assert.equal(formatCoverage(coverage(text)), text)));
  const wrong = [
    undefined,
    "",
    "0".repeat(15),
    "0".repeat(17),
    "G".repeat(16),
    "ABCDEF0123456789",
    ` ${"0".repeat(15)}`,
  ];
  assert.deepEqual(
    wrong.map(parseCoverage),
    wrong.map(() => undefined),
  );
});

test("the gain is the part of what one lacks that the other has, counted bit by bit", async () => {
  const ones = (bits: bigint) => [...bits.toString(2)].filter((digit) => digit === "1").length;
  await fc.assert(
    fc.property(hex, hex, (asker, other) => {
      const [mine, theirs] = [BigInt(`0x${asker}`), BigInt(`0x${other}`)];
      const lacking = ~mine & 0xffff_ffff_ffff_ffffn;
      const expected = lacking === 0n ? 0 : ones(theirs & lacking) / ones(lacking);
      assert.equal(gain(coverage(asker), coverage(other)), expected);
    }),
  );
});

test("a peer that has everything gains nothing, and one that has nothing gains all that there is", () => {
  const [all, none] = [coverage("f".repeat(16)), coverage("0".repeat(16))];
  assert.deepEqual([gain(all, none), gain(all, all), gain(none, all), gain(none, none)], [0, 0, 1, 0]);
});
