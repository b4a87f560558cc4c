import { lenientText } from "@rivulet/sdk/protocol";
import type { ManifestOptions } from "../../../config/options.ts";
import type { Failure } from "../common/failure.ts";
import type { Problems } from "../common/problems.ts";
import type { Section } from "../common/section.ts";
import type { AllowedOrigins } from "../origin/allowed-origins.ts";
import type { Sign } from "../origin/bucket.ts";
import type { ParsedPlaylists } from "./parsed-playlists.ts";

/**
 * A stream at one moment, whatever its format: an HLS playlist with the media playlists that it names, or an MPD. All its
 * URLs are of allowed origins; what is on others is left out, and so are keys.
 */
export interface Presentation {
  readonly type: "presentation";
  readonly format: "hls" | "dash";
  /** By priority: audio and video before subtitles. */
  readonly tracks: readonly Track[];
  /** Tracks that cannot be read are missing from the result, which is a failure only when none can be read. */
  read(tracks: readonly Track[]): Promise<readonly TrackReading[] | Failure>;
}

/** What reading a presentation takes. */
export interface ReaderParts {
  readonly fetch: FetchDocument;
  readonly parsed: Pick<ParsedPlaylists, "of">;
  readonly origins: AllowedOrigins;
  readonly problems: Pick<Problems, "leftOut">;
  readonly options: ManifestOptions;
}

export type DocumentRequest = Section & { readonly maxBytes: number; readonly sign?: Sign | undefined };
export type FetchDocument = (request: DocumentRequest) => Promise<Fetched | Failure>;

export interface Fetched {
  readonly type: "fetched";
  /** The URL after redirects, which its URIs are relative to. */
  readonly foundAt: URL;
  readonly bytes: Buffer;
  /** The origin's wall clock, now. */
  readonly originTimeMs: number;
  /** Set if it is from an origin map: when it was written, in ms since the epoch. Infinity unless the target is a folder. */
  readonly writtenAt?: number | undefined;
  /** Set if it is from a mapped folder. See `MappedFolder.tagOf`. */
  readonly file?: { readonly tag: string; currentTag(): Promise<string | undefined> } | undefined;
}

/** An HLS playlist or an MPD. */
export interface PlaylistDocument extends Omit<Fetched, "bytes"> {
  /** As it was requested. */
  readonly url: URL;
  readonly text: string;
}

export async function fetchPlaylist(
  url: URL,
  { fetch, options }: ReaderParts,
): Promise<PlaylistDocument | Failure> {
  const found = await fetch({ url, maxBytes: options.manifestMaxPlaylistBytes });
  if (found.type === "failed") return found;
  const { bytes, ...rest } = found;
  return { ...rest, url, text: lenientText(bytes) };
}

/** Whether a URI surely stays on the origin of its base, which is much faster to tell than its URL. */
export function isRelativePath(uri: string): boolean {
  return /^\w[^:]*$/.test(uri);
}

export type TrackKind = "video" | "audio" | "text";

/** An HLS rendition, or a DASH Representation through all periods that have its id. */
export interface Track {
  /** Unique in its presentation. */
  readonly id: string;
  /** `video` if the playlist does not say. */
  readonly kind: TrackKind;
  /** The document that lists its segments: its media playlist, or the MPD. */
  readonly url: URL;
  /** The same media as another track, under a further `BaseURL`. */
  readonly isMirror?: boolean;
}

/** A track as it was at one moment. */
export interface TrackReading extends Pick<Fetched, "writtenAt" | "file"> {
  readonly track: Track;
  /** No more segments will be added. */
  readonly isEnded: boolean;
  /** What a player loads before media segments: initialization sections, and the index of a `SegmentBase`. */
  readonly inits: readonly Section[];
  /** Complete ones only, in playback order. Gaps are left out. */
  readonly segments: Segments;
  /** Of LL-HLS, likewise. */
  readonly parts?: readonly MediaSegment[];
  /** The next ones that an MPD lists, and that are not complete by the clock. Its timeline runs ahead, or they are to come. */
  readonly early?: readonly MediaSegment[];
}

export interface MediaSegment extends Section {
  /** Left out where an index gives its range. */
  readonly durationMs?: number;
  /** Where it stands in a live track: the media sequence number in HLS, which a part has of its segment, and the start in ms in DASH. */
  readonly position?: number;
  /** One of the reading's `inits`. */
  readonly init: Section | undefined;
}

/** Like a read-only array. A segment is built on each access, so that a long video takes little memory. */
export interface Segments extends Iterable<MediaSegment> {
  readonly length: number;
  slice(start?: number, end?: number): MediaSegment[];
}

export function lazySegments(length: number, build: (index: number) => MediaSegment): Segments {
  const clamp = (index: number) => Math.max(0, Math.min(length, index < 0 ? length + index : index));
  return {
    length,
    slice: (start = 0, end = length) =>
      Array.from({ length: clamp(end) - clamp(start) }, (_, index) => build(clamp(start) + index)),
    *[Symbol.iterator]() {
      for (let index = 0; index < length; index++) yield build(index);
    },
  };
}

/** The readings among `read`; the first failure if there are only failures. */
export function readingsOf(read: readonly (TrackReading | Failure)[]): readonly TrackReading[] | Failure {
  const readings = read.flatMap((one) => ("type" in one ? [] : [one]));
  return (readings.length === 0 && read.find((one) => "type" in one)) || readings;
}

/** The order in which tracks count where a limit applies: what one viewer plays, all other video, other audio, text. */
export function byPriority<Item>(items: readonly Item[], kindOf: (item: Item) => TrackKind): Item[] {
  const ofKind = (kind: TrackKind) => items.filter((item) => kindOf(item) === kind);
  const [video, audio] = [ofKind("video"), ofKind("audio")];
  return [
    ...video.slice(0, 1),
    ...audio.slice(0, 1),
    ...video.slice(1),
    ...audio.slice(1),
    ...ofKind("text"),
  ];
}
