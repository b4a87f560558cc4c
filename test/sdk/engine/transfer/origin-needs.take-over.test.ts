import assert from "node:assert/strict";
import { test } from "node:test";
import { ENGINE_DEFAULTS } from "#sdk/engine/options.ts";
import { TakeOver } from "#sdk/engine/transfer/origin-needs.ts";
import { simContent } from "#test/simulator/sim-content.ts";
import { CHUNK, CONTENT } from "../../../support/engine/stage.ts";

const [NEVER, BACKUP_MS] = [Number.POSITIVE_INFINITY, ENGINE_DEFAULTS.backupAfterMs];
const options = { ...ENGINE_DEFAULTS, assignmentBlockBytes: 4 * CHUNK };

/**
 * When a piece that is assigned to another peer is taken over. By default the page has been waiting for piece 0 since
 * 1000.
 */
function takenAt(
  piece: number,
  around: { heads?: [number, number][]; rank?: number; hasOwnBlocks?: boolean; originBusy?: boolean } = {},
): number {
  const { heads = [[0, 1000]], rank = 1, hasOwnBlocks = false, originBusy = false } = around;
  const sources = { rank: () => rank };
  const { geometry } = CONTENT;
  const takeOver = new TakeOver({
    geometry,
    options,
    sources,
    heads: new Map(heads),
    hasOwnBlocks,
    originBusy,
  });
  return takeOver.time({ piece, discoveryTimeoutAt: 2500 });
}

test("a stalled page takes over the block that it needs next, by rank, and no other", () => {
  assert.equal(takenAt(0), 1000 + BACKUP_MS);
  assert.equal(takenAt(3), 1000 + BACKUP_MS);
  assert.equal(takenAt(4), NEVER);
  assert.equal(takenAt(0, { rank: 2 }), 1000 + 2 * BACKUP_MS);
});

test("a last piece of one byte counts as a normal block, and does not cost a million steps", () => {
  const { geometry } = simContent(2, [CHUNK + 1]);
  let looks = 0;
  const counted = new Map<number, number>([[1, 1000]]);
  const set = Map.prototype.set;
  Map.prototype.set = function (this: Map<unknown, unknown>, ...entry) {
    looks++;
    return set.apply(this, entry);
  };
  try {
    new TakeOver({
      geometry,
      options,
      sources: { rank: () => 1 },
      heads: counted,
      hasOwnBlocks: false,
      originBusy: false,
    });
  } finally {
    Map.prototype.set = set;
  }
  assert.ok(looks <= 4, `${looks}`);
});

test("one file that makes no progress while others do waits four times as long", () => {
  const heads: [number, number][] = [
    [0, 1000],
    [10, 50_000],
  ];
  assert.equal(takenAt(0, { heads }), 1000 + 4 * BACKUP_MS);
  assert.equal(takenAt(0, { heads: [heads[0] as [number, number], [10, 2000]] }), 2000 + BACKUP_MS);
});

test("a peer with pieces of its own to fetch does that first, unless the whole page makes no progress", () => {
  const heads: [number, number][] = [
    [0, 1000],
    [10, 50_000],
  ];
  assert.equal(takenAt(0, { heads, hasOwnBlocks: true }), 50_000 + BACKUP_MS);
  assert.equal(takenAt(0, { hasOwnBlocks: true }), 1000 + BACKUP_MS);
});

test("nothing is taken over while no further fetch can start", () => {
  assert.equal(takenAt(0, { originBusy: true }), NEVER);
});

test("the blocks of a peer that is not connected yet are taken over at the discovery timeout, after our own", () => {
  assert.equal(takenAt(7, { rank: 0 }), 2500);
  assert.equal(takenAt(7, { rank: 0, hasOwnBlocks: true }), NEVER);
});
