import assert from "node:assert/strict";
import { test } from "node:test";
import { minute } from "#sdk/base/time.ts";
import { serverlessWorld } from "./no-server.ts";

/** Those who were there before are still busy when the tracker vanishes, after 30 s. */
const SIZE = { peers: 16, bytes: 30_000_000 };

test("after the tracker dies, newcomers that know one peer all finish", (context) => {
  const result = serverlessWorld({ seed: 1, ...SIZE, untilMs: 3 * minute }, () => {});
  context.diagnostic(`${result.newcomersMs.length} of ${result.newcomers} newcomers finished`);
  assert.equal(result.othersMs.length, result.others);
  assert.equal(result.newcomersMs.length, result.newcomers);
});
