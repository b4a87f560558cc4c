import type { NamedSegment } from "../../content/segment-query.ts";
import { withoutPlayerParameters } from "../../content/stream-urls.ts";
import { keyOf, parseUrl } from "../../platform/urls.ts";
import type { Playback } from "../playback.ts";
import type { ByteRange } from "../response.ts";
import { rangeAt, segmentUrl } from "./byte-ranges.ts";

/** For so many segments after the requested one, a page looks for peers and hashes. */
const NEXT_SEGMENTS = 5;

/** A segment as a player requests it. */
export interface PlayedSegment {
  /** Without the player's own parameters. */
  readonly url: string;
  readonly range: ByteRange | undefined;
  /** See `NamedSegment.sequence`, in the player's numbers. Undefined unless the stream is live, and the player has one. */
  readonly sequence?: number | undefined;
  /** The same for the segments of one rendition, as far as their URLs show. */
  readonly track: string;
  /** See `FollowedTrack.track`. Segment lists are requested and pushed by it. */
  readonly pattern: string;
  /** False where `track` is only the folder, which other titles may have too. */
  readonly isNamed: boolean;
  /** See `Playback.group`. */
  readonly group: string;
  /** See `Playback.isPreload`. */
  readonly isPreload?: boolean | undefined;
  /** Those that the player will request after it. */
  readonly next: readonly NamedSegment[];
}

export type SegmentAddress = Pick<PlayedSegment, "url" | "range" | "sequence">;

/** Of the whole URL and the range. */
export function keyOfSegment({ url, range }: SegmentAddress): string {
  return segmentUrl(keyOf(url), range);
}

/** What identifies a segment among those of its title. `name`: of its URL and range. */
export function idOfSegment(name: string, { sequence }: SegmentAddress): string {
  return sequence === undefined ? name : `${name}#${sequence}`;
}

export function asNamed({ url, range, sequence }: SegmentAddress): NamedSegment {
  return { url, range: range && { offset: range.start, sizeBytes: range.end - range.start }, sequence };
}

/** The next segments of its track, as the player will request them. */
export function following(segment: PlayedSegment): PlayedSegment[] {
  return segment.next.map(({ url, range, sequence }) => ({
    ...segment,
    ...{ url, sequence, next: [] },
    range: range && rangeAt(range.offset, range.sizeBytes),
  }));
}

/** That of one of `Playback.segments`. */
export function sequenceOf(
  segment: NamedSegment | undefined,
  { live }: Partial<Playback>,
): number | undefined {
  return live && Number.isFinite(segment?.sequence) ? segment?.sequence : undefined;
}

/**
 * The next segments by the URLs that the player will request. A page may rewrite those of the playlist, as when it adds a
 * signature. That is repeated where only the file's name differs; a wrong result only keeps the page from using peers.
 */
export function nextSegments(
  requested: string,
  playback: Partial<Playback>,
  count = NEXT_SEGMENTS,
): NamedSegment[] {
  const { segments } = playback;
  const absolute = (Array.isArray(segments) ? segments.slice(0, 1 + count) : []).flatMap((one) => {
    const url = parseUrl(one.url, requested)?.href;
    return url
      ? { url: withoutPlayerParameters(url), range: one.range, sequence: sequenceOf(one, playback) }
      : [];
  });
  const [own, ...next] = absolute;
  if (!own || own.url === requested) return next;
  const nameOf = (url: string) => /\/[^/?]*(?=\?|$)/.exec(url)?.[0] ?? "";
  const name = nameOf(own.url);
  return next.flatMap(({ url, ...rest }) => {
    const renamed = (other: string) => other.replace(name, () => nameOf(url));
    return renamed(own.url) === url && requested.includes(name) ? { ...rest, url: renamed(requested) } : [];
  });
}
