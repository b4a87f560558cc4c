import { parseSegmentUrl } from "../../client/media/byte-ranges.ts";
import { playingAt } from "../../client/media/playing.ts";
import type { WatchedTrack } from "../../client/media/watch-list.ts";
import { isBefore } from "../../content/stream-urls.ts";
import { isOfTrack } from "../../content/track-names.ts";
import type { Playing } from "../../protocol/signaling/announce.ts";

/** Two renditions and the audio. */
const MAX_OFFERED = 3;
/** A second track is announced if it has this share of the largest one's bytes. */
const SECOND_TRACK_SHARE = 1 / 4;

/** What is offered in one swarm. It has no segment of another track: an advert's viewers must not learn of the title. */
export interface OfferedTrack {
  readonly track: WatchedTrack;
  /** The swarm's name. Without a track's name, viewers meet in that of the title. */
  readonly name: string;
  /** False: it is only for peers that have come for another track, so that nobody starts an engine here for the audio alone. */
  readonly isAnnounced: boolean;
  /** What a viewer of its last segment tells the signaling server. */
  readonly playing: Playing | undefined;
}

/** Whether a segment belongs to the `WatchedTrack` of this name. `key`: see `IndexedSegment`. */
export function belongsTo(name: string, key: string): boolean {
  return isFolder(name) ? key.startsWith(name) : isOfTrack(name, parseSegmentUrl(key).url);
}

/** A segment that is played again adds no bytes. One between the first and the last may be new, but only the index knows. */
export function withSegment(track: WatchedTrack, key: string, sizeBytes: number): WatchedTrack {
  const { name, first, last, bytes } = track;
  if (isFolder(name) || isBefore(last, key)) return { ...track, last: key, bytes: bytes + sizeBytes };
  return isBefore(key, first) ? { ...track, first: key, bytes: bytes + sizeBytes } : track;
}

/** The largest tracks of a title. */
export function mainTracks(title: string, tracks: readonly WatchedTrack[]): OfferedTrack[] {
  const largest = bySize(tracks).slice(0, MAX_OFFERED);
  const leastBytes = SECOND_TRACK_SHARE * (largest[0]?.bytes ?? 0);
  return largest.map((track, rank) => ({
    track,
    name: isFolder(track.name) ? title : track.name,
    isAnnounced: rank < 2 && track.bytes >= leastBytes,
    playing: isFolder(track.name) ? undefined : lastPosition(track),
  }));
}

export function bySize(tracks: readonly WatchedTrack[]): WatchedTrack[] {
  return [...tracks].sort((a, b) => b.bytes - a.bytes);
}

function isFolder(name: string): boolean {
  return name.endsWith("/") && !name.includes("*");
}

/** The two numbers of a byte range both advance. */
function lastPosition({ name, last }: WatchedTrack): Playing {
  return playingAt(parseSegmentUrl(last).range ? last.replace(/\d+-\d+$/, "*-*") : name, last);
}
