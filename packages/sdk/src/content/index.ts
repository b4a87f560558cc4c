// `@rivulet/sdk/content`: what other packages need to write manifests.
export { MIB } from "../base/bytes.ts";
export { globMatcher } from "../base/glob.ts";
export { LINKS_TYPE } from "./chain-entry.ts";
export { ChainWriter } from "./chain-writer.ts";
export {
  type HlsPart,
  type HlsPlaylist,
  type HlsSection,
  type HlsSegment,
  readHlsPlaylist,
  type Variables,
} from "./hls-playlist.ts";
export {
  HASH_BYTES,
  MAX_MANIFEST_BYTES,
  MAX_PATH_LENGTH,
  MAX_PIECES,
  MAX_RESOURCES,
  MIN_PIECE_BYTES,
} from "./limits.ts";
export { LiveListing } from "./live-listing.ts";
export { formatManifest, isBelowBase, pieceBytesFor, type Resource } from "./manifest.ts";
export { merkleRoot } from "./merkle.ts";
export { findOrigin } from "./origin-patterns.ts";
export {
  formatSegmentList,
  type ListedSegment,
  MAX_LISTED_SEGMENTS,
  type SegmentList,
} from "./segment-list.ts";
export {
  type CheckedSegment,
  type FollowedTrack,
  IGNORE_HEADER,
  isOtherSequence,
  type LoadedFolder,
  MAX_FIRST_SEGMENTS,
  MAX_LOADED_FILES,
  MAX_SEGMENT_QUERY_BYTES,
  MAX_WANTED_SEGMENTS,
  type NamedSegment,
  PAUSED_HEADER,
  PUBLIC_HEADER,
  placeOf,
  type SegmentPlace,
  type SegmentQuery,
  TICKET_HEADER,
} from "./segment-query.ts";
export { unsigned } from "./signed-urls.ts";
export {
  canonicalUrl,
  type IgnoreRules,
  isBefore,
  withoutPlayerParameters,
  withoutSession,
} from "./stream-urls.ts";
export { isOfTrack, trackOfPair } from "./track-names.ts";
export { type UrlDifference, urlDifference } from "./url-difference.ts";
export { normalizePath } from "./url-path.ts";
export { withoutParameters } from "./url-query.ts";
