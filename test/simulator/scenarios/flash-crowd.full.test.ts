import assert from "node:assert/strict";
import { test } from "node:test";
import { isFull } from "#test/support/full.ts";
import { crowdWorlds } from "./flash-crowd.ts";

/*
 * The first seconds weigh more in a small world than in the scenario: viewers without peers wait up to 2.5 s of the 32
 * s that 20 MB take on the slowest link, and get their first piece from the origin. The smaller world depends on the
 * slowest viewer's neighbours: it takes 1.06 to 1.16 times as long as alone with three seeds of four, and 1.68 with the
 * other.
 */
const SIZE = isFull ? { peers: 40, bytes: 20_000_000 } : { peers: 20, bytes: 16_000_000 };

test(`${SIZE.peers} viewers of one video cost at most 2 copies, and the slowest is hardly slower than alone`, (context) => {
  const worlds = crowdWorlds({ seed: 1, ...SIZE }, () => {});
  const summary = `${worlds.copies.toFixed(2)} copies, slowest ${worlds.slowestOverAlone.toFixed(3)} of alone, late ${worlds.lateShare}`;
  context.diagnostic(summary);
  assert.equal(worlds.unfinished, 0);
  assert.ok(worlds.copies <= 2, summary);
  assert.ok(worlds.slowestOverAlone <= 1.25, summary);
});
