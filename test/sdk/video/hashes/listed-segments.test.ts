import assert from "node:assert/strict";
import { test } from "node:test";
import { Geometry } from "#sdk/content/geometry.ts";
import type { ListedSegment } from "#sdk/content/segment-list.ts";
import { ListedSegments } from "#sdk/video/hashes/listed-segments.ts";
import type { StreamParts } from "#sdk/video/hashes/stream-parts.ts";
import { bytesOf, resourceOf } from "#test/support/client/sample.ts";

const SEGMENT = "https://cdn.example/1.ts";

for (const [isLive, endsMs] of [
  [false, 120_000],
  [true, 20_000],
] as const)
  test(`a ${isLive ? "live" : "VOD"} segment's hashes end after ${endsMs / 1000} s, however often they are used`, async () => {
    let now = 0;
    const geometry = Geometry.growing();
    const parts = {
      environment: { origin() {}, now: () => now, randomBytes: (count: number) => new Uint8Array(count) },
      sources: { growing: () => ({ geometry, add: geometry.add.bind(geometry) }) },
      session: { contents: { open: async () => ({ input() {} }) } },
    } as unknown as StreamParts;
    const segments = new ListedSegments({ playlist: SEGMENT, isLive }, parts, {
      onDelivered() {},
      onStale() {},
    });
    await segments.list([{ ...(await resourceOf("", bytesOf(1000))), url: SEGMENT } as ListedSegment]);
    while (now < 2 * endsMs && segments.find([SEGMENT], undefined)) now += 1000;
    assert.equal(now, endsMs);
  });
