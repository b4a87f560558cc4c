import assert from "node:assert/strict";
import { test } from "node:test";
import { MIB } from "#sdk/base/bytes.ts";
import { Geometry } from "#sdk/content/geometry.ts";
import { MemoryStore } from "#sdk/platform/store/memory.ts";
import { VerifiedPieces } from "#sdk/runtime/verified-pieces.ts";
import { bytesOf, liveManifestOf, PIECE_BYTES, settled, sha256 } from "../../support/client/sample.ts";

const SEGMENTS = [1, 2, 3, 4].map((seed) => bytesOf(PIECE_BYTES, seed));
const FIRST = 20;

/** The pieces of a stream that begins with piece 20, one piece a segment. */
async function keeping(store = new MemoryStore({ quotaBytes: MIB })) {
  const files = Object.fromEntries(SEGMENTS.map((bytes, n) => [`${n}.ts`, bytes]));
  const geometry = new Geometry(await liveManifestOf(files, { first: FIRST }));
  const verified = new VerifiedPieces({ geometry, store, hasher: sha256 });
  /** Keeps the nth segment's piece. */
  const keep = async (n: number) => {
    const bytes = await verified.verify(FIRST + n, [SEGMENTS[n] ?? assert.fail()]);
    verified.keep(FIRST + n, bytes ?? assert.fail("The piece is valid."));
    await settled();
  };
  return { geometry, verified, store, keep };
}

test("pieces of a stream that was joined late are verified and kept by their own numbers", async () => {
  const { verified, keep } = await keeping();
  assert.equal(await verified.verify(FIRST + 1, [SEGMENTS[0] ?? assert.fail()]), undefined);
  await keep(0);
  assert.deepEqual(await verified.read(FIRST), SEGMENTS[0]);
  assert.deepEqual(await verified.stored(), [FIRST]);
});

test("reading an evicted live piece returns nothing, immediately and later", async () => {
  const { geometry, verified, keep } = await keeping();
  await keep(0);
  await keep(1);
  geometry.forget(FIRST + 1);
  assert.deepEqual(
    [await verified.read(FIRST), await verified.readForPage(FIRST, 0, 5)],
    [undefined, undefined],
    "immediately",
  );
  await keep(2);
  assert.deepEqual(
    [await verified.read(FIRST), await verified.readForPage(FIRST, 0, 5)],
    [undefined, undefined],
    "later",
  );
  assert.deepEqual(await verified.read(FIRST + 1), SEGMENTS[1]);
});

test("a full store evicts the least recently used pieces", async () => {
  const { verified, keep } = await keeping(new MemoryStore({ quotaBytes: 2 * PIECE_BYTES }));
  for (const n of [0, 1, 2]) await keep(n);
  assert.deepEqual(
    await Promise.all([0, 1, 2].map(async (n) => (await verified.read(FIRST + n)) !== undefined)),
    [false, true, true],
  );
});
