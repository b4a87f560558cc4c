import { dropOldest } from "../base/drop-oldest.ts";
import type { Playback } from "../client/playback.ts";
import { unsigned } from "../content/signed-urls.ts";
import { withoutPlayerParameters } from "../content/stream-urls.ts";
import { TrackNames } from "../content/track-names.ts";

const MAX_TITLES = 8;
const MAX_SAMPLES = 32;

type Sample = readonly [url: string, Playback | undefined];

/** The first and the latest segment of each track that a page has played. From those two, a new engine names the track, and seeds it. */
export class TrackSamples {
  readonly #titles = new Map<string | undefined, { names: TrackNames; samples: Map<string, Sample> }>();

  get all(): Map<string, Sample> {
    const all = new Map<string, Sample>();
    for (const { samples } of this.#titles.values())
      for (const [name, sample] of samples) all.set(name, sample);
    return all;
  }

  add(url: string, playback: Playback | undefined): void {
    const title = this.#titles.get(playback?.playlist) ?? { names: new TrackNames(), samples: new Map() };
    const { names, samples } = title;
    const plain = unsigned(withoutPlayerParameters(url));
    dropOldest(samples.set(names.played(plain) ?? plain, [url, playback]), MAX_SAMPLES);
    dropOldest(this.#titles.set(playback?.playlist, title), MAX_TITLES);
  }
}
