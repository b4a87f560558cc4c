import { minute } from "@rivulet/sdk/protocol";
import { CountMap } from "../../maps.ts";
import type { MediaSegment, Presentation, Section, TrackReading } from "./presentation.ts";

/** Of a track's segments, and of its LL-HLS parts. A viewer who is further behind the live edge requests its own hashes. */
const MAX_ENTRIES = 64;
/** Memory of an entry, about. */
export const ENTRY_BYTES = 1024;
/** See `Entry.reach`. */
const REACH_MS = 5 * minute;

/** A segment or an LL-HLS part that a live playlist has named, and that is therefore complete. */
export interface Entry extends Section {
  /** The same in all processes. */
  readonly track: string;
  /** Its canonical URL. */
  readonly name: string;
  /** See `entryKey`. */
  readonly key: string;
  readonly durationMs: number;
  /** See `MediaSegment.position`; and how far that advances in five minutes. */
  readonly position: number;
  readonly reach: number;
  /** How long the later ones play. Infinity once the stream has ended. */
  readonly behindMs: number;
}

export function entryKey(name: string, { range }: Pick<Section, "range">): string {
  return range ? `${name}#${range.offset}+${range.sizeBytes}` : name;
}

/** The newest entries of one track. Segments and parts each stand in playback order. */
export function liveEdge(
  { segments, parts = [], isEnded }: TrackReading,
  about: Pick<Presentation, "format"> & {
    readonly track: string;
    readonly canonical: (url: string) => string;
  },
): Entry[] {
  const { format, track, canonical } = about;
  const newest = segments.slice(-MAX_ENTRIES);
  const reach = Math.ceil(
    format === "hls" ? (REACH_MS * newest.length) / (playingMs(newest) || 1) : REACH_MS,
  );
  const entries = [newest, parts.slice(-MAX_ENTRIES)].flatMap((list) => {
    let behindMs = isEnded ? Number.POSITIVE_INFINITY : playingMs(list);
    return list.map(({ url, range, durationMs = 0, position = 0 }) => {
      const name = canonical(url.href);
      behindMs -= durationMs;
      return {
        url,
        range,
        track,
        name,
        key: entryKey(name, { range }),
        durationMs,
        position,
        reach,
        behindMs,
      };
    });
  });
  // Segments that only an ignored part of their URLs tells apart have no common name.
  const counts = new CountMap();
  for (const { key } of entries) counts.add(key);
  return entries.filter(({ key }) => counts.of(key) === 1);
}

function playingMs(segments: readonly MediaSegment[]): number {
  return segments.reduce((sum, { durationMs = 0 }) => sum + durationMs, 0);
}
