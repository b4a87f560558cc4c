import assert from "node:assert/strict";
import { test } from "node:test";
import { isFull } from "#test/support/full.ts";
import { crowdWorlds } from "./flash-crowd.ts";

/*
 * In a small world of few bytes the first seconds weigh more than in the scenario's: viewers who know nobody yet wait up to
 * 2.5 s for peers, of the 32 s that 20 MB take on the slowest line, and turn to the origin for their first piece. The
 * smaller one hangs on whom the slowest line meets: 1.06 to 1.16 of alone in three worlds of four, 1.68 in the other.
 */
const SIZE = isFull ? { peers: 40, bytes: 20_000_000 } : { peers: 20, bytes: 16_000_000 };

test(`${SIZE.peers} viewers of one film take 2 copies from the origin at most, and the slowest is hardly slower than alone`, (context) => {
  const worlds = crowdWorlds({ seed: 1, ...SIZE }, () => {});
  const summary = `${worlds.copies.toFixed(2)} copies, slowest ${worlds.slowestOverAlone.toFixed(3)} of alone, late ${worlds.lateShare}`;
  context.diagnostic(summary);
  assert.equal(worlds.unfinished, 0);
  assert.ok(worlds.copies <= 2, summary);
  assert.ok(worlds.slowestOverAlone <= 1.25, summary);
});
