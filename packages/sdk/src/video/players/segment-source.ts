import { second } from "../../base/time.ts";
import type { Line, Playback, RivuletRequestInit } from "../../client/playback.ts";
import type { PlayerState } from "../../client/quality/measured-media.ts";
import { pageUrl, parseUrl } from "../../platform/urls.ts";

/** The part of a Rivulet that players need. */
export interface SegmentSource {
  fetch(url: string, init?: RivuletRequestInit): Promise<Response>;
  /** The bandwidth estimate; undefined before the first measurement. */
  readonly line: Line | undefined;
  /** The option of that name. `unknown`: there is no Rivulet yet. */
  readonly authHeaders?: readonly string[] | "unknown" | undefined;
  /** Counts a segment, or a part of one, that the player loaded itself. */
  bypassed?(bytes: number): void;
  /** Stops prefetching for a player until its next request. */
  pausePrefetch?(playlist: string | undefined): void;
  /** Measures the playback quality of the player's element. */
  measure?(media: HTMLMediaElement, player?: PlayerState): void;
}

/** Which stream a segment belongs to, and its place there. */
export type PlayedStream = Pick<
  Playback,
  | "playlist"
  | "live"
  | "group"
  | "segments"
  | "durationMs"
  | "targetMs"
  | "windowMs"
  | "latencyMs"
  | "isPreload"
  | "isPaused"
  | "topBitrate"
>;

/** @param source what the player was given. Only an HTTP URL names a stream: no `blob:`, `data:` or parsed playlist. */
export function playedStream(source: unknown, live: boolean | undefined): PlayedStream {
  const url = typeof source === "string" && source !== "" ? parseUrl(source, pageUrl()) : undefined;
  // A fragment such as `#t=30` is the player's start position.
  const playlist = url && /^https?:$/.test(url.protocol) && url.href.split("#")[0];
  return { ...(playlist && { playlist }), ...(live !== undefined && { live }) };
}

/** The part of a media element that tells where playback is. */
export interface PlayingMedia extends Partial<Pick<HTMLMediaElement, "paused" | "autoplay" | "played">> {
  readonly currentTime: number;
  readonly playbackRate: number;
  readonly buffered: Pick<TimeRanges, "length" | "start" | "end">;
}

/** A part of the timeline, s. */
export interface MediaRange {
  readonly start: number;
  readonly end: number;
}

/** Players skip gaps of this length in the buffer, s. */
const SKIPPED_GAP = 0.5;

/**
 * When playback reaches a point of the timeline, ms from now. 0 when nothing is buffered at the playhead: after the
 * start or a seek playback waits for every segment.
 * @param buffered the ranges of the segment's own kind, audio or video, where the player knows them. The element
 * reports only what it has of both: nothing while audio is missing, although the third video segment is
 * not due yet.
 */
export function dueInMs(
  media: PlayingMedia | null | undefined,
  atSeconds: number,
  buffered?: readonly MediaRange[],
): number {
  if (!media) return 0;
  const { currentTime } = media;
  const isAtPlayhead = ({ start, end }: MediaRange) =>
    currentTime >= start - SKIPPED_GAP && currentTime < end;
  if (!(buffered ?? rangesOf(media.buffered)).some(isAtPlayhead)) return 0;
  return playingMs(media, Math.max(0, atSeconds - currentTime));
}

function playingMs({ playbackRate }: Pick<PlayingMedia, "playbackRate">, seconds: number): number {
  return (seconds * second) / Math.max(1, Math.abs(playbackRate));
}

/** A higher goal does not raise the buffer floor. It is capped in media time, s, so that fast playback does not either. */
const MAX_VOD_GOAL = 30;
/** A short playlist must not end a page's part in the swarm between two of its requests, s. */
const MIN_WINDOW = 10;

/** A live playlist, s. */
interface LivePlaylist {
  /** Where its newest segment starts. */
  readonly newestStart: number;
  /** How long the player has known that segment. */
  readonly age?: number | undefined;
  /** Its length. */
  readonly window: number;
}

/** A segment and its player's buffer, s. */
interface Buffering {
  readonly duration: number;
  /** How far ahead of the playhead the player wants to load. */
  readonly goal: number;
  readonly live?: LivePlaylist | false | undefined;
  /** The ladder, in bits per second at normal speed. */
  readonly renditions?: readonly { readonly bandwidth?: number | undefined }[] | undefined;
}

export function bufferTarget(
  media: Omit<PlayingMedia, "buffered">,
  { duration, goal, live, renditions = [] }: Buffering,
): PlayedStream {
  const topBitrate = Math.max(0, ...renditions.map(({ bandwidth = 0 }) => bandwidth));
  // A live target is the buffer when the newest segment appeared. Taken later, it would fall as the requests lag, and let them lag more.
  const latency = live ? live.newestStart - media.currentTime : 0;
  const limit = live ? latency + Math.min(live.age ?? 0, duration) : MAX_VOD_GOAL;
  return {
    durationMs: playingMs(media, duration),
    targetMs: playingMs(media, Math.min(goal, limit)),
    ...(live && { windowMs: Math.max(MIN_WINDOW, live.window) * second, latencyMs: latency * second }),
    ...(media.paused && !media.autoplay && !media.played?.length && { isPreload: true }),
    ...(media.paused && { isPaused: true }),
    ...(topBitrate && { topBitrate: (topBitrate * second) / playingMs(media, 1) }),
  };
}

function rangesOf(ranges: PlayingMedia["buffered"]): MediaRange[] {
  return Array.from({ length: ranges.length }, (_, i) => ({ start: ranges.start(i), end: ranges.end(i) }));
}
