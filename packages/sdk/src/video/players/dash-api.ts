import type { PlayingMedia } from "./segment-source.ts";

/** What Rivulet uses of a dash.js `MediaPlayer`. */
export interface DashPlayer {
  getVersion?(): string;
  extend(parentNameString: string, childInstance: object, override: boolean): void;
  /** @throws while no element is attached. */
  getVideoElement(): PlayingMedia;
  /** How far one kind is buffered after the playhead, s; NaN when it is not. */
  getBufferLength(type: string): number;
  /** The MPD's URL, or the parsed MPD. @throws while there is none. */
  getSource?(): string | object;
  /** @throws until playback is set up. */
  isDynamic?(): boolean;
  getSettings?(): { readonly streaming?: DashStreamingSettings };
  /** The lowest first. */
  getRepresentationsByType?(type: string): readonly { readonly id: string; readonly bandwidth?: number }[];
  /** How far the playhead is behind the camera, s. */
  getCurrentLiveLatency?(): number;
  getDvrWindow?(): { readonly size: number };
  getAutoPlay?(): boolean;
  on?(type: string, listener: DashListener): void;
  off?(type: string, listener: DashListener): void;
}

interface DashStreamingSettings {
  readonly buffer?: DashBufferSettings;
  /** The longest time between two reports of progress, ms; -1 for no limit. */
  readonly fragmentRequestProgressTimeout?: number;
}

/** In s. For long videos the target at the top quality is higher still, which changes nothing here. */
interface DashBufferSettings {
  readonly bufferTimeDefault?: number;
  readonly bufferTimeAtTopQuality?: number;
}

// biome-ignore lint/suspicious/noExplicitAny: no other event type fits all overloads in dash.js's own declarations.
type DashListener = (event: any) => void;

/** The playhead has reached another representation. */
export interface DashQualityRendered {
  readonly mediaType: string;
  /** `bandwidth`: bits per second. */
  readonly newRepresentation?: { readonly bandwidth: number } | null;
}

/** A segment's load has ended, by any of dash.js's loaders. */
export interface DashFragmentLoaded {
  readonly request: {
    /** NaN for a response without a Content-Length. */
    readonly bytesLoaded?: number;
    readonly mediaType?: string | null;
    /** False for chunked low latency, even far behind the live edge. */
    readonly availabilityTimeComplete?: boolean;
  };
  /** Of a low-latency segment only the rest that was not passed on in chunks. */
  readonly response?: ArrayBuffer | null;
  readonly error?: unknown;
}

/** dash.js's loader for everything but chunked low latency. Its caller retries failures. */
export interface DashXhrLoader {
  load(request: DashRequest, response: DashResponse): boolean;
  abort(request?: DashRequest): void;
  reset(): void;
  resetInitialSettings(): void;
}

/** One attempt (a CommonMediaRequest). */
export interface DashRequest {
  readonly url: string;
  readonly method: string;
  readonly responseType: string;
  readonly headers: Readonly<Record<string, string>> | undefined;
  readonly credentials: string;
  /** How long it may take, ms; 0 for no limit. */
  readonly timeout: number;
  readonly customData: {
    /** Missing for a request that is not part of a stream, such as an event's callback. */
    readonly request?: DashFragmentRequest;
    readonly onprogress?: ((progress: DashProgress) => void) | undefined;
    readonly onloadend?: (() => void) | undefined;
    readonly onabort?: (() => void) | undefined;
    readonly ontimeout?: ((progress: DashProgress) => void) | undefined;
    abort?: () => void;
  };
}

/** A step of a load. dash.js computes the throughput from these. */
export interface DashProgress {
  readonly loaded: number;
  readonly total: number;
  readonly lengthComputable: boolean;
  /** How long the step took, ms. */
  readonly time: number;
}

/** The response to one attempt (a CommonMediaResponse). */
export interface DashResponse {
  url: string;
  status: number;
  statusText: string;
  headers: Record<string, string>;
  data: ArrayBuffer | null;
  readonly resourceTiming: object;
}

/** What dash.js wants. All attempts for it have the same one. */
export interface DashFragmentRequest {
  readonly type: string | null;
  readonly mediaType: string | null;
  /** Its start on the player's timeline, s; NaN for anything but a media segment. */
  readonly startTime: number;
  readonly duration?: number;
  readonly isPartialSegmentRequest: boolean;
  /** Its place in the representation, and its start on the media's own timeline, s. */
  readonly index?: number;
  readonly mediaStartTime?: number;
  readonly timescale?: number;
  readonly representation?: {
    readonly id?: string;
    readonly index?: number;
    readonly bandwidth?: number;
    readonly startNumber?: number;
    /** Those of a `SegmentBase`, from the file's index. */
    readonly segments?: readonly DashListedSegment[] | null;
    readonly adaptation?: { readonly index?: number; readonly period?: DashPeriod };
  } | null;
  startDate: Date;
  firstByteDate: Date;
  resourceTimingValues?: object | undefined;
}

/** Times are in s. */
interface DashPeriod {
  readonly id: string;
  readonly index?: number;
  readonly start?: number;
  readonly duration?: number;
  readonly mpd?: { readonly manifest: DashMpd };
}

/** As dash.js has parsed it. A Representation has what it inherits. */
interface DashMpd {
  readonly Period: readonly {
    readonly AdaptationSet: readonly {
      readonly Representation: readonly {
        readonly SegmentTemplate?: DashSegmentTemplate;
        readonly SegmentList?: { readonly SegmentURL?: readonly DashListedSegment[] };
      }[];
    }[];
  }[];
}

export interface DashListedSegment {
  /** Its URL, relative to the `BaseURL`. Empty for that URL itself. */
  readonly media?: string | null;
  /** `first-last`. */
  readonly mediaRange?: string | null;
}

export interface DashSegmentTemplate {
  readonly media?: string;
  readonly startNumber?: number;
  readonly endNumber?: number;
  readonly duration?: number;
  readonly SegmentTimeline?: {
    readonly S?: readonly { readonly t?: number; readonly d: number; readonly r?: number }[];
  };
}
