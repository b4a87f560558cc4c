import { clear, keys, setMany } from "idb-keyval";
import { toHex } from "#sdk/base/bytes.ts";
import { minute } from "#sdk/base/time.ts";
import { DATABASE, indexKey, SEGMENT, SEGMENT_INDEX, SWEPT } from "#sdk/platform/store/indexeddb-records.ts";
import { deleteSegmentsBefore } from "#sdk/platform/store/old-segments.ts";
import { RecordWriter } from "#sdk/platform/store/record-writer.ts";
import { type IndexedSegment, openSegmentIndex } from "#sdk/platform/store/segment-index.ts";
import { equal, piece } from "../contracts/piece-store.ts";
import { rawStore } from "./indexeddb-stage.ts";
import { describe, it } from "./mocha.ts";

const DAY_MS = 24 * 60 * minute;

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
    equal(left, `index:${key},${key},${SWEPT},140`);
  });

  it("lose their bytes without an entry too, which a page looks for once a day", async () => {
    const pieces = rawStore(DATABASE);
    const store = (name: string, usedAt: number) =>
      setMany(
        [
          [SEGMENT + name, piece(1, 10)],
          [indexKey(SEGMENT + name), { sizeBytes: 10, usedAt }],
        ],
        pieces,
      );
    const left = async (time: number) => {
      await deleteSegmentsBefore(time);
      return (await keys(pieces)).filter((key) => `${key}`.startsWith(SEGMENT)).join();
    };
    for (let n = 0; n < 300; n++) await store(`${n}`, n === 7 ? 12 * DAY_MS : DAY_MS);
    const first = await left(10 * DAY_MS);
    await store("unseen", DAY_MS);
    const seen = [first, await left(10.5 * DAY_MS), await left(12 * DAY_MS)];
    await clear(pieces);
    equal(seen.join(" | "), "segment:7 | segment:7,segment:unseen | ");
  });
});
