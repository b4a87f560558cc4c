import { get, promisifyRequest } from "idb-keyval";
import { toHex } from "../../base/bytes.ts";
import { lastOf } from "../../base/compat.ts";
import { minute } from "../../base/time.ts";
import { type Connection, connect } from "./connection.ts";
import { commit, DATABASE, indexKey, rangeUnder, SEGMENT, SWEPT } from "./indexeddb-records.ts";
import { connectSegmentIndex, type IndexedSegment } from "./segment-index.ts";

/** So that no task is long. */
const BATCH = 128;
/** A sweep reads a record of each stored segment, so it deletes this far ahead, and the pages in between need none. */
const SWEEP_MS = 24 * 60 * minute;

/**
 * Deletes the segments that were loaded before this time, in ms since 1970.
 * @throws DOMException when storage is forbidden.
 */
export async function deleteSegmentsBefore(time: number): Promise<void> {
  const [index, pieces] = [connectSegmentIndex(), connect(DATABASE)];
  try {
    await deleteIndexed(index, pieces, time);
    const swept = (await get<number>(SWEPT, pieces.store)) ?? Number.NEGATIVE_INFINITY;
    // A later time than any sweep sets shows that the clock was wrong.
    if (swept < time || swept > time + SWEEP_MS) await sweep(pieces, time + SWEEP_MS);
  } finally {
    await Promise.all([index.close(), pieces.close()]);
  }
}

async function deleteIndexed(index: Connection, pieces: Connection, time: number): Promise<void> {
  for (;;) {
    const old = await index.store("readonly", (records) =>
      promisifyRequest<IndexedSegment[]>(
        records.index("loadedAt").getAll(IDBKeyRange.upperBound(time), BATCH),
      ),
    );
    if (old.length === 0) return;
    await deleteBytes(
      pieces,
      old.map(({ file }) => SEGMENT + toHex(file.root)),
    );
    await commit(index, new Map(old.map(({ key }) => [key, undefined])));
  }
}

/** Deletes the segments that were last used before this time. The index forgets some, such as those of a replaced encoding. */
async function sweep(pieces: Connection, time: number): Promise<void> {
  let range = rangeUnder(indexKey(SEGMENT));
  for (;;) {
    const [keys, uses] = await pieces.store("readonly", (records) =>
      Promise.all([
        promisifyRequest(records.getAllKeys(range, BATCH)),
        promisifyRequest<{ usedAt?: number }[]>(records.getAll(range, BATCH)),
      ]),
    );
    if (keys.length === 0) return commit(pieces, new Map([[SWEPT, time]]));
    const old = keys.filter((_, at) => (uses[at]?.usedAt ?? 0) < time);
    if (old.length > 0)
      await deleteBytes(
        pieces,
        old.map((key) => `${key}`.slice(indexKey("").length)),
      );
    range = IDBKeyRange.bound(lastOf(keys), range.upper, true);
  }
}

function deleteBytes(pieces: Connection, keys: readonly string[]): Promise<void> {
  return commit(pieces, new Map(keys.flatMap((key) => [key, indexKey(key)]).map((key) => [key, undefined])));
}
