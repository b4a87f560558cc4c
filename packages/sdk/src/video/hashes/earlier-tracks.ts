import { parseSegmentUrl } from "../../client/segments/byte-ranges.ts";
import { patternsOf } from "../../client/segments/tracks.ts";

/** The segments that earlier pages have stored, by track. Their user may have had access to other tracks than this page's. */
export class EarlierTracks<Segment extends { readonly key: string }> {
  /** By the pattern that most segments have in common. A byte range, or a segment that fits no other, has its file's URL. */
  readonly #tracks = new Map<string, Segment[]>();

  constructor(segments: readonly Segment[]) {
    const parsed = segments.map((segment) => {
      const { url, range } = parseSegmentUrl(segment.key);
      return { segment, url, names: range ? [url] : namesOf(url) };
    });
    const fitting = countOf(parsed.flatMap(({ names }) => names));
    const best = parsed.map(({ names }) => names.reduce((a, b) => (fitting(b) > fitting(a) ? b : a)));
    const members = countOf(best);
    for (const [at, { segment, url }] of parsed.entries()) {
      const pattern = best[at] as string;
      const name = members(pattern) > 1 ? pattern : url;
      const track = this.#tracks.get(name) ?? [];
      this.#tracks.set(name, track);
      track.push(segment);
    }
  }

  /** Removes and returns the segments of a canonical URL's track. `next`: the URL after it in its playlist, if known. */
  take(url: string, next = url): Segment[] {
    const ofBoth = new Set([url, ...namesOf(next)]);
    return namesOf(url)
      .filter((name) => ofBoth.has(name))
      .flatMap((name) => this.#tracks.get(name)?.splice(0) ?? []);
  }
}

function namesOf(url: string): string[] {
  return [url, ...patternsOf(url).map(({ pattern }) => pattern)];
}

function countOf(names: readonly string[]): (name: string) => number {
  const counts = new Map<string, number>();
  for (const name of names) counts.set(name, (counts.get(name) ?? 0) + 1);
  return (name) => counts.get(name) ?? 0;
}
