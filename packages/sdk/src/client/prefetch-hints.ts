import { RivuletError } from "../base/errors.ts";
import { isInstance } from "../base/realms.ts";
import { parseUrl } from "../platform/urls.ts";

/**
 * Something to prefetch, by its absolute URL. `named`: a file, page, folder or glob that the site's owner named. `link`:
 * the target of a link, which counts only if it is a page. `hint`: a file that the page tells the browser to prefetch.
 */
export type PrefetchHint = readonly [kind: "named" | "link" | "hint", url: string];

/** What one tab wants prefetched. */
export interface TabHints {
  /** The tab's URL. Each path gets a budget of its own. */
  readonly page: string;
  /** The most important first. Empty while the page needs the bandwidth itself. */
  readonly hints: readonly PrefetchHint[];
}

/** What a site with a Service Worker adds. */
export interface PrefetchSite {
  /** A file from the browser's HTTP cache; undefined when it is not there. */
  readCached(url: string): Promise<ArrayBuffer | undefined>;
  /** Whether this page has loaded the file from a mirror, where `readCached` cannot look. */
  wasMirrored?(url: string): boolean;
  /** These files, which the HTTP cache does not have, are being fetched from peers. */
  onFetching?(urls: readonly string[]): void;
  /** The store has these files of a page, or without a page those that the owner named. */
  onStored(page: string | undefined, urls: readonly string[]): void;
}

export type PrefetchUrls = string | URL | readonly (string | URL)[];

/** A page may name files for as long as it is open. Beyond this the oldest are dropped. */
const MAX_NAMED = 500;

/**
 * Puts these URLs before the ones that were named earlier.
 * @throws RivuletError `bad-option`.
 */
export function withNamed(
  earlier: readonly PrefetchHint[],
  urls: PrefetchUrls,
  pageUrl: string,
): PrefetchHint[] {
  const added = [urls].flat().map((one) => {
    // As in `include`, a glob without a slash means a file's name.
    const text = isInstance(one, URL) ? one.href : one;
    const url =
      typeof text === "string" && text && parseUrl(text.replace(/^(?=[^/]*\*[^/]*$)/, "/**/"), pageUrl);
    if (url) return url.href;
    const message = `prefetch takes URLs or globs, such as ["/next.html", "/models/*.glb"], not "${String(one)}".`;
    throw new RivuletError("bad-option", message);
  });
  const all = new Set([...added, ...earlier.map(([, url]) => url)]);
  return [...all].slice(0, MAX_NAMED).map((url) => ["named", url]);
}

/** `first`: the link that the visitor is about to open. Undefined: the page needs the bandwidth itself. */
export type PageLinks =
  { readonly first: readonly PrefetchHint[]; readonly rest: readonly PrefetchHint[] } | undefined;
