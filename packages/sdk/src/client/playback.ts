import type { NamedSegment } from "../content/segment-query.ts";

/** What a player knows about the media that it requests. */
export interface Playback {
  /** When playback will need the first byte, ms from now; 0: it has stalled and waits for it. */
  readonly dueInMs: number;
  /** How many of the bytes playback needs then; all of them when left out. */
  readonly bytes?: number;
  /** When the player gives the request up, ms from now. Waits for peers end early enough for the origin to deliver by then. */
  readonly timeoutMs?: number | undefined;
  /** Set for an LL-HLS part (`EXT-X-PART`): its duration in ms, or 0 if that is unknown. */
  readonly partMs?: number | undefined;
  /** How long the segment plays, in ms at the current playback rate. */
  readonly durationMs?: number | undefined;
  /**
   * The player's buffer target in ms; in a live stream, at most the time from when its newest segment appeared until that is
   * due. With this and `durationMs`, slow peers cannot keep the buffer from growing.
   */
  readonly targetMs?: number | undefined;
  /** The bit rate of the ladder's highest rendition, at the current playback rate. Default: that of the played one. */
  readonly topBitrate?: number | undefined;
  /** In a live stream: how long the playlist keeps a segment, ms. The page drops it, and leaves its swarms, after that. Default: 30 s. */
  readonly windowMs?: number | undefined;
  /** In a live stream: how far playback is behind the newest segment, ms. A viewer who has rewound is served as for VOD. */
  readonly latencyMs?: number | undefined;
  /** Nobody has started playback yet. With `seedWatched`, such segments do not make a title a watched one. */
  readonly isPreload?: boolean | undefined;
  /** Playback is paused, or has not begun. */
  readonly isPaused?: boolean | undefined;
  /** The URL of the HLS playlist or DASH MPD that the player was given. Rivulet finds the stream's manifest by it. */
  readonly playlist?: string | undefined;
  /** Whether that is a live stream, if the player knows. */
  readonly live?: boolean | undefined;
  /**
   * The kind of media, then what tells a programme from its adverts: `video 0`, `audio 0`, `video 1`. The first segment of each
   * group comes from the origin, and is compared with the manifest service's hashes. Default: one group for each host.
   */
  readonly group?: string | undefined;
  /**
   * This segment and the next ones of its playlist, as that names them, for a minute of playback. The first few are prefetched from peers,
   * and one access check covers them all. Without them, each VOD segment from a peer needs a check. A live stream needs their `sequence`.
   */
  readonly segments?: readonly NamedSegment[] | undefined;
  /** The player's own bandwidth estimate, used until Rivulet has one. */
  readonly line?: Line;
  /** Request headers that do not affect the response, such as CMCD. Origin requests for this media carry them too. */
  readonly report?: Readonly<Record<string, string>>;
}

/** False for audio, subtitles and init segments, whose load times say nothing about the video's. */
export function isVideoSegment({ bytes, group = "" }: Playback): boolean {
  return bytes === undefined && !/^(audio|init|subtitle|text)/.test(group);
}

/** What is known about a segment that came from the origin without Rivulet. */
export interface SegmentDetails {
  readonly playback?: Playback | undefined;
  /** For a byte range: its first byte. */
  readonly offset?: number | undefined;
  readonly timing?: SegmentTiming | undefined;
  /** Those of the response. A later page does not reuse one that they mark as private. */
  readonly headers?: [name: string, value: string][] | undefined;
  /** How the player requested it. With the option `authHeaders`, manifests on its origin get the same login. */
  readonly request?: SentRequest | undefined;
}

/** What may hold a request's login. */
export interface SentRequest {
  readonly headers?: Readonly<Record<string, string>> | undefined;
  readonly credentials?: RequestCredentials | undefined;
}

/** How long the origin took to respond, and then to send the body. */
export interface SegmentTiming {
  readonly firstByteMs: number;
  readonly bodyMs: number;
}

export interface KeptDetails extends SegmentDetails {
  /** The page loaded it before the engine ran, and the account has its bytes already. It is only seeded. */
  readonly isCounted?: boolean;
  /** How long ago the player got it, if the page has held it since. */
  readonly ageMs?: number;
  /** It comes without its bytes, which are on disk. */
  readonly hashed?: HashedSegment | undefined;
}

interface HashedSegment {
  readonly sizeBytes: number;
  readonly pieces: readonly Uint8Array[];
  /** The store has its bytes, and not only the HTTP cache. */
  readonly isStored?: boolean | undefined;
}

export interface LoadedSegment extends KeptDetails {
  readonly url: string;
  readonly bytes: Uint8Array;
}

/** A `RequestInit` that can also say when media is needed. */
export interface RivuletRequestInit extends RequestInit {
  readonly playback?: Playback;
}

/** A bandwidth estimate for this page's network link. */
export interface Line {
  /** Throughput from the origin. Beside an overloaded origin, faster peers raise it. */
  readonly bytesPerSecond: number;
  /** The origin's time to first byte (TTFB), ms. */
  readonly firstByteMs: number;
  /** False while no peer is connected, so that no load time includes a wait for one. */
  readonly hasPeers?: boolean;
  /** The player's latest request went straight to the origin for lack of bandwidth, so its real load time holds. */
  readonly isDirect?: boolean;
}
