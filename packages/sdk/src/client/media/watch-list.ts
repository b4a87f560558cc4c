import { attempt } from "../../base/attempt.ts";
import { unsigned } from "../../content/signed-urls.ts";
import type { PageStorage } from "../page-storage.ts";

/**
 * A title that a page with `seedWatched` has stored: its playlist's unsigned URL, its name in the segment index, and what there is
 * of it. 0.6.0 wrote only the first two. It is stored under these names.
 */
export type Watched = readonly [playlist: string, title: string, viewed?: Viewed];

export interface Viewed {
  /** When its last segment was loaded, ms since 1970. */
  readonly at: number;
  /** See `Playback.isPreload`. */
  readonly isPreload?: true;
  readonly tracks: readonly WatchedTrack[];
}

export interface WatchedTrack {
  /** See `TrackNames`. Segments whose names have no order have that of their folder. */
  readonly name: string;
  /** The keys of its first and last segment in the index. */
  readonly first: string;
  readonly last: string;
  readonly bytes: number;
  /** The manifest service could read its playlists without a login. */
  readonly isConfirmed?: true;
}

export const MAX_WATCHED_TITLES = 8;

/** The titles that later pages may seed. */
export function readWatchList(storage: PageStorage): Watched[] {
  const isValid = ([playlist, title]: Watched) => typeof playlist === "string" && typeof title === "string";
  return attempt(() => JSON.parse(storage.read("watched") ?? "").filter(isValid)) ?? [];
}

export function writeWatchList(storage: PageStorage, list: readonly Watched[]): void {
  storage.write("watched", list[0] && JSON.stringify(list));
}

export function removeFromWatchList(storage: PageStorage, playlist: string): void {
  writeWatchList(
    storage,
    readWatchList(storage).filter(([other]) => other !== unsigned(playlist)),
  );
}
