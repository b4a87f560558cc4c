import assert from "node:assert/strict";
import { test } from "node:test";
import { emptyBitfield } from "#sdk/content/bitfield.ts";
import { Geometry } from "#sdk/content/geometry.ts";
import { MIN_PIECE_BYTES } from "#sdk/content/limits.ts";
import type { Manifest, Resource } from "#sdk/content/manifest.ts";
import { fc } from "#test/support/fast-check.ts";

const LIVE = { stream: "A".repeat(22) };

/** A segment whose pieces begin at `firstPiece`; the hash of piece n is nnnn…. */
function segment(firstPiece: number, pieces: number): Resource {
  const hashes = new Uint8Array(pieces * 32);
  for (let at = 0; at < pieces; at++) hashes.fill(firstPiece + at, at * 32, (at + 1) * 32);
  return {
    path: `${firstPiece}.ts`,
    // The last piece is a short one.
    sizeBytes: Math.max(0, pieces * MIN_PIECE_BYTES - 5),
    pieceBytes: MIN_PIECE_BYTES,
    mediaType: undefined,
    root: new Uint8Array(32),
    hashes,
    firstPiece,
  };
}

function manifestOf(...resources: Resource[]): Manifest {
  return { base: undefined, live: LIVE, resources };
}

function known(geometry: Geometry): number[] {
  return Array.from({ length: geometry.end + 3 }, (_, piece) => piece).filter((piece) => geometry.has(piece));
}

test("a stream that is joined late begins at its first listed piece, and unused numbers are no pieces", () => {
  const geometry = new Geometry(manifestOf(segment(20, 2), segment(30, 1)));
  assert.deepEqual([geometry.live, geometry.first, geometry.end, geometry.pieceCount], [true, 20, 31, 11]);
  assert.deepEqual(known(geometry), [20, 21, 30]);
  assert.deepEqual(geometry.piecesOf(1), { first: 30, count: 1 });
  assert.deepEqual(geometry.locate(21), {
    resource: 0,
    offset: MIN_PIECE_BYTES,
    length: MIN_PIECE_BYTES - 5,
  });
  for (const piece of [19, 22, 29, 31]) assert.throws(() => geometry.locate(piece), RangeError, `${piece}`);
});

test("a stream without segments has no pieces until the first ones are published", () => {
  const geometry = new Geometry(manifestOf());
  assert.deepEqual([geometry.first, geometry.end, geometry.has(0), geometry.pieceBytes], [0, 0, false, 0]);
  assert.equal(geometry.grow(manifestOf(segment(7, 1))), 0);
  assert.deepEqual([geometry.first, geometry.end, known(geometry)], [7, 8, [7]]);
});

test("a later manifest adds new resources, and removes none", () => {
  const geometry = new Geometry(manifestOf(segment(0, 2), segment(2, 2)));
  assert.equal(geometry.grow(manifestOf(segment(2, 2), segment(4, 3))), 4);
  assert.deepEqual([geometry.indices, geometry.end], [{ first: 0, end: 3 }, 7]);
  assert.equal(geometry.grow(manifestOf(segment(2, 2), segment(4, 3))), 7);
  assert.deepEqual(geometry.indices, { first: 0, end: 3 });
  assert.deepEqual(known(geometry), [0, 1, 2, 3, 4, 5, 6]);
});

test("an empty resource is added once at most, however often it is listed last", () => {
  const geometry = new Geometry(manifestOf(segment(0, 2)));
  for (let turn = 0; turn < 3; turn++) geometry.grow(manifestOf(segment(0, 2), segment(2, 0)));
  assert.ok(geometry.indices.end <= 2);
  assert.deepEqual([geometry.end, geometry.grow(manifestOf(segment(2, 0), segment(2, 1)))], [2, 2]);
  assert.equal(geometry.length(2), MIN_PIECE_BYTES - 5);
});

test("a resource is forgotten once all its pieces lie before the given one", () => {
  const geometry = new Geometry(manifestOf(segment(0, 2), segment(2, 2), segment(8, 2)));
  geometry.forget(3);
  assert.deepEqual([geometry.hasResource(0), geometry.hasResource(1), geometry.first], [false, true, 2]);
  assert.deepEqual([geometry.has(1), geometry.has(2)], [false, true]);
  for (const forgotten of [() => geometry.resource(0), () => geometry.locate(1), () => geometry.hash(0)])
    assert.throws(forgotten, RangeError);
  geometry.forget(1000);
  assert.deepEqual([geometry.indices, geometry.first, geometry.end], [{ first: 3, end: 3 }, 10, 10]);
  assert.equal(geometry.grow(manifestOf(segment(8, 2), segment(10, 1))), 10);
  assert.deepEqual([geometry.hasResource(3), geometry.resourceOf(10)], [true, 3]);
});

test("a live content's bitfield begins at a whole byte, and extends to the last piece", () => {
  const field = emptyBitfield(new Geometry(manifestOf(segment(21, 2))));
  assert.deepEqual([field.growing, field.first, field.end, field.count], [true, 16, 23, 0]);
  const fixed = new Geometry({ base: undefined, resources: [{ ...segment(0, 3), firstPiece: undefined }] });
  assert.deepEqual(
    [fixed.live, emptyBitfield(fixed).growing, emptyBitfield(fixed).length],
    [false, false, 3],
  );
});

const step = fc.oneof(
  fc.record({ gap: fc.constantFrom(0, 0, 3), pieces: fc.integer({ min: 1, max: 4 }) }),
  fc.record({ forget: fc.nat(40) }),
);

test("indices and piece numbers stay the same while resources are added and forgotten", async () => {
  await fc.assert(
    fc.property(fc.nat(20), fc.array(step, { maxLength: 15 }), (start, steps) => {
      const geometry = new Geometry(manifestOf());
      const all: { readonly firstPiece: number; readonly pieces: number }[] = [];
      let [next, forgotten] = [start, 0];
      for (const one of steps) {
        if ("forget" in one) {
          geometry.forget(one.forget);
          while (ends(all[forgotten]) <= one.forget) forgotten++;
          continue;
        }
        const firstPiece = next + one.gap;
        next = firstPiece + one.pieces;
        all.push({ firstPiece, pieces: one.pieces });
        geometry.grow(manifestOf(segment(firstPiece, one.pieces)));
      }
      assert.deepEqual(geometry.indices, { first: forgotten, end: all.length });
      const expected: number[] = [];
      all.forEach(({ firstPiece, pieces }, resource) => {
        assert.equal(geometry.hasResource(resource), resource >= forgotten);
        if (resource < forgotten) return;
        assert.deepEqual(geometry.piecesOf(resource), { first: firstPiece, count: pieces });
        for (let piece = firstPiece; piece < firstPiece + pieces; piece++) {
          expected.push(piece);
          assert.equal(geometry.resourceOf(piece), resource);
          assert.equal(geometry.hash(piece)[31], piece);
        }
      });
      assert.deepEqual(known(geometry), expected);
    }),
  );
});

function ends(one: { readonly firstPiece: number; readonly pieces: number } | undefined): number {
  return one ? one.firstPiece + one.pieces : Number.POSITIVE_INFINITY;
}
