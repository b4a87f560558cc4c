import assert from "node:assert/strict";
import { test } from "node:test";
import { ByteCache } from "#sdk/base/byte-cache.ts";
import { Geometry } from "#sdk/content/geometry.ts";
import { MemoryStore } from "#sdk/platform/store/memory.ts";
import { StoredSegments } from "#sdk/runtime/stored-segments.ts";
import { bytesOf, liveManifestOf, PIECE_BYTES } from "../../support/client/sample.ts";

const SEGMENTS = [1, 2, 3].map((seed) => bytesOf(PIECE_BYTES, seed));

test("a segment that is evicted while a peer reads it stays available, until others are read", async () => {
  const files = Object.fromEntries(SEGMENTS.map((bytes, n) => [`${n}.ts`, bytes]));
  const segments = new StoredSegments({
    geometry: new Geometry(await liveManifestOf(files, { first: 0 })),
    disk: new MemoryStore({ quotaBytes: PIECE_BYTES }),
    reads: new ByteCache(PIECE_BYTES),
  });
  const save = (n: number) => segments.save(n, async () => SEGMENTS[n]);
  const present = () => segments.present([0, 1, 2], ["a", "b", "c"]);

  await save(0);
  await segments.read(0, "a");
  await save(1);
  await save(2);
  assert.deepEqual(await present(), [true, false, true]);
  assert.deepEqual(await segments.read(0, "a"), SEGMENTS[0]);

  await segments.read(2, "c");
  assert.deepEqual(await present(), [false, false, true]);
});
