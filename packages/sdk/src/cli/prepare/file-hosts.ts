import { basename } from "node:path/posix";
import { normalizePath } from "../../content/url-path.ts";
import { splitAtListed } from "../routes/absolute-urls.ts";
import { elementRequests } from "../routes/element-requests.ts";
import type { HtmlPage } from "./html-page.ts";
import type { PageLoads } from "./large-files.ts";
import type { PageUrls } from "./page-urls.ts";

/** A listed file that a page names on a host, or in a folder of one, that is neither the site's nor a mirror. */
export interface ForeignFile {
  readonly path: string;
  readonly url: string;
  /** The mirror that would cover it; undefined if only the file's name is the same. */
  readonly folder: string | undefined;
}

/** Where a page's elements load listed files from. */
export interface FileHosts {
  /** Paths that are loaded from the site's host or a mirror. */
  readonly known: readonly string[];
  /** Those of them that stay with the CDN, because their element lacks `crossorigin`. */
  readonly unshared: readonly string[];
  readonly foreign: readonly ForeignFile[];
}

export function hostsOf(page: HtmlPage, urls: PageUrls, isListed: (path: string) => boolean): FileHosts {
  const [known, unshared, foreign]: [string[], string[], ForeignFile[]] = [[], [], []];
  for (const { url: written, isShareable } of elementRequests(page)) {
    const [path, url] = [urls.fileOf(written), urls.onOtherHost(written)];
    if (path !== undefined && isListed(path)) {
      known.push(path);
      if (url && !isShareable) unshared.push(path);
    } else if (url) {
      const found = splitAtListed(url, isListed);
      if (found) foreign.push({ ...found, url: url.href });
    }
  }
  return { known, unshared, foreign };
}

/** Those of a page's large files that it names by a URL which Rivulet would not recognize. */
export function foreignLargeFiles(
  loads: PageLoads,
  urls: PageUrls,
  isListed: (path: string) => boolean,
): ForeignFile[] {
  return loads.absoluteUrls.flatMap((written) => {
    const url = urls.onOtherHost(written);
    if (!url || isListed(urls.fileOf(written) ?? "")) return [];
    const found = splitAtListed(url, isListed);
    const name = basename(normalizePath(url.pathname));
    return loads.files
      .filter(({ path }) => (found ? path === found.path : basename(path) === name))
      .map(({ path }) => ({ path, url: url.origin + url.pathname, folder: found?.folder }));
  });
}

/** A file that the site also loads from its own host or a mirror only shares its name with a third party's. */
export function foreignAmong(hosts: readonly FileHosts[]): ReadonlySet<ForeignFile> {
  const known = new Set(hosts.flatMap((one) => one.known));
  return new Set(hosts.flatMap(({ foreign }) => foreign.filter(({ path }) => !known.has(path))));
}
