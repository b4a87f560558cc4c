import assert from "node:assert/strict";
import { test } from "node:test";
import { KIB, MIB } from "#sdk/base/bytes.ts";
import { VERSION } from "#sdk/base/version.ts";
import { PageSwarms } from "#sdk/page/presence/page-swarms.ts";
import { openSpill } from "#sdk/page/presence/spill.ts";
import { RecordStore } from "#sdk/platform/store/record-store.ts";
import { TVS, useNavigator } from "#test/support/platform/user-agents.ts";

const BODY = new Uint8Array(20 * KIB);
const SEGMENT = {
  url: "https://cdn.example/film/1.ts",
  sizeBytes: BODY.length,
  loadedAt: 0,
  details: { playback: { dueInMs: 0 }, headers: [] },
};

test("a lone viewer's segments are stored within the device's quota, or the site's", async (t) => {
  let quotaBytes = 0;
  t.mock.method(RecordStore.prototype, "recount", async function (this: RecordStore) {
    quotaBytes = this.allowedBytes;
    throw new Error("No IndexedDB");
  });
  const quotaMibOf = async (given: { quotaBytes?: number }) => {
    const options = { signal: "wss://signal.example", ...given };
    const visit = { version: VERSION, options, page: new AbortController() };
    await assert.rejects(openSpill(visit, new PageSwarms(options, () => {}))(SEGMENT, BODY), /No IndexedDB/);
    return quotaBytes / MIB;
  };
  assert.equal(await quotaMibOf({}), 512);
  useNavigator(t, { userAgent: TVS.samsung });
  assert.equal(await quotaMibOf({}), 128);
  assert.equal(await quotaMibOf({ quotaBytes: 200 * MIB }), 200);
});
