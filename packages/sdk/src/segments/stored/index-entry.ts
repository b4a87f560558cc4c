import { equalBytes, toHex } from "../../base/bytes.ts";
import { minute, second } from "../../base/time.ts";
import { keyOfSegment, type SegmentAddress } from "../../client/media/played-segment.ts";
import type { SegmentDetails } from "../../client/playback.ts";
import type { Hasher } from "../../engine/ports.ts";
import { lifetimeMs } from "../../platform/origin/freshness.ts";
import type { IndexedSegment } from "../../platform/store/segment-index.ts";

/** A longer pause ends a viewing, and the evidence that its title is unchanged. */
export const MAX_PAUSE_MS = 2 * minute;

/** What tells one version of a segment from another. */
export type SegmentVersion = Pick<IndexedSegment, "file" | "lastModified">;

/** The headers of an origin response. Undefined if it forbids storage, or may depend on a login that the next page lacks. */
export function storableHeaders(url: string, { headers, request }: SegmentDetails): Headers | undefined {
  const parsed = new Headers(headers);
  const rules = `${parsed.get("cache-control")} ${parsed.get("vary")}`;
  // CORS hides another origin's `Vary`.
  const mayVaryUnseen = request?.credentials === "include" && new URL(url).origin !== globalThis.origin;
  return mayVaryUnseen || /private|no-store|cookie|authorization|\*/i.test(rules) ? undefined : parsed;
}

/** When a response that arrives now is stale at the latest, ms since 1970. CORS usually hides its `Age`. */
export function latestExpiry(headers: Headers): number {
  const now = Date.now();
  const undated = new Headers(headers);
  // The headers may be those of a segment from long ago, and `Expires` is a point in time.
  undated.delete("date");
  const ageMs = Number(headers.get("age")) * second || 0;
  return now + Math.min(lifetimeMs(headers, now) - ageMs, lifetimeMs(undated, now));
}

/** See `IndexedSegment.urlHash`. */
export async function hashUrl(segment: SegmentAddress, hasher: Hasher): Promise<string> {
  return toHex(await hasher(new TextEncoder().encode(keyOfSegment(segment))));
}

/** A re-encoded title can begin with the same bytes, such as a logo. Its files are newer all the same. */
export function isSameVersion(a: SegmentVersion, b: SegmentVersion): boolean {
  const isRewritten = a.lastModified && b.lastModified && a.lastModified !== b.lastModified;
  return !isRewritten && equalBytes(a.file.root, b.file.root);
}

/** The entry for a segment that was loaded again. An unchanged one stays evidence for the others of its viewing. */
export function updatedEntry(known: IndexedSegment | undefined, loaded: IndexedSegment): IndexedSegment {
  if (!known || !isSameVersion(known, loaded)) return loaded;
  // The old version may have come from the HTTP cache again.
  if (known.isOutdated) return loaded.loadedAt < known.freshUntil ? known : loaded;
  return {
    ...loaded,
    viewing: known.viewing,
    lastModified: loaded.lastModified ?? known.lastModified,
    keptIn: known.keptIn === loaded.keptIn ? loaded.keptIn : "both",
  };
}
