import { clear } from "idb-keyval";
import { SEGMENT_INDEX } from "#sdk/platform/store/indexeddb-records.ts";
import { type IndexedSegment, openSegmentIndex } from "#sdk/platform/store/segment-index.ts";
import { equal } from "../contracts/piece-store.ts";
import { rawStore } from "./indexeddb-stage.ts";
import { describe, it } from "./mocha.ts";

const entry = (key: string, loadedAt = 1) => ({ key, title: "film", loadedAt }) as IndexedSegment;

describe("the segment index", () => {
  it("writes a burst of segments in one transaction", async () => {
    const index = openSegmentIndex();
    const { put } = IDBObjectStore.prototype;
    const transactions = new Set<IDBTransaction>();
    IDBObjectStore.prototype.put = function (...given) {
      transactions.add(this.transaction);
      return put.apply(this, given);
    };
    try {
      await Promise.all(Array.from({ length: 100 }, (_, n) => index.put(entry(`${n}`))));
    } finally {
      IDBObjectStore.prototype.put = put;
    }
    const stored = await index.ofTitle("film");
    await clear(rawStore(SEGMENT_INDEX));
    equal(`${stored.length} in ${transactions.size}`, "100 in 1");
  });

  it("applies writes, deletions and reads in the order of their calls", async () => {
    const index = openSegmentIndex();
    const changes = [
      index.put(entry("deleted")),
      index.put(entry("replaced")),
      index.delete("deleted"),
      index.delete("replaced"),
      index.put(entry("replaced", 2)),
    ];
    const [stored] = await Promise.all([index.ofTitle("film"), ...changes]);
    await clear(rawStore(SEGMENT_INDEX));
    equal(stored.map(({ key, loadedAt }) => `${key} ${loadedAt}`).join(), "replaced 2");
  });
});
