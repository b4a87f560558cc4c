import assert from "node:assert/strict";
import { test } from "node:test";
import { MIB } from "#sdk/base/bytes.ts";
import { minute } from "#sdk/base/time.ts";
import type { MemberId } from "#sdk/room/api.ts";
import { Feeds } from "#sdk/room/mesh/feeds.ts";

test("broadcasts are kept for two minutes and up to 48 MiB, also once earlier ones have gone", () => {
  const feeds = new Feeds();
  const feed = feeds.open("a" as MemberId, 1);
  const body = new Uint8Array(MIB);
  for (const now of [0, 5 * minute]) {
    for (let count = 0; count < 60; count++) feeds.addEntry(feed, { number: feed.next, body } as never, now);
    feeds.evict(now + 2 * minute - 1);
    assert.equal(feed.entries.size, 47, "each costs a little more than its bytes");
    feeds.evict(now + 2 * minute);
    assert.equal(feed.entries.size, 0);
  }
});
