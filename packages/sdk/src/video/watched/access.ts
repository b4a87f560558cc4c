import { parseSegmentUrl } from "../../client/segments/byte-ranges.ts";
import { hashUrl } from "../../client/segments/stored/index-entry.ts";
import type { Hasher } from "../../engine/ports.ts";
import type { IndexedSegment } from "../../platform/store/segment-index.ts";

/*
 * This page's user has not played a watched title, and may have no access to it. So a segment is offered only if anybody could
 * have requested it as the player did. Segments that came with a login, or with cookies from another origin, are never stored.
 */

/** What may have admitted the player to a URL, as the end of a sentence about its title. Undefined for a public one. */
export function credentialOf(url: string, canonical: string, pageUrl: string): string | undefined {
  const { origin, search } = new URL(url);
  // A page cannot see its `HttpOnly` cookies.
  if (origin === new URL(pageUrl).origin) return "comes from the page's own origin, and so with its cookies";
  // Not every CDN's signature is known.
  return search || url !== canonical ? "has a query or a token in its URLs" : undefined;
}

/** Whether the player requested a stored segment by its canonical URL, and that is public. */
export async function isPublic(
  { key, urlHash }: IndexedSegment,
  { pageUrl, hasher }: { readonly pageUrl: string; readonly hasher: Hasher },
): Promise<boolean> {
  const segment = parseSegmentUrl(key);
  return !credentialOf(segment.url, segment.url, pageUrl) && urlHash === (await hashUrl(segment, hasher));
}
