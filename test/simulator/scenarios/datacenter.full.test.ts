import assert from "node:assert/strict";
import { test } from "node:test";
import { percentile } from "../tool/percentile.ts";
import { oneSeeder } from "./one-seeder.ts";

const [NODES, PIECES] = [12, 200];

test(`${NODES} nodes of 5 GB/s get ${PIECES} pieces of 5 MB in little more than the fluid bound`, (context) => {
  const small = { pieces: PIECES, pieceBytes: 5_000_000, bytesPerSecond: 5e9 };
  const result = oneSeeder({ seed: 1, peers: NODES, progress: () => {} }, small);
  const last = percentile(result.tookMs, 1) / result.boundMs;
  context.diagnostic(`the last one ${last} over the bound, ${result.seederCopies} copies`);
  assert.equal(result.unfinished, 0);
  // 1.23 to 1.28 in four small worlds.
  assert.ok(last >= 0.99 && last <= 1.35, `${last}`);
});
