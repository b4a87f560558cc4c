import { attempt } from "../base/attempt.ts";
import { dropOldest } from "../base/drop-oldest.ts";
import { isInstance } from "../base/realms.ts";
import { normalizePath } from "../content/url-path.ts";

/** Normalizes a URL for use as a key: without its fragment, and without a player's CMCD query parameter. */
export function keyOf(url: string): string {
  const key = recentKeys.get(url) ?? normalized(url);
  dropOldest(recentKeys.set(url, key), MAX_RECENT_KEYS);
  return key;
}

/** A page looks each of its URLs up dozens of times, and parsing is the costly part. */
const recentKeys = new Map<string, string>();
const MAX_RECENT_KEYS = 128;

function normalized(url: string): string {
  // Not `origin`, which is the same for all CIDs.
  const { protocol, host, pathname, search } = new URL(url);
  // CMCD (CTA-5004), with the `?` or `&` before it, unless more follows.
  const named = search.replace(/([?&])CMCD=[^&]*(&?)/, (_, before: string, after: string) => after && before);
  return `${protocol}//${host}${normalizePath(pathname)}${named}`;
}

/** True for an `ipfs:` URL, which browsers can load only through a gateway. */
export function isIpfs(input: RequestInfo | URL): boolean {
  return /^ipfs:/.test(isInstance(input, Request) ? input.url : String(input));
}

/** True for an absolute URL of another origin than this page's or worker's. */
export function isCrossOrigin(url: string): boolean {
  const origin = globalThis.location?.origin;
  return origin !== undefined && !url.startsWith(`${origin}/`);
}

/** As `new URL`, but `base` may be empty, as it is where there is no page. */
export function resolveUrl(url: string | URL, base: string): URL {
  return new URL(url, base || undefined);
}

/** Undefined for an invalid URL. */
export function parseUrl(text: string, base: string): URL | undefined {
  return attempt(() => resolveUrl(text, base));
}

/**
 * The page's current base URL; `history.pushState` changes it. It has no user name, even if the page's
 * address has one, because `fetch` refuses such URLs.
 */
export function pageUrl(): string {
  const url = globalThis.document?.baseURI ?? globalThis.location?.href ?? "";
  return url.replace(/^([a-z]+:\/\/)[^/?#]*@/, "$1");
}

/** The host of an HTTP or HTTPS URL, with its port; undefined for any other. */
export function webHost(url: string): string | undefined {
  return /^https?:/.test(url) ? parseUrl(url, "")?.host : undefined;
}
