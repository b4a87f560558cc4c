import { globMatcher } from "../../base/glob.ts";
import type { PrefetchHint } from "../../client/prefetch-hints.ts";
import { isAsset, kindOf, mayLoadOthers } from "../../content/file-kind.ts";
import { decoded } from "../../content/url-path.ts";
import { withoutQuery } from "../../content/url-query.ts";
import { keyOf } from "../../platform/urls.ts";

/** The files that the loaded manifests list. */
export interface Listing {
  lists(url: string): boolean;
  /** As `keyOf` has them. */
  urls(): readonly string[];
}

/** What one hint leads to. It grows when the route table has loaded. */
export interface PageFiles {
  /** The URL that a navigation to the page has; undefined where the hint is not a page. */
  readonly page: string | undefined;
  /** What to look up in the route table. */
  readonly routes: readonly string[];
  readonly urls: string[];
  readonly guesses: string[];
}

const MAX_FILES = 200;

export function filesOf([kind, url]: PrefetchHint, listing: Listing): PageFiles {
  const isNamed = kind === "named";
  const html = htmlOf(url, listing);
  if (html) return { page: url, routes: [html], urls: isNamed ? [html] : [], guesses: [] };
  const urls = isNamed ? namedFiles(url, listing) : kind === "hint" && isAsset(url) ? [keyOf(url)] : [];
  // Its HTML is in a part that is not loaded, or a client-side router renders it.
  const isPage =
    urls.length === 0 && !url.includes("*") && !listing.lists(url) && (kindOf(url) ?? "page") === "page";
  return {
    page: isPage ? url : undefined,
    routes: isPage ? [url] : urls.filter(mayLoadOthers),
    urls,
    guesses: [],
  };
}

/** The listed HTML that static hosts serve at a URL. Its query is for the page's scripts. */
function htmlOf(url: string, listing: Listing): string | undefined {
  const path = withoutQuery(keyOf(url));
  const names = path.endsWith("/") ? ["index.html", "index.htm"] : ["", ".html", "/index.html"];
  return names.map((name) => path + name).find((one) => kindOf(one) === "page" && listing.lists(one));
}

/** A file, all files in a folder, or those that match a glob. */
function namedFiles(url: string, listing: Listing): string[] {
  if (listing.lists(url)) return [keyOf(url)];
  if (!/\*|\/$/.test(url)) return [];
  const matches = globMatcher([decoded(url).replace(/\/$/, "/**")]);
  const all = listing.urls();
  return all.filter((one) => matches(decoded(one))).slice(0, MAX_FILES);
}
