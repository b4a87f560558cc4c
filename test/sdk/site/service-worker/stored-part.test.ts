// The connection to the fake IndexedDB stays in a module.
import "#test/support/own-process.ts";
import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import { type TestContext, test } from "node:test";
import { MIB, toHex } from "#sdk/base/bytes.ts";
import { hashOf } from "#sdk/bodies/piece-verifier.ts";
import type { ByteRange } from "#sdk/client/response.ts";
import { gapEnd, isAllStored, storedPart } from "#sdk/site/service-worker/stored-part.ts";
import { PIECE_BYTES, settled, sha256 } from "../../../support/client/sample.ts";
import { fakeRecords } from "../../../support/site/fake-records.ts";
import { bytesOfResponse } from "../../../support/site/relay.ts";
import { listedOf, VIDEO_BYTES } from "../../../support/site/worker-stage.ts";

const listed = await listedOf(VIDEO_BYTES);
const pieceAt = (piece: number) => VIDEO_BYTES.slice(piece * PIECE_BYTES, (piece + 1) * PIECE_BYTES);
const END = VIDEO_BYTES.length;

const { stored, counts } = fakeRecords();

/** Stores these pieces, and the values of `wrong` in the place of others. */
async function store(
  t: TestContext,
  pieces: readonly number[],
  wrong: Readonly<Record<number, unknown>> = {},
) {
  const name = async (piece: number) => toHex(await sha256(pieceAt(piece)));
  for (const piece of pieces) stored.set(await name(piece), pieceAt(piece));
  for (const [piece, value] of Object.entries(wrong)) stored.set(await name(Number(piece)), value);
  counts.transactions = 0;
  t.after(() => stored.clear());
}

async function read(range: ByteRange) {
  const used: ByteRange[] = [];
  const part = await storedPart(listed, range, (one) => used.push(one));
  return part && { bytes: Uint8Array.from(await bytesOfResponse(part)), used, part };
}

test("what is stored is read in one transaction, and counted as used", async (t) => {
  await store(t, [0, 1, 2, 3]);
  const found = await read({ start: 0, end: END });
  assert.deepEqual(found?.bytes, VIDEO_BYTES);
  assert.deepEqual(found?.used, [{ start: 0, end: END }]);
  assert.equal(counts.transactions, 1);
  found?.part.cancel();
  assert.equal(found?.used.length, 1);
});

for (const pieces of [
  [0, 1, 2, 3],
  [0, 1, 3],
])
  test(`a file with the pieces ${pieces} of four is ${pieces.length < 4 ? "not " : ""}all stored`, async (t) => {
    await store(t, pieces);
    assert.equal(await isAllStored(listed), pieces.length === 4);
  });

test("a range is cut from the pieces that it lies in", async (t) => {
  await store(t, [1, 2]);
  const range = { start: PIECE_BYTES + 5, end: 2 * PIECE_BYTES + 9 };
  const found = await read(range);
  assert.deepEqual(found?.bytes, VIDEO_BYTES.slice(range.start, range.end));
  assert.deepEqual(found?.used, [range]);
});

test("it ends where a piece is missing, and there is none of it when that is the first", async (t) => {
  await store(t, [0, 2, 3]);
  const found = await read({ start: 100, end: END });
  assert.deepEqual(found?.bytes, VIDEO_BYTES.slice(100, PIECE_BYTES));
  assert.deepEqual(found?.used, [{ start: 100, end: PIECE_BYTES }]);
  assert.equal(await read({ start: PIECE_BYTES, end: END }), undefined);
});

test("what a disk has damaged is not handed out", async (t) => {
  const damaged = pieceAt(1);
  damaged[7] = (damaged[7] ?? 0) ^ 1;
  await store(t, [0], { 1: damaged, 2: pieceAt(2).slice(1), 3: "no bytes" });
  assert.deepEqual((await read({ start: 0, end: END }))?.bytes, pieceAt(0));
  for (const piece of [1, 2, 3])
    assert.equal(await read({ start: piece * PIECE_BYTES, end: END }), undefined, `piece ${piece}`);
});

test("of a part that nobody reads on what was read is counted", async (t) => {
  await store(t, [0, 1, 2, 3]);
  const used: ByteRange[] = [];
  const part = await storedPart(listed, { start: 10, end: END }, (one) => used.push(one));
  await part?.read();
  await part?.read();
  part?.cancel();
  await settled();
  assert.deepEqual(used, [{ start: 10, end: 2 * PIECE_BYTES }]);
});

const LARGE_BYTES = new Uint8Array(randomBytes(20 * MIB));
const large = await listedOf(LARGE_BYTES);

/** Stores the large file, with a wrong bit in the piece `damaged`, and opens it. */
async function openLarge(t: TestContext, damaged?: number) {
  await store(t, []);
  for (let piece = 0; piece * large.pieceBytes < large.sizeBytes; piece++) {
    const bytes = LARGE_BYTES.slice(piece * large.pieceBytes, (piece + 1) * large.pieceBytes);
    if (piece === damaged) bytes[7] = (bytes[7] ?? 0) ^ 1;
    stored.set(toHex(hashOf(large, piece)), bytes);
  }
  counts.reads = 0;
  return (await storedPart(large, { start: 0, end: large.sizeBytes }, () => undefined)) ?? assert.fail();
}

test("a large file is read in few transactions, ahead of the page by at most 8 MiB", async (t) => {
  const part = await openLarge(t);
  assert.equal(counts.reads * large.pieceBytes, MIB);
  let position = 0;
  for (let bytes = await part.read(); bytes; bytes = await part.read()) {
    assert.ok(Buffer.from(bytes).equals(LARGE_BYTES.subarray(position, position + bytes.byteLength)));
    position += bytes.byteLength;
    const aheadBytes = counts.reads * large.pieceBytes - position;
    assert.ok(aheadBytes <= 8 * MIB, `${aheadBytes} bytes ahead`);
    assert.ok(aheadBytes > 0 || position === large.sizeBytes, `the disk is idle at ${position}`);
  }
  assert.equal(position, large.sizeBytes);
  assert.ok(counts.transactions <= 8, `${counts.transactions} transactions`);
});

test("a damaged piece among those that were read ahead ends the part before it", async (t) => {
  const part = await openLarge(t, 40);
  const bytes = Buffer.from(await bytesOfResponse(part));
  assert.ok(bytes.equals(LARGE_BYTES.subarray(0, 40 * large.pieceBytes)));
});

test("a store that fails has nothing", async (t) => {
  await store(t, [0]);
  const before = stored.get;
  stored.get = () => {
    throw new DOMException("no", "UnknownError");
  };
  assert.equal(await read({ start: 0, end: END }), undefined);
  stored.get = before;
});

for (const [pieces, what, end] of [
  [[], "nothing more", END],
  [[2, 3], "its last two pieces", 2 * PIECE_BYTES],
  [[1, 2], "the next two pieces", PIECE_BYTES],
  [[1], "a single piece, which is not worth a request", END],
] as const)
  test(`a gap at the start of a file ends at byte ${end} when the store has ${what}`, async (t) => {
    await store(t, pieces);
    assert.equal(await gapEnd(listed, { start: 10, end: END }), end);
  });
