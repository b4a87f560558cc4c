import assert from "node:assert/strict";
import { test } from "node:test";
import { minute } from "#sdk/base/time.ts";
import { poisonWorlds } from "./poison.ts";

const SIZE = { peers: 20, bytes: 8_000_000 };

test(`of ${SIZE.peers} viewers a fifth send corrupt data: none reaches a page, and no honest peer is banned`, () => {
  const worlds = poisonWorlds({ seed: 1, ...SIZE, untilMs: 3 * minute }, () => {});
  assert.equal(worlds.wrongBytesDelivered, 0);
  assert.equal(worlds.poisoned.honestMs.length, 0.8 * SIZE.peers);
  assert.ok(worlds.bans > 0, "the poisoners were found out");
  assert.equal(worlds.honestBans, 0);
});
