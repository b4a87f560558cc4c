import { minute } from "../../base/time.ts";
import {
  MAX_WATCHED_TITLES,
  readWatchList,
  type Viewed,
  type Watched,
  writeWatchList,
} from "../../client/media/watch-list.ts";
import type { PageStorage } from "../../client/page-storage.ts";

/** What a privacy notice can promise. */
export const MAX_AGE_MS = 30 * 24 * 60 * minute;
/** A title that nobody has started outlives its page only for the next few pages. */
const PRELOAD_MS = 10 * minute;

/** False for an entry of 0.6.0, and for a damaged one. */
export function isViewed(viewed: Viewed | undefined): viewed is Viewed {
  const isTrack = (track?: Viewed["tracks"][number]) =>
    [track?.name, track?.first, track?.last].every((url) => /^https?:/.test(`${url}`));
  return Number.isFinite(viewed?.at) && Array.isArray(viewed?.tracks) && viewed.tracks.every(isTrack);
}

/** Removes the titles that have expired, and returns the others. */
export function currentTitles(storage: PageStorage): Watched[] {
  const all = readWatchList(storage);
  const current = all.filter(
    ([, , viewed]) =>
      !isViewed(viewed) || Date.now() - viewed.at < (viewed.isPreload ? PRELOAD_MS : MAX_AGE_MS),
  );
  if (current.length < all.length) writeWatchList(storage, current);
  return current;
}

/** Replaces a title's entry. The list keeps the played titles with the most bytes. */
export function listTitle(storage: PageStorage, entry: Watched): void {
  const all = [...currentTitles(storage).filter(([, title]) => title !== entry[1]), entry];
  const ranked = all.sort(
    ([, , a], [, , b]) => Number(!a?.isPreload) - Number(!b?.isPreload) || bytesOf(a) - bytesOf(b),
  );
  writeWatchList(storage, ranked.slice(-MAX_WATCHED_TITLES));
}

function bytesOf(viewed: Viewed | undefined): number {
  return isViewed(viewed) ? viewed.tracks.reduce((sum, { bytes }) => sum + bytes, 0) : 0;
}
