// An entry of 0.6.0's watch list has only a playlist and a title: no date, and no tracks.

import { parseSegmentUrl } from "../../client/media/byte-ranges.ts";
import { readWatchList, removeFromWatchList } from "../../client/media/watch-list.ts";
import type { PageStorage } from "../../client/page-storage.ts";
import type { IndexedSegment, SegmentIndex } from "../../platform/store/segment-index.ts";
import { isViewed } from "./listing.ts";
import type { TitleRecorder } from "./recorder.ts";

/**
 * Records a title again from its indexed segments. If the manifest service does not respond, a later page tries again.
 * Resolves with false for a title that has turned out to be private.
 */
export async function recordAgain(
  recorder: TitleRecorder,
  segments: readonly IndexedSegment[],
): Promise<boolean> {
  const listings = new Set<string>();
  for (const { key, file, loadedAt } of segments) {
    const segment = parseSegmentUrl(key);
    listings.add(
      await recorder.add({ ...segment, canonical: segment.url, sizeBytes: file.sizeBytes, loadedAt }),
    );
  }
  return listings.has("listed") || !listings.has("private");
}

/** Such an entry expires with its segments. */
export async function dropUnindexed(storage: PageStorage, index: SegmentIndex): Promise<void> {
  for (const [playlist, title, viewed] of readWatchList(storage))
    if (!isViewed(viewed) && (await index.ofTitle(title)).length === 0)
      removeFromWatchList(storage, playlist);
}
