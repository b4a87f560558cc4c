import { parseSegmentUrl } from "../../client/media/byte-ranges.ts";
import { isOfTrack } from "../../content/track-names.ts";

/** The segments that earlier pages have stored, by track. Their user may have had access to other tracks than this page's. */
export class EarlierTracks<Segment extends { readonly key: string }> {
  readonly #left: Set<Segment>;
  readonly #taken = new Set<string>();

  constructor(segments: readonly Segment[]) {
    this.#left = new Set(segments);
  }

  /** Removes and returns the segments of a track, or of one canonical URL. */
  take(name: string): Segment[] {
    if (this.#taken.has(name)) return [];
    this.#taken.add(name);
    const taken = [...this.#left].filter(({ key }) => isOfTrack(name, parseSegmentUrl(key).url));
    for (const segment of taken) this.#left.delete(segment);
    return taken;
  }
}
