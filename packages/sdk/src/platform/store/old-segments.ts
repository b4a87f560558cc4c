import { promisifyRequest } from "idb-keyval";
import { toHex } from "../../base/bytes.ts";
import { connect } from "./connection.ts";
import { commit, DATABASE, indexKey, SEGMENT } from "./indexeddb-records.ts";
import { connectSegmentIndex, type IndexedSegment } from "./segment-index.ts";

/** So that no task is long. */
const BATCH = 128;

/**
 * Deletes the segments that were loaded before this time, in ms since 1970. Their bytes go first: only the index finds them.
 * @throws DOMException when storage is forbidden.
 */
export async function deleteSegmentsBefore(time: number): Promise<void> {
  const [index, pieces] = [connectSegmentIndex(), connect(DATABASE)];
  try {
    for (;;) {
      const old = await index.store("readonly", (records) =>
        promisifyRequest<IndexedSegment[]>(
          records.index("loadedAt").getAll(IDBKeyRange.upperBound(time), BATCH),
        ),
      );
      if (old.length === 0) return;
      const keys = old.map(({ file }) => SEGMENT + toHex(file.root)).flatMap((key) => [key, indexKey(key)]);
      await commit(pieces, new Map(keys.map((key) => [key, undefined])));
      await commit(index, new Map(old.map(({ key }) => [key, undefined])));
    }
  } finally {
    await Promise.all([index.close(), pieces.close()]);
  }
}
