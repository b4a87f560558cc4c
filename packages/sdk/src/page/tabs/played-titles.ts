import { dropOldest } from "../../base/drop-oldest.ts";
import type { Playback } from "../../client/segments/playback.ts";
import { withoutNumber } from "../../client/segments/tracks.ts";
import type { Tab } from "./messages.ts";

const MAX_TITLES = 8;
const MAX_TRACKS = 16;

/** By track, one of its segments. */
type Tracks = Map<string, readonly [url: string, Playback]>;

/** The VOD titles that this page has played. A new engine seeds a title once it hears of it, and a paused player says nothing. */
export class PlayedTitles {
  readonly #titles = new Map<string | undefined, Tracks>();

  add(url: string, playback: Playback | undefined): void {
    if (!playback || playback.live) return;
    const tracks: Tracks = this.#titles.get(playback.playlist) ?? new Map();
    dropOldest(tracks.set(withoutNumber(url), [url, playback]), MAX_TRACKS);
    dropOldest(this.#titles.set(playback.playlist, tracks), MAX_TITLES);
  }

  sendTo(tab: Tab | undefined): void {
    for (const tracks of this.#titles.values())
      for (const [url, playback] of tracks.values()) tab?.seedTrack(url, playback);
  }
}
