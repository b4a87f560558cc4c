import { clear, keys } from "idb-keyval";
import { toHex } from "#sdk/base/bytes.ts";
import { DATABASE, SEGMENT, SEGMENT_INDEX } from "#sdk/platform/store/indexeddb-records.ts";
import { deleteSegmentsBefore } from "#sdk/platform/store/old-segments.ts";
import { RecordWriter } from "#sdk/platform/store/record-writer.ts";
import { type IndexedSegment, openSegmentIndex } from "#sdk/platform/store/segment-index.ts";
import { equal, piece } from "../contracts/piece-store.ts";
import { rawStore } from "./indexeddb-stage.ts";
import { describe, it } from "./mocha.ts";

describe("segments that have expired", () => {
  it("lose their bytes and their entries, and newer ones stay", async () => {
    const [index, writer] = [
      openSegmentIndex(),
      new RecordWriter(DATABASE, 1e6, new AbortController().signal),
    ];
    const rootOf = (n: number) => new Uint8Array(32).fill(n);
    for (let n = 1; n <= 140; n++) {
      await writer.put(SEGMENT + toHex(rootOf(n)), piece(n, 10));
      await index.put({
        key: `${n}`,
        title: "film",
        loadedAt: n,
        file: { root: rootOf(n) },
      } as IndexedSegment);
    }
    await deleteSegmentsBefore(139);
    const [pieces, entries] = [rawStore(DATABASE), rawStore(SEGMENT_INDEX)];
    const left = [await keys(pieces), await keys(entries)].join();
    await Promise.all([clear(pieces), clear(entries)]);
    const key = SEGMENT + toHex(rootOf(140));
    equal(left, `index:${key},${key},140`);
  });
});
