import { minute, second } from "../../base/time.ts";
import { rangeAt, segmentUrl } from "../../client/media/byte-ranges.ts";
import { nextSegments, type SegmentAddress } from "../../client/media/played-segment.ts";
import type { Playback } from "../../client/playback.ts";
import { withoutPlayerParameters } from "../../content/stream-urls.ts";
import { isOfTrack, type TrackNames, trackOfPair } from "../../content/track-names.ts";
import { withoutQuery } from "../../content/url-query.ts";

const USUAL_SEGMENT_MS = 4 * second;

export interface Segment extends SegmentAddress {
  /** Its canonical URL. */
  readonly name: string;
  /** The same with its range. */
  readonly key: string;
}

/** A segment that a player has requested, and its place in its track. */
export interface RequestedSegment {
  readonly segment: Segment;
  readonly isLive: boolean;
  /** It and the later segments of its track, for a minute of playback. Only itself in a live stream. */
  readonly ahead: readonly Segment[];
  /** False for the segments of another rendition, and of an advert. */
  readonly hasInTrack: (other: Segment) => boolean;
}

/** `tracks`: of the title's requests so far. */
export function requestedSegment(
  { url, range }: SegmentAddress,
  playback: Partial<Playback>,
  { canonical, tracks }: { readonly canonical: (url: string) => string; readonly tracks: TrackNames },
): RequestedSegment {
  const { live: isLive = false, partMs, durationMs, segments } = playback;
  const named = (address: SegmentAddress): Segment => {
    const name = canonical(address.url);
    return { ...address, name, key: segmentUrl(name, address.range) };
  };
  const segment = named({ url: withoutPlayerParameters(url), range, sequence: segments?.[0]?.sequence });
  const { name } = segment;
  const count = isLive ? 1 : Math.ceil(minute / (durationMs || USUAL_SEGMENT_MS)) + 1;
  const later = nextSegments(segment.url, playback, count).map(({ url, range }) =>
    named({ url, range: range && rangeAt(range.offset, range.sizeBytes) }),
  );
  const isPart = partMs !== undefined;
  const played = tracks.played(name, { isRange: !!range, isPart });
  // A switch of renditions can make their number look like the one that advances, and the playlist's order cannot.
  let track = range || isPart ? played : undefined;
  for (const next of later) track ??= trackOfPair(name, next.name);
  track ??= played;
  const hasInTrack = (other: Segment) =>
    track ? isOfTrack(track, other.name) : shapeOf(other.name) === shapeOf(name);
  return { segment, isLive, hasInTrack, ahead: [segment, ...(isLive ? [] : later.filter(hasInTrack))] };
}

/** For names without an order: the folder, and the file's name without its numbers and hashes. */
function shapeOf(url: string): string {
  return withoutQuery(url).replace(/[^/]*$/, (file) => file.replace(/[\da-z]{8,}|\d+/gi, "*"));
}
