import type { PlayingMedia } from "./segment-source.ts";

/** The parts of a Video.js player that are used here. */
export interface VideojsPlayer {
  on(type: string, listener: () => void): void;
  off(type: string, listener: () => void): void;
  /** Without an argument, Video.js logs a warning. */
  tech(safety: true): unknown;
}

/** The library: `window.videojs` of its script, or what its module exports. */
export interface VideojsLibrary {
  getAllPlayers(): readonly VideojsPlayer[];
  hook(type: "setup", listener: (player: VideojsPlayer) => void): void;
}

/*
 * VHS, the streaming engine of Video.js, has no interface for loaders, and its request hooks do not tell when a segment
 * is needed. So the members that end in `_` are private ones, which have been the same since Video.js 7.10.
 */

export interface VideojsTech {
  /** Missing while the browser plays the source itself. Each source gets a new one. */
  readonly vhs?: Vhs;
  el(): PlayingMedia;
  textTracks(): ArrayLike<VideojsTextTrack>;
}

export interface VideojsTextTrack {
  readonly label: string;
  readonly cues: ArrayLike<VideojsCue> | null;
}

export interface VideojsCue {
  readonly startTime: number;
  readonly endTime: number;
  /** `bandwidth`: that of the segment's rendition, bits per second. */
  readonly value?: { readonly bandwidth?: number };
}

export interface Vhs {
  /** Runs the page's hooks, then sends the request. */
  xhr: (options: VhsRequestOptions, callback: (error: unknown, request: VhsRequest) => void) => VhsRequest;
  on?(type: "dispose", listener: () => void): void;
  readonly representations?: () => readonly { readonly bandwidth?: number }[];
  readonly source_?: { readonly src?: unknown };
  readonly playlistController_?: VhsController;
  /** Its name in Video.js 7. */
  readonly masterPlaylistController_?: VhsController;
}

export interface VhsController {
  readonly mainSegmentLoader_?: VhsSegmentLoader;
  readonly audioSegmentLoader_?: VhsSegmentLoader;
}

export interface VhsSegmentLoader {
  readonly pendingSegment_: VhsSegment | null;
  /** The ranges of this loader's own kind, audio or video. */
  buffered_(): PlayingMedia["buffered"];
  /** In s. It grows with the playhead's position. */
  goalBufferLength_?(): number;
}

export interface VhsSegment {
  readonly uri: string;
  /** On the player's timeline, s. */
  readonly startOfSegment: number;
  readonly duration: number;
  /** Set for a low-latency part. `duration`: s; a preload hint has none. */
  readonly part?: { readonly duration?: number } | null;
  readonly segment: { readonly map?: { readonly resolvedUri: string } };
  /** Its index in the playlist's segments. */
  readonly mediaIndex: number;
  /** Changes at each discontinuity. */
  readonly timeline: number;
  readonly playlist: {
    readonly endList?: boolean;
    readonly targetDuration?: number;
    readonly mediaSequence?: number;
    /** When an HLS playlist was last loaded with a change, by `Date.now()`. */
    readonly lastRequest?: number;
    readonly segments?: readonly {
      readonly resolvedUri: string;
      /** Set in DASH, s. */
      readonly presentationTime?: number;
      readonly byterange?: { readonly offset: number | bigint; readonly length: number | bigint };
    }[];
  };
}

export interface VhsRequestOptions {
  readonly uri: string;
  readonly responseType?: string;
  /** ms; 0 for no limit. */
  readonly timeout?: number | null;
  /** The object to send the request with, instead of a new one. */
  readonly xhr?: XMLHttpRequest;
  /** `this`: the options after all hooks. */
  beforeSend?(this: VhsRequestOptions): void;
}

/** VHS measures the bandwidth by these. */
export interface VhsRequest extends XMLHttpRequest {
  /** By `Date.now()`. */
  requestTime?: number;
  /** Bits per second. */
  bandwidth?: number;
}
