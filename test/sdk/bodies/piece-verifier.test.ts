import assert from "node:assert/strict";
import { test } from "node:test";
import { KIB } from "#sdk/base/bytes.ts";
import { PieceVerifier } from "#sdk/bodies/piece-verifier.ts";
import { PIECE_BYTES } from "../../support/client/sample.ts";
import { listedOf, VIDEO_BYTES } from "../../support/site/worker-stage.ts";

const listed = await listedOf(VIDEO_BYTES);
const END = VIDEO_BYTES.length;

function verifierFrom(from: number, file = listed) {
  const adopted: [start: number, end: number][] = [];
  const verifier = new PieceVerifier(file, from, (offset, bytes) => {
    assert.deepEqual(bytes, VIDEO_BYTES.slice(offset, offset + bytes.length));
    adopted.push([offset, offset + bytes.length]);
  });
  return { verifier, adopted };
}

test("several pieces are verified and adopted at a time, and the rest waits", async () => {
  const { verifier, adopted } = verifierFrom(0);
  await verifier.add(VIDEO_BYTES.subarray(0, 2 * PIECE_BYTES + 9));
  assert.deepEqual(verifier.unverified, VIDEO_BYTES.slice(2 * PIECE_BYTES, 2 * PIECE_BYTES + 9));
  await verifier.add(VIDEO_BYTES.subarray(2 * PIECE_BYTES + 9));
  assert.deepEqual(adopted.flat(), [0, 2 * PIECE_BYTES, 2 * PIECE_BYTES, END]);
  assert.equal(verifier.hasMatched, true);
});

test("a body that is longer than the file is another one", async () => {
  const { verifier } = verifierFrom(0);
  await verifier.add(VIDEO_BYTES);
  await verifier.add(new Uint8Array(1));
  assert.deepEqual([verifier.isWrong, verifier.hasMatched], [true, false]);
});

test("a body that begins within a piece proves nothing, but its whole pieces are adopted", async () => {
  const { verifier, adopted } = verifierFrom(100);
  await verifier.add(VIDEO_BYTES.subarray(100));
  assert.deepEqual([adopted, verifier.hasMatched], [[[PIECE_BYTES, END]], false]);
});

test("the part of a large piece at a body's end is adopted once", async () => {
  const { verifier, adopted } = verifierFrom(10, { ...listed, pieceBytes: 256 * KIB });
  await verifier.add(VIDEO_BYTES.subarray(10, 500));
  verifier.end();
  verifier.end();
  assert.deepEqual(adopted, [[10, 500]]);
});
