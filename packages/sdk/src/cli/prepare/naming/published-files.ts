import type { ListedFile } from "../../../platform/node/listed-file.ts";
import { Crawl } from "./crawl.ts";
import { isGuessable } from "./guessable.ts";
import { pathOf, SiteNames } from "./site-names.ts";

/*
 * Every visitor can read the manifest, so it must reveal no URL that the site does not publish itself. Names count in the
 * files that a visitor can find: by links from the home page, or at a guessable URL.
 */

/** Every site may have these, so they reveal nothing. */
const WELL_KNOWN = /^((index(\.csr)?|200|404)\.html?|sitemap([_-](index|\d{1,3}))?\.xml|favicon\.ico)$/i;
const PAGE = /\.html?$/i;
const ENTRY = /\.(html?|[cm]?js|css|json|webmanifest)$/i;

export interface SiteFiles {
  /** Also the excluded ones that may name others. */
  readonly files: readonly ListedFile[];
  readonly isIncluded: (file: ListedFile) => boolean;
  /** Such a file is read only if another one names it. */
  readonly isExcluded: (file: ListedFile) => boolean;
  readonly isDenied: (file: ListedFile) => boolean;
}

/** The files that the site names, or that its owner has included. */
export async function findPublished({
  files,
  isIncluded,
  isExcluded,
  isDenied,
}: SiteFiles): Promise<Set<ListedFile>> {
  const site = new SiteNames(files);
  const pathsOf = (test: (file: ListedFile) => boolean) => new Set(files.filter(test).map(pathOf));
  // A rule against requests for `*.gz` says nothing about the original.
  const [open, included] = [pathsOf((file) => !isDenied(file)), pathsOf(isIncluded)];
  const roots = new Set(site.paths.filter((path) => WELL_KNOWN.test(path) || included.has(path)));
  const crawl = new Crawl(site, (path) => open.has(path));
  await crawl.from([...roots]);

  const isFound = (path: string) => roots.has(path) || crawl.named.has(path);
  const excluded = pathsOf(isExcluded);
  const entries: string[] = [];
  const secretPages: string[] = [];
  for (const path of site.paths) {
    if (!ENTRY.test(path) || (isFound(path) && open.has(path)) || /(^|\/)node_modules\//.test(path)) continue;
    const isOrdinary = open.has(path) && !excluded.has(path) && path.split("/").every(isGuessable);
    if (isOrdinary && !(PAGE.test(path) && (await site.namedBy(path)).isNoindex)) entries.push(path);
    else if (PAGE.test(path)) secretPages.push(path);
  }
  // The script of a secret page is no entry, however ordinary its name.
  const secret = new Crawl(site, (path) => !isFound(path) || !open.has(path));
  if (entries.length > 0) await secret.from(secretPages);
  await crawl.from(entries.filter((path) => !secret.named.has(path)));
  return new Set(files.filter((file) => isFound(pathOf(file))));
}
