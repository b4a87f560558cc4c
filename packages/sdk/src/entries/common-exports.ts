// What `@rivulet/sdk` and `@rivulet/sdk/lazy` both export.

export { type ErrorCode, RivuletError } from "../base/errors.ts";
export type { RivuletEvents } from "../client/events.ts";
export {
  DEFAULTS,
  type RivuletOptions,
  type SearchOptions,
  type ServerlessOptions,
} from "../client/options.ts";
export type {
  Line,
  Playback,
  RivuletRequestInit,
  SegmentDetails,
  SegmentTiming,
  SentRequest,
} from "../client/playback.ts";
export type { Sharing, SharingPolicy } from "../client/policy/sharing.ts";
export type { PrefetchUrls } from "../client/prefetch-hints.ts";
export type { PlayerState } from "../client/quality/measured-media.ts";
export type { QualityStats } from "../client/quality/quality-stats.ts";
export type { RivuletState } from "../client/session/lifecycle.ts";
export type {
  BytesBySource,
  PeerStats,
  PrefetchStats,
  ResourceStats,
  RivuletStats,
} from "../client/stats/statistics.ts";
export type { SearchHit } from "../protocol/network-frame.ts";
export type { FallbackReason, OriginBytesByReason } from "../protocol/signaling/report.ts";
