import { parseSegmentUrl } from "../../client/segments/byte-ranges.ts";
import { playingAt } from "../../client/segments/playing.ts";
import { TrackNames } from "../../content/track-names.ts";
import type { IndexedSegment } from "../../platform/store/segment-index.ts";
import type { Playing } from "../../protocol/signaling/announce.ts";

/** Two renditions and the audio. */
const MAX_TRACKS = 3;
/** A second track is announced if it has this share of the largest one's bytes. */
const SECOND_TRACK_SHARE = 1 / 4;
/** So many segments in a row give a track its name. */
const NAMING_SEGMENTS = 6;

export interface TrackedSegment extends IndexedSegment {
  /** The name of the swarm in which its viewers meet. */
  readonly track: string;
}

/** What is offered in one swarm. It has no segment of another track: an advert's viewers must not learn of the title. */
export interface StoredTrack {
  /** The swarm's name. */
  readonly name: string;
  /** False: it is only for peers that have come for another track, so that nobody starts an engine here for the audio alone. */
  readonly isAnnounced: boolean;
  /** What a viewer of its last segment tells the signaling server. */
  readonly playing: Playing | undefined;
  /** In playback order. */
  readonly segments: readonly IndexedSegment[];
}

/** Names the tracks as a viewer does who plays the segments in this order. Without a track, viewers meet in the title's swarm. */
export function withTracks(segments: readonly IndexedSegment[]): TrackedSegment[] {
  const tracks = new TrackNames();
  const named = segments.map((segment) => {
    const { url, range } = parseSegmentUrl(segment.key);
    if (!range) tracks.played(url);
    return { ...segment, track: range ? url : (tracks.nameOf(url) ?? segment.title) };
  });
  const { compare } = new Intl.Collator("en", { numeric: true });
  return named.sort((a, b) => compare(a.key, b.key));
}

/** The largest tracks of a title. */
export function mainTracks(segments: readonly TrackedSegment[]): StoredTrack[] {
  const bytes = new Map<string, number>();
  for (const { track, file } of segments) bytes.set(track, (bytes.get(track) ?? 0) + file.sizeBytes);
  const largest = [...bytes].sort(([, a], [, b]) => b - a).slice(0, MAX_TRACKS);
  const leastBytes = SECOND_TRACK_SHARE * Math.max(...bytes.values());
  return largest.map(([name, sum], rank) => {
    const own = segments.filter(({ track }) => track === name);
    return { name, isAnnounced: rank < 2 && sum >= leastBytes, playing: lastPosition(own), segments: own };
  });
}

function lastPosition(segments: readonly IndexedSegment[]): Playing | undefined {
  const tracks = new TrackNames();
  const keys = segments.slice(-NAMING_SEGMENTS).map(({ key }) => key);
  const name = keys.map((key) => tracks.played(key)).pop();
  return name === undefined ? undefined : playingAt(name, keys.pop() ?? "");
}
