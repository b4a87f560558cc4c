import assert from "node:assert/strict";
import { test } from "node:test";
import type { ListedSegment } from "#sdk/content/segment-list.ts";
import { SequenceOffset } from "#sdk/video/hashes/sequence-offset.ts";

test("of a ring that is shorter than the request, only the names that it has once get hashes", () => {
  const wanted = [4, 5, 6].map((sequence) => ({ url: `${sequence % 2}.ts`, sequence }));
  const listed = [
    { url: "0.ts", sequence: 6 },
    { url: "1.ts", sequence: 5 },
  ] as ListedSegment[];
  const { segments } = new SequenceOffset().requested({ viewer: "a", wanted, loaded: [] }, listed);
  assert.deepEqual(segments, [{ url: "1.ts", sequence: 5 }]);
});
