import assert from "node:assert/strict";
import { test } from "node:test";
import { statsOf } from "#sdk/client/stats/statistics.ts";
import { isSharing } from "#sdk/page/advice/symptoms.ts";

test("a page that only uploads is sharing, and one with a single lucky segment is not", () => {
  const exchanges = [{ uploadedBytes: 5e6 }, { peerBytes: 5e6 }, { peerBytes: 1e6 }, {}];
  assert.deepEqual(
    exchanges.map((counts) => isSharing(statsOf({ "not-on-peers": 20e6, ...counts }))),
    [true, true, false, false],
  );
});
