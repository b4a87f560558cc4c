import { parseSegmentUrl } from "../../client/segments/byte-ranges.ts";
import { placeInTrack, playingOf } from "../../client/segments/playing.ts";
import { TrackNames } from "../../client/segments/tracks.ts";
import type { IndexedSegment } from "../../platform/store/segment-index.ts";
import type { Playing } from "../../protocol/signaling/announce.ts";

/** A second track is announced if it has this share of the largest one's bytes. */
const SECOND_TRACK_SHARE = 1 / 4;

/** A stored segment, with what a viewer who plays it tells the signaling server. */
export interface TrackedSegment extends IndexedSegment {
  /** The name of its track's swarm. Undefined for a track's first segment, and for names without an order. */
  readonly track: string | undefined;
  readonly playing: Playing | undefined;
}

/** Names the tracks as a viewer does who plays the segments in this order. */
export function withTracks(segments: readonly IndexedSegment[]): TrackedSegment[] {
  const [swarms, positions] = [new TrackNames(), new TrackNames()];
  return segments.map((segment) => {
    const { url, range } = parseSegmentUrl(segment.key);
    if (!range) swarms.played(url);
    const place = placeInTrack(segment.key, positions);
    return { ...segment, track: range ? url : swarms.nameOf(url), playing: place && playingOf(place) };
  });
}

/** What is offered in one swarm. */
export interface StoredTrack {
  /** The swarm's name. */
  readonly name: string;
  /** Its last position. */
  readonly playing: Playing | undefined;
  /** Its own first, each in the order in which they were loaded. */
  readonly segments: readonly IndexedSegment[];
}

/**
 * A title is offered in the swarms of its one or two largest tracks, so that viewers of other renditions start no engine here.
 * The largest has all other segments too, such as the audio. Without any track, viewers meet in the title's swarm.
 */
export function mainTracks(segments: readonly TrackedSegment[], title: string): StoredTrack[] {
  const bytes = new Map<string, number>();
  for (const { track, file } of segments)
    if (track) bytes.set(track, (bytes.get(track) ?? 0) + file.sizeBytes);
  const [[first, firstBytes] = [title, 0], [second, secondBytes] = ["", 0]] = [...bytes].sort(
    ([, a], [, b]) => b - a,
  );
  const names = second && secondBytes >= SECOND_TRACK_SHARE * firstBytes ? [first, second] : [first];
  const others = segments.filter(({ track = "" }) => !names.includes(track));
  return names.map((name) => {
    const own = segments.filter(({ track }) => track === name);
    return { name, playing: lastOf(own), segments: name === first ? [...own, ...others] : own };
  });
}

function lastOf(segments: readonly TrackedSegment[]): Playing | undefined {
  const positions = segments.flatMap(({ playing }) => playing ?? []);
  return positions.sort((a, b) => (b.segment ?? 0) - (a.segment ?? 0))[0];
}
