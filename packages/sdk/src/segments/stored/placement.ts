import { parseSegmentUrl, segmentUrl } from "../../client/media/byte-ranges.ts";
import type { CanonicalNames } from "../../client/media/canonical-names.ts";
import { idOfSegment, type SegmentAddress } from "../../client/media/played-segment.ts";
import type { GivenOptions } from "../../client/options.ts";
import { placeOf, type SegmentPlace } from "../../content/segment-query.ts";
import { withoutSession } from "../../content/stream-urls.ts";
import type { IndexedSegment } from "../../platform/store/segment-index.ts";
import { pageUrl } from "../../platform/urls.ts";
import { latestExpiry, type SegmentVersion } from "./index-entry.ts";
import { isBelowPrefixes } from "./public-prefixes.ts";

/** A page that keeps the segments of one title, with an engine or without. */
export interface SegmentWriter {
  readonly names: Pick<CanonicalNames, "title" | "canonical" | "byService">;
  readonly options: Pick<GivenOptions, "seedWatched">;
  /** Undefined: there is no HTTP cache. */
  readonly canReadHttpCache: ((url: string) => boolean) | undefined;
}

export interface ReceivedSegment extends SegmentVersion {
  /** See `storableHeaders`. */
  readonly headers: Headers;
  /** The URL of the origin response that had all of it, which the HTTP cache may keep. */
  readonly responseUrl: string | undefined;
  /** The page has its bytes, and may write them for peers. */
  readonly mayCopy: boolean;
  /** How long ago it arrived. */
  readonly ageMs: number;
}

/** An index entry without what tells one load of the segment from another. */
export type PlacedSegment = Omit<IndexedSegment, "urlHash" | "viewing" | "loadedAt">;

/** Chooses where a segment is kept. The store gets what peers have sent, and a copy of what the page cannot read from the HTTP cache. */
export function placeSegment(
  segment: SegmentAddress,
  { file, lastModified, headers, responseUrl, mayCopy, ageMs }: ReceivedSegment,
  writer: SegmentWriter,
): PlacedSegment {
  const key = indexKeyOf(segment, writer.names);
  // Prefixes allow watched titles on the page's own origin, and a later page cannot know what the HTTP cache has kept.
  const { seedWatched } = writer.options;
  const isWatched = typeof seedWatched === "object" && isBelowPrefixes(seedWatched, key, pageUrl());
  const isReadable = responseUrl === key && !isWatched && canReadCached(key, writer);
  return {
    key,
    title: writer.names.title,
    file,
    lastModified,
    place: placeAtService(segment, writer.names),
    freshUntil: latestExpiry(headers) - ageMs,
    keptIn: !responseUrl ? "store" : mayCopy && !isReadable ? "both" : "http-cache",
  };
}

/** See `IndexedSegment.key`. */
export function indexKeyOf(
  segment: SegmentAddress,
  { canonical }: Pick<CanonicalNames, "canonical">,
): string {
  return idOfSegment(segmentUrl(canonical(segment.url), segment.range), segment);
}

/** Where the service's download budget counts a segment. */
export function placeAtService(
  { url, range }: SegmentAddress,
  { byService }: SegmentWriter["names"],
): SegmentPlace {
  return placeOf(withoutSession(byService(url)), range?.start);
}

/** `only-if-cached` does not find byte ranges. */
export function canReadCached(key: string, { canReadHttpCache }: SegmentWriter): boolean {
  return !parseSegmentUrl(key).range && canReadHttpCache?.(key) === true;
}
