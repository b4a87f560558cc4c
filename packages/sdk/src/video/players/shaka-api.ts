import type { MediaRange, PlayingMedia } from "./segment-source.ts";

/** What Rivulet uses of `shaka.Player`. */
export interface ShakaPlayer {
  /** Null after the player was destroyed. */
  getNetworkingEngine(): ShakaNetworkingEngine | null;
  getMediaElement(): PlayingMedia | null;
  getBufferedInfo(): Readonly<Record<"audio" | "video", readonly MediaRange[]>>;
  getAssetUri?(): string | null;
  /** Null until the manifest is loaded. */
  getManifestType?(): string | null;
  isLive?(): boolean;
  /** A recording that still grows. */
  isInProgress?(): boolean;
  seekRange?(): MediaRange;
  getConfiguration?(): {
    readonly streaming: { readonly bufferingGoal: number; readonly lowLatencyMode?: boolean };
  };
  isBuffering?(): boolean;
  getVariantTracks?(): readonly ShakaVariant[];
  addEventListener?(type: "loading" | "unloading", listener: () => void): void;
  removeEventListener?(type: "loading" | "unloading", listener: () => void): void;
}

export interface ShakaVariant {
  /** It is being loaded. */
  readonly active: boolean;
  /** Bits per second. */
  readonly bandwidth: number;
  readonly videoCodec: string | null;
}

export interface ShakaNetworkingEngine {
  registerRequestFilter(filter: ShakaRequestFilter): void;
  unregisterRequestFilter(filter: ShakaRequestFilter): void;
  registerResponseFilter(filter: ShakaResponseFilter): void;
  unregisterResponseFilter(filter: ShakaResponseFilter): void;
}

export type ShakaRequestFilter = (type: number, request: ShakaRequest, context?: ShakaContext) => void;
export type ShakaResponseFilter = (
  type: number,
  response: Pick<ShakaResponse, "originalUri" | "originalRequest">,
) => void;

/** The library: `window.shaka` of its script, or what its module exports. */
export interface ShakaLibrary {
  readonly net: {
    readonly NetworkingEngine: {
      /** `plugin` is a `ShakaPlugin`. */
      registerScheme(scheme: string, plugin: object, priority: number, progressSupport: boolean): void;
      readonly RequestType: { readonly SEGMENT: number };
      readonly PluginPriority: { readonly PREFERRED: number };
    };
    readonly HttpFetchPlugin: {
      parse(...args: Parameters<ShakaPlugin>): ShakaOperation;
      isSupported(): boolean;
    };
    readonly HttpXHRPlugin: { parse(...args: Parameters<ShakaPlugin>): ShakaOperation };
  };
  readonly util: {
    readonly Error: {
      new (severity: number, category: number, code: number, ...data: readonly unknown[]): Error;
      readonly Severity: { readonly RECOVERABLE: number };
      readonly Category: { readonly NETWORK: number };
      readonly Code: Readonly<
        Record<"BAD_HTTP_STATUS" | "HTTP_ERROR" | "TIMEOUT" | "OPERATION_ABORTED", number>
      >;
    };
  };
}

/** Makes one attempt to load a URI. The networking engine retries those that fail with a recoverable error. */
export type ShakaPlugin = (
  uri: string,
  request: ShakaRequest,
  requestType: number,
  progressUpdated: (ms: number, bytes: number, bytesRemaining: number) => void,
  headersReceived: (headers: Record<string, string>) => void,
  config?: { readonly minBytesForProgressEvents?: number },
) => ShakaOperation;

export interface ShakaOperation {
  readonly promise: Promise<ShakaResponse>;
  abort(): Promise<void>;
  finally(onFinal: (succeeded: boolean) => unknown): ShakaOperation;
}

export interface ShakaRequest {
  readonly method: string;
  readonly body: unknown;
  readonly headers: Record<string, string>;
  readonly allowCrossSiteCredentials: boolean;
  readonly retryParameters: {
    /** How long an attempt may take, ms; 0 for no limit. */
    readonly timeout: number;
    /** The same until the first progress, and between two reports of it. */
    readonly connectionTimeout?: number;
    readonly stallTimeout?: number;
  };
  /** Receives the media part by part when the player plays it while it arrives. */
  readonly streamDataCallback: ((data: ArrayBuffer) => Promise<unknown>) | null;
}

export interface ShakaContext {
  /** Missing for an init segment and for an index. */
  readonly segment?: { getStartTime(): number; getEndTime(): number; isPartial(): boolean } | null;
  readonly stream?: { readonly type: string; readonly segmentIndex?: ShakaSegmentIndex | null };
  /** The segment belongs to a stream that the player will load later, not to its current one. */
  readonly isPreload?: boolean;
}

export interface ShakaSegmentIndex {
  /** The position of the segment at a time, s. */
  find(time: number): number | null;
  get(position: number): ShakaReference | null;
}

export interface ShakaReference {
  getUris(): string[];
  getStartTime(): number;
  getStartByte(): number;
  getEndByte(): number | null;
}

export interface ShakaResponse {
  readonly uri: string;
  readonly originalUri: string;
  readonly data: ArrayBuffer;
  readonly status: number;
  readonly headers: Record<string, string>;
  readonly timeMs: number;
  readonly fromCache: boolean;
  readonly originalRequest: ShakaRequest;
}
