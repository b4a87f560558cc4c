import { MAX_PATH_LENGTH } from "./limits.ts";
import { type FileHashes, formatHashes, parseFileHashes } from "./manifest.ts";
import { isNonNegativeInteger, malformed, parseRecord, record, tooLarge } from "./manifest-fields.ts";

const SEGMENT_LIST_VERSION = 1;
export const MAX_LISTED_SEGMENTS = 64;

/*
 * The hashes of the segments that a page has named, or of a live track's newest one, which the manifest service pushes.
 *
 *   { "rivuletSegments": 1,
 *     "live"?: true,
 *     "segments": [
 *       { "url": "https://cdn.example/film/7.m4s", "offset"?: 4096, "sequence"?: 7, "size": 150000, "pieceLength": 65536,
 *         "type"?: "video/mp4", "root": <base64url>, "pieces": <base64url> }, … ] }
 */
export interface SegmentList {
  readonly isLive: boolean;
  /** In playback order. */
  readonly segments: readonly ListedSegment[];
}

export interface ListedSegment extends FileHashes {
  /** As it was requested. In a pushed list it is canonical. */
  readonly url: string;
  /** Set for a byte range of a file: its first byte. Sizes and hashes are those of the range. */
  readonly offset?: number | undefined;
  /** See `NamedSegment.sequence`. Set if a live playlist has named the segment. */
  readonly sequence?: number | undefined;
}

export function formatSegmentList({ isLive, segments }: SegmentList): string {
  return JSON.stringify({
    rivuletSegments: SEGMENT_LIST_VERSION,
    ...(isLive && { live: true }),
    segments: segments.map((segment) => ({
      url: segment.url,
      offset: segment.offset,
      sequence: segment.sequence,
      ...formatHashes(segment),
    })),
  });
}

/** @throws RivuletError `manifest-too-large` or `manifest-malformed`, whose message names the field. */
export function parseSegmentList(text: string): SegmentList {
  const { rivuletSegments, live, segments } = parseRecord(text);
  if (rivuletSegments !== SEGMENT_LIST_VERSION)
    throw malformed(`"rivuletSegments" must be the format version ${SEGMENT_LIST_VERSION}`);
  if (!Array.isArray(segments)) throw malformed(`"segments" must be an array`);
  if (segments.length > MAX_LISTED_SEGMENTS) throw tooLarge("The list", MAX_LISTED_SEGMENTS, "segments");
  return { isLive: live === true, segments: segments.map(parseSegment) };
}

function parseSegment(value: unknown, index: number): ListedSegment {
  const where = `segments[${index}]`;
  const fields = record(value, where);
  const { url, offset, sequence } = fields;
  if (typeof url !== "string" || url.length > 2 * MAX_PATH_LENGTH || !/^https?:\/\/[\x21-\x7e]+$/.test(url))
    throw malformed(`${where}.url must be an absolute http: or https: URL`);
  if (offset !== undefined && !isNonNegativeInteger(offset))
    throw malformed(`${where}.offset must be a non-negative integer`);
  if (sequence !== undefined && typeof sequence !== "number")
    throw malformed(`${where}.sequence must be a number`);
  return { url, offset, ...(sequence !== undefined && { sequence }), ...parseFileHashes(fields, where) };
}
