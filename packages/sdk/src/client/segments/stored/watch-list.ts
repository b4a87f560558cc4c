import { attempt } from "../../../base/attempt.ts";
import type { PageStorage } from "../../page-storage.ts";

/** A title that a page with `seedWatched` has stored: its playlist's unsigned URL, and its name in the segment index. */
export type Watched = readonly [playlist: string, title: string];

export const MAX_WATCHED_TITLES = 8;

/** The titles that later pages may seed, the latest last. */
export function readWatchList(storage: PageStorage): Watched[] {
  const isValid = ([playlist, title]: Watched) => typeof playlist === "string" && typeof title === "string";
  return attempt(() => JSON.parse(storage.read("watched") ?? "").filter(isValid)) ?? [];
}

export function addToWatchList(storage: PageStorage, added: Watched): void {
  const others = readWatchList(storage).filter(([, title]) => title !== added[1]);
  storage.write("watched", JSON.stringify([...others, added].slice(-MAX_WATCHED_TITLES)));
}

export function removeFromWatchList(storage: PageStorage, playlist: string): void {
  const others = readWatchList(storage).filter(([other]) => other !== playlist);
  storage.write("watched", others[0] && JSON.stringify(others));
}
