import assert from "node:assert/strict";
import { test } from "node:test";
import { fromHex, toHex } from "#sdk/base/bytes.ts";
import { FileStream } from "#sdk/share/format/file-stream.ts";
import { readRemainder, writeRemainder } from "#sdk/share/format/remainder.ts";

/** Piece 1 has one byte of file 0, two of file 1, and one of file 2. */
const STREAM = new FileStream(
  [5, 2, 9].map((sizeBytes, at) => ({ path: `${at}`, sizeBytes })),
  4,
);

test("a remainder lists the omitted files, and has the bytes of the others", () => {
  const omitted = new Set([1]);
  const body = writeRemainder(STREAM, 1, { bytes: fromHex("aabbccdd"), omitted });
  assert.equal(toHex(body), "0000000100000001aadd");
  assert.deepEqual(readRemainder(STREAM, 1, body), { bytes: fromHex("aa0000dd"), omitted });
});

test("a remainder that does not fit its piece is refused", () => {
  for (const hex of [
    "00",
    "00000000aabbccdd",
    "0000000100000001aa",
    "0000000100000001aaddee",
    "0000000100000007aabbccdd",
    "000000020000000100000001aadd",
    "00000003000000000000000100000002",
    "ffffffff",
  ])
    assert.equal(readRemainder(STREAM, 1, fromHex(hex)), undefined, hex);
  assert.equal(readRemainder(STREAM, 9, fromHex("0000000100000001aadd")), undefined);
});
