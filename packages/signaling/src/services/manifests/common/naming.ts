import { canonicalUrl, withoutPlayerParameters } from "@rivulet/sdk/content";
import { LRUCache } from "lru-cache";
import { mayLeaveFolder } from "../../../admission/url-prefixes.ts";
import type { ManifestOptions } from "../../../config/options.ts";
import { ensure } from "../../../maps.ts";
import { stripQuery } from "./quoting.ts";

export type NamingOptions = Pick<ManifestOptions, "manifestIgnoreQuery" | "manifestIgnorePath">;

/** The parts of the service need the canonical form of a request's URLs several times. */
const RECENT_URLS = 32;

/** A file, or a byte range of one. */
interface Located {
  readonly url: URL;
  readonly range?: { readonly offset: number } | undefined;
}

/** `canonicalUrl` under the server's own rules. */
export function canonicalizer(options: NamingOptions): (url: string) => string {
  const { manifestIgnoreQuery: ignoreQuery, manifestIgnorePath: ignorePath } = options;
  const [byRules, byQuery] = [
    canonicalUrl({ ignoreQuery, ignorePath }),
    canonicalUrl({ ignoreQuery, ignorePath: [] }),
  ];
  const recent = new LRUCache<string, string>({ max: RECENT_URLS });
  // An ignored part such as `1%2F..%2Fuploads` would give another folder's file this name.
  const canonical = (url: string) =>
    (ignorePath.length > 0 && !mayLeaveFolder(stripQuery(url)) ? byRules : byQuery)(url);
  return (url) => ensure(recent, url, () => canonical(url));
}

/**
 * Returns how to name the segments of one playlist: by their canonical URLs, as pages look them up. Segments that only an
 * ignored part tells apart keep their whole URLs.
 */
export function naming(segments: readonly Located[], options: NamingOptions): (segment: Located) => string {
  const canonical = canonicalizer(options);
  const first = new Map<string, string>();
  const ambiguous = new Set<string>();
  for (const { url, range } of segments) {
    const name = canonical(url.href);
    const whole = withoutPlayerParameters(url.href);
    const key = `${name} ${range?.offset}`;
    const other = first.getOrInsert(key, whole);
    if (other !== whole) ambiguous.add(name);
  }
  return ({ url }) => {
    const name = canonical(url.href);
    return ambiguous.has(name) ? withoutPlayerParameters(url.href) : name;
  };
}

export function folderOf(url: string): string {
  const path = stripQuery(url);
  return path.slice(0, path.lastIndexOf("/") + 1);
}
