import { servedResources } from "../client/manifest/served-resources.ts";
import type { GivenOptions } from "../client/options.ts";
import { canonicalUrl } from "../content/stream-urls.ts";
import { withoutQuery } from "../content/url-query.ts";
import type { ManifestServiceInfo } from "../protocol/signaling/index.ts";

/** Whether the server's owner has excluded this playlist or segment. */
export function isExcludedBy(service: ManifestServiceInfo | undefined, url: string): boolean {
  return isListedIn(service, "exclude", url);
}

/** Whether one of the server's lists of prefixes covers a URL. A prefix ends at a path segment. */
export function isListedIn(
  service: ManifestServiceInfo | undefined,
  list: "exclude" | "sharePrivate",
  url: string,
): boolean {
  const prefixes = service?.[list];
  if (!prefixes) return false;
  const canonical = canonicalUrl(service);
  const below = `${withoutQuery(canonical(url))}/`;
  return prefixes.some((prefix) => below.startsWith(canonical(prefix).replace(/\/?$/, "/")));
}

export type IsExcluded = (
  service: ManifestServiceInfo | undefined,
  segment: string,
  playlist: string | undefined,
) => boolean;

/** Finds the segments of titles that the server or the page excludes. Those are neither shared nor announced. */
export function titleExclusion({ exclude = [] }: Pick<GivenOptions, "exclude">): IsExcluded {
  const serves = servedResources({ exclude });
  return (service, segment, playlist) =>
    isExcludedBy(service, segment) ||
    (playlist !== undefined && (isExcludedBy(service, playlist) || !serves(playlist)));
}
