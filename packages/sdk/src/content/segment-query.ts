import { withoutQuery } from "./url-query.ts";

/*
 * The body of `POST /segments`, in which a page names the segments whose hashes it needs. The response is a segment list.
 *
 *   { "viewer": "…", "title"?: "…", "live"?: true, "connected"?: true, "waiting"?: true, "token"?: "auth",
 *     "follow"?: { "track": "https://cdn.example/video/s*.m4s", "group": "video" },
 *     "check"?: { "url": …, "range"?: …, "root": <base64url>, "optional"?: true, "disputed"?: true },
 *     "first"?: [ { "url": …, "range"?: …, "root": <base64url> }, … ],
 *     "public"?: { "url": …, "range"?: … },
 *     "wanted": [ { "url": "https://cdn.example/video/7.m4s", "range"?: { "offset": 4096, "sizeBytes": 150000 }, "sequence"?: 7 }, … ],
 *     "loaded": [ { "folder": "https://cdn.example/video/", "files": ["6.m4s"], "originBytes": 150000, "peerBytes": 0 }, … ] }
 */
export interface SegmentQuery {
  /** Tells viewers apart. It proves nothing. */
  readonly viewer: string;
  /** The page's own name for the stream. Its viewers may have the same segments in different folders. */
  readonly title?: string | undefined;
  readonly live?: boolean | undefined;
  /** The page has a connected peer. */
  readonly connected?: boolean | undefined;
  /** The player waits for the first of `wanted`. */
  readonly waiting?: boolean | undefined;
  readonly follow?: FollowedTrack | undefined;
  readonly check?: CheckedSegment | undefined;
  /** The first segments that the viewer got. They show the service whether viewers' URLs differ. */
  readonly first?: readonly CheckedSegment[] | undefined;
  /** Asks only whether playlists that need no login lead to this VOD segment. `PUBLIC_HEADER` says. */
  readonly public?: NamedSegment | undefined;
  /** In playback order. */
  readonly wanted: readonly NamedSegment[];
  /** What the viewer has loaded since its last request. */
  readonly loaded: readonly LoadedFolder[];
  /** The name of a parameter that seems to keep viewers apart, for the server's log. */
  readonly token?: string | undefined;
}

/** A live track whose next hashes the page wants by its WebSocket. */
export interface FollowedTrack {
  /** The canonical URL of its segments, with `*` for each number that advances. Byte ranges add `#*`. */
  readonly track: string;
  /** See `Playback.group`. The track replaces the playlist's earlier one whose group has the same first word. */
  readonly group: string;
}

/** A segment as a player requests it. */
export interface NamedSegment {
  readonly url: string;
  /** Set for a byte range of a file. */
  readonly range?: { readonly offset: number; readonly sizeBytes: number } | undefined;
  /**
   * Tells the segments of a live track apart, which may use their URLs again: the media sequence number in HLS, which a part has of
   * its segment, and the start in seconds in DASH. A player's numbers may differ from these by a constant.
   */
  readonly sequence?: number | undefined;
}

/** Start times are rounded, s. */
const SEQUENCE_TOLERANCE = 0.01;

/** Whether two segments with one URL are different ones. That takes the sequence numbers of both. */
export function isOtherSequence(one: number | undefined, other: number | undefined): boolean {
  return one !== undefined && other !== undefined && !(Math.abs(one - other) < SEQUENCE_TOLERANCE);
}

/** A segment that the viewer has from the origin. The service lists no others unless it gets the same bytes. */
export interface CheckedSegment extends NamedSegment {
  /** The Merkle root of the viewer's bytes. */
  readonly root: string;
  /** Another segment of the track has passed, so this one is compared only if it is hashed already. */
  readonly optional?: boolean | undefined;
  /** A peer has other bytes under this URL. Finding out whose are the usual ones is worth a download. */
  readonly disputed?: boolean | undefined;
}

export interface LoadedFolder {
  /** See `placeOf`. */
  readonly folder: string;
  /** The segments that the viewer offers to peers. */
  readonly files: readonly string[];
  readonly originBytes: number;
  /** With those that the hashes have found in its store. */
  readonly peerBytes: number;
}

/** How many segments a player's integration names in `Playback.segments`: a minute's, if each has 2 s. */
export const NAMED_SEGMENTS = 32;
/** 1 or 0. It is missing where the service could not find out. */
export const PUBLIC_HEADER = "rivulet-public";
/** Of the response to a query with `follow`. It is not in the list, which many viewers share. */
export const TICKET_HEADER = "rivulet-ticket";
/** Of a response without hashes, to a viewer whose URLs differ from those of others: the flags that would fix that. */
export const IGNORE_HEADER = "rivulet-ignore";
/** Of a response without hashes, while the download budget allows no download for this viewer. */
export const PAUSED_HEADER = "rivulet-paused";
export const MAX_FIRST_SEGMENTS = 4;
export const MAX_WANTED_SEGMENTS = 8;
export const MAX_LOADED_FILES = 1024;
export const MAX_SEGMENT_QUERY_BYTES = 256 * 1024;

/** Where the service's download budget counts a segment. */
export interface SegmentPlace {
  readonly folder: string;
  readonly file: string;
}

/** `name`: a segment's canonical URL. */
export function placeOf(name: string, offset?: number): SegmentPlace {
  const end = withoutQuery(name).lastIndexOf("/") + 1;
  return { folder: name.slice(0, end), file: name.slice(end) + (offset === undefined ? "" : `#${offset}`) };
}
