import { byPriority, type ReaderParts, type Track } from "../presentation.ts";
import { firstUrl, type Source } from "./addressing.ts";
import type { Mpd, Representation } from "./mpd.ts";

export interface DashTrack {
  readonly track: Track;
  /** One for each period that has the track, in their order. */
  readonly sources: Source[];
}

/** Periods may each have their own ids, so an MPD may have more tracks than `manifestMaxRenditions`. */
const MAX_TRACKS = 256;
const MAX_BASE_URLS = 4;

/** Joins the Representations that have one id in several periods, and logs what is left out. By track id; period by period, mirrors last. */
export function tracksOf(mpd: Mpd, url: URL, parts: ReaderParts): ReadonlyMap<string, DashTrack> {
  const { origins, problems, options } = parts;
  const { manifestMaxRenditions } = options;
  const tracks = new Map<string, DashTrack>();
  const foreign = new Set<string>();
  const surplus = new Set<string>();
  /** The base URLs that lead to different files on allowed origins. */
  const sourcesOf = (representation: Representation): readonly Source[] => {
    const found = new Map<string, Source>();
    for (const baseUrl of representation.baseUrls) {
      const first = firstUrl({ representation, baseUrl }, origins);
      if (first && !found.has(first.href)) found.set(first.href, { representation, baseUrl });
    }
    return [...found.values()].slice(0, MAX_BASE_URLS);
  };
  // If there are too many tracks, a live stream keeps the newest.
  for (const period of mpd.live ? mpd.periods.toReversed() : mpd.periods) {
    const counts = new Map<string, number>();
    let renditions = 0;
    for (const representation of byPriority(period, ({ kind }) => kind)) {
      const { kind } = representation;
      const name = `${kind}/${representation.id}`;
      const count = counts.get(name) ?? 0;
      counts.set(name, count + 1);
      const sources = sourcesOf(representation);
      if (sources.length === 0) foreign.add(name);
      else renditions++;
      for (const [mirror, source] of sources.entries()) {
        const id = `${name}/${count}/${mirror}`;
        if (renditions > manifestMaxRenditions || (tracks.size >= MAX_TRACKS && !tracks.has(id))) {
          surplus.add(name);
          break;
        }
        const track = { id, kind, url, ...(mirror > 0 && { isMirror: true }) };
        const found = tracks.getOrInsert(id, { track, sources: [] });
        found.sources.push(source);
      }
    }
  }
  if (mpd.live) for (const { sources } of tracks.values()) sources.reverse();
  const limit = `a period may have at most ${manifestMaxRenditions} renditions (manifestMaxRenditions), and an MPD ${MAX_TRACKS}`;
  problems.leftOut(url, [...surplus], limit);
  problems.leftOut(url, [...foreign], "their origins are not in --origins");
  problems.leftOut(url, mpd.hasXlink ? ["xlink:href"] : [], "remote elements of an MPD are not fetched");
  const rank = ({ track }: DashTrack) => Number(track.isMirror ?? false);
  return new Map([...tracks].sort(([, a], [, b]) => rank(a) - rank(b)));
}
