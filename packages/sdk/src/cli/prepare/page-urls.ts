import { posix } from "node:path";
import { normalizePath } from "../../content/url-path.ts";
import { parseUrl } from "../../platform/urls.ts";
import { attributeOf, type HtmlPage } from "./html-page.ts";

/** Stand for the site's unknown origin, and for the unknown path of a site that has relative URLs only. */
const ORIGIN = "https://site.invalid";
const ANYWHERE = "/%00/";

/** Translates between the URLs in a page and the paths of a manifest. */
export class PageUrls {
  /** The URL path of the site's folder. */
  readonly #root: string;
  /** What the page's URLs are relative to. */
  readonly #base: URL;

  /** @param root the URL of the site's folder or its path, with a slash at the end; undefined if it is unknown */
  constructor(page: HtmlPage, path: string, root: string | undefined) {
    const { origin } = new URL(root ?? "/", ORIGIN);
    const baseUnder = (folder: string) =>
      parseUrl(page.baseHref, origin + folder + path) ?? new URL(origin + folder + path);
    this.#root =
      root?.replace(origin, "") ?? (baseUnder(ANYWHERE).pathname.startsWith(ANYWHERE) ? ANYWHERE : "/");
    this.#base = baseUnder(this.#root);
  }

  /** Undefined for another host, and for a URL with a query, which Rivulet leaves to the origin. */
  pathOf(written: string): string | undefined {
    const url = this.#resolve(written);
    return url?.search === "" ? this.#below(url) : undefined;
  }

  /** The file that a static server sends for a URL, whatever its query. */
  fileOf(written: string): string | undefined {
    return this.pathOf(written.replace(/\?.*/s, ""));
  }

  urlOf(path: string): string {
    if (this.#root !== ANYWHERE) return this.#root + path;
    const folder = this.#base.pathname.replace(/[^/]*$/, "");
    return `${posix.relative(folder, ANYWHERE) || "."}/${path}`;
  }

  /** The URL's path, if the page fixes it, whichever folder the site is served from. */
  absolutePathOf(written: string): string | undefined {
    const isFixed = this.#root !== ANYWHERE || written.trim().startsWith("/");
    const url = isFixed ? this.#resolve(written) : undefined;
    return url && normalizePath(url.pathname);
  }

  #resolve(written: string): URL | undefined {
    const url = parseUrl(written, this.#base.href);
    return url?.origin === this.#base.origin ? url : undefined;
  }

  #below({ pathname }: URL): string | undefined {
    const path = normalizePath(pathname);
    return path.startsWith(this.#root) ? path.slice(this.#root.length) : undefined;
  }
}

/**
 * The URL path that the site is built for: `/docs/` if its pages load its `assets/app.js` as `/docs/assets/app.js`.
 * Undefined if they use relative URLs only, which work under any path.
 */
export function detectRoot(
  pages: ReadonlyMap<string, HtmlPage>,
  isFile: (path: string) => boolean,
): string | undefined {
  const votes = new Map<string, number>();
  for (const [pagePath, page] of pages) {
    const urls = new PageUrls(page, pagePath, undefined);
    for (const element of page.all("script", "link", "img", "source", "video", "audio", "a")) {
      const written = attributeOf(element, "src") ?? attributeOf(element, "href");
      // The tag of an earlier run says what that run assumed.
      if (!written || attributeOf(element, "data-manifest") !== undefined) continue;
      const path = urls.absolutePathOf(written) ?? "";
      // Any folder may have an index.html, so a link to one says nothing.
      if (/\/index\.html?$/.test(path)) continue;
      const slash = [...path.matchAll(/\//g)].find(({ index }) => isFile(path.slice(index + 1)));
      const root = slash && path.slice(0, slash.index + 1);
      if (root) votes.set(root, (votes.get(root) ?? 0) + 1);
    }
  }
  return [...votes].sort(([a, forA], [b, forB]) => forB - forA || a.length - b.length)[0]?.[0];
}
