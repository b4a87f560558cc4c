import assert from "node:assert/strict";
import { test } from "node:test";
import { minute } from "#sdk/base/time.ts";
import { isFull } from "#test/support/full.ts";
import { poisonWorlds } from "./poison.ts";

const SIZE = isFull ? { peers: 30, bytes: 10_000_000 } : { peers: 20, bytes: 8_000_000 };

test(`of ${SIZE.peers} viewers a fifth send corrupt data: none reaches a page, and honest peers are hardly slower`, (context) => {
  const worlds = poisonWorlds({ seed: 1, ...SIZE, untilMs: 3 * minute }, () => {});
  context.diagnostic(`p90 ${worlds.p90OverNone} of that without poison, ${worlds.bans} bans`);
  assert.equal(worlds.wrongBytesDelivered, 0);
  assert.equal(worlds.poisoned.honestMs.length, 0.8 * SIZE.peers);
  assert.ok(worlds.bans > 0, "the poisoners were found out");
  assert.equal(worlds.honestBans, 0);
  assert.ok(worlds.p90OverNone <= 1.3, `${worlds.p90OverNone}`);
});
