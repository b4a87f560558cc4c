import type { ManifestOptions } from "../../../config/options.ts";
import { keyFor } from "../common/cache.ts";
import { type Failure, failed } from "../common/failure.ts";
import type { Problems } from "../common/problems.ts";
import { mainOrigin, onOrigin, type Segment, segmentsOf } from "../playlists/playlists.ts";
import { byPriority, type TrackReading } from "../playlists/presentation.ts";

/** What the manifest of a stream that has ended is to list. */
export interface Recording {
  readonly type: "recording";
  readonly origin: string;
  readonly isVolatile: boolean;
  /** The files of each track, by priority. Each file is in one of them, initialization sections last. */
  readonly tracks: readonly (readonly Segment[])[];
  /** The same for all playlists that list the same files. */
  readonly names: string;
}

/** For a track whose playlist does not say: that is audio, usually. */
const USUAL_BANDWIDTH = 256_000;
/** Of all tracks, beside those that are listed. Many segments may be ranges of one file. */
const MAX_EXAMINED_SEGMENTS = 50_000;

/** All files of the stream's first track by priority, and of each other one that fits into the manifest as a whole. */
export function recordingOf(
  url: URL,
  media: readonly TrackReading[],
  { problems, options }: { readonly problems: Problems; readonly options: ManifestOptions },
): Recording | Failure {
  const { manifestMaxSegments, manifestMaxTotalBytes } = options;
  const tracks: Segment[][] = [];
  const leftOut: string[] = [];
  const paths = new Set<string>();
  let origin: string | undefined;
  let totalBytes = 0;
  let budget = MAX_EXAMINED_SEGMENTS + manifestMaxSegments;
  const tooManySegments = (count: number) =>
    failed(
      "too-many-segments",
      `The stream has ${count} segments; a manifest may list at most ${manifestMaxSegments}.`,
    );
  for (const reading of byPriority(media, ({ track }) => track.kind)) {
    // A few lines of an MPD can stand for millions of segments, so names are built only within a budget.
    if (budget <= 0 || isTooLong(reading, manifestMaxSegments)) {
      if (budget > 0 && tracks.length === 0)
        return tooManySegments(reading.inits.length + reading.segments.length);
      budget -= manifestMaxSegments;
      leftOut.push(reading.track.url.href);
      continue;
    }
    budget -= reading.segments.length;
    const named = segmentsOf(reading, options);
    origin ??= mainOrigin([...named.segments, ...named.inits].map(({ url }) => url.origin));
    if (origin === undefined) continue;
    const { inits, segments } = onOrigin(named, origin);
    const more = new Map(
      [...segments, ...inits].filter(({ path }) => !paths.has(path)).map((one) => [one.path, one]),
    );
    const bytes = more.size === 0 ? 0 : estimatedBytes(reading);
    const hasRoom = paths.size + more.size <= manifestMaxSegments;
    if (!hasRoom && tracks.length === 0) return tooManySegments(more.size);
    if (!hasRoom || (tracks.length > 0 && totalBytes + bytes > manifestMaxTotalBytes)) {
      leftOut.push(reading.track.url.href);
      continue;
    }
    totalBytes += bytes;
    for (const path of more.keys()) paths.add(path);
    tracks.push([...more.values()]);
  }
  const limits = `${manifestMaxSegments} segments (manifestMaxSegments) and ${manifestMaxTotalBytes} bytes (manifestMaxTotalBytes)`;
  problems.leftOut(url, leftOut, `a manifest may list at most ${limits}`);
  const isVolatile = media.some(({ isVod }) => !isVod);
  const names = keyFor(origin, isVolatile, [...paths].join(" "));
  return { type: "recording", origin: origin ?? url.origin, isVolatile, tracks, names };
}

/** Whether a track has more files than a manifest may list, without building them all. */
function isTooLong({ segments }: TrackReading, maxFiles: number): boolean {
  if (segments.length <= maxFiles) return false;
  return new Set(segments.slice(0, maxFiles + 1).map(({ url }) => url.href)).size > maxFiles;
}

function estimatedBytes({ track, segments }: TrackReading): number {
  const bytesPerMs = (track.bandwidth ?? (track.kind === "text" ? 0 : USUAL_BANDWIDTH)) / 8000;
  let bytes = 0;
  for (const { range, durationMs = 0 } of segments) bytes += range?.sizeBytes ?? durationMs * bytesPerMs;
  return bytes;
}
