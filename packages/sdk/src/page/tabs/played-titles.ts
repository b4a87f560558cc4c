import type { Playback } from "../../client/playback.ts";
import { TrackSamples } from "../../segments/track-samples.ts";
import type { Tab } from "./messages.ts";

/** The VOD titles that this page has played. A new engine seeds a title once it hears of it, and a paused player says nothing. */
export class PlayedTitles {
  readonly #samples = new TrackSamples();

  add(url: string, playback: Playback | undefined): void {
    if (playback && !playback.live) this.#samples.add(url, playback);
  }

  sendTo(tab: Tab | undefined): void {
    for (const [url, playback] of this.#samples.all.values()) tab?.seedTrack(url, playback);
  }
}
