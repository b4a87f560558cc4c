import { posix } from "node:path";
import { normalizePath } from "../../content/url-path.ts";
import { withoutQuery } from "../../content/url-query.ts";
import { parseUrl } from "../../platform/urls.ts";
import { attributeOf, type HtmlPage } from "./html-page.ts";

/** Stand for the site's unknown origin, and for the unknown path of a site that has relative URLs only. */
const ORIGIN = "https://site.invalid";
const ANYWHERE = "/%00/";

/** Where a site's folder is served. */
export interface SiteLocation {
  /** Its URL or its path, with a slash at the end; undefined if it is unknown. */
  readonly root: string | undefined;
  /** As in `data-mirrors`, each with a slash at the end. */
  readonly mirrors: readonly string[];
}

/** Translates between the URLs in a page and the paths of a manifest. */
export class PageUrls {
  /** The mirrors on other hosts than the page's. */
  readonly cdns: readonly URL[];
  /** A `<base>` on a CDN moves every URL without a host there, and the site's own host is unknown. */
  readonly lacksOwnHost: boolean;
  /** The URL path of the site's folder. */
  readonly #root: string;
  /** What the page's URLs are relative to. */
  readonly #base: URL;
  readonly #origin: string;
  /** Longest first, because one may contain another. */
  readonly #mirrors: readonly URL[];

  constructor(page: HtmlPage, path: string, { root, mirrors }: SiteLocation) {
    const { origin } = new URL(root ?? "/", ORIGIN);
    const baseUnder = (folder: string) =>
      parseUrl(page.baseHref, origin + folder + path) ?? new URL(origin + folder + path);
    this.#root =
      root?.replace(origin, "") ?? (baseUnder(ANYWHERE).pathname.startsWith(ANYWHERE) ? ANYWHERE : "/");
    this.#base = baseUnder(this.#root);
    this.#mirrors = mirrors
      .flatMap((mirror) => parseUrl(mirror, this.#base.href) ?? [])
      .sort((a, b) => b.pathname.length - a.pathname.length);
    this.#origin = this.#mirrorOf(this.#base) ? origin : this.#base.origin;
    this.cdns = this.#mirrors.filter((mirror) => mirror.origin !== this.#origin);
    this.lacksOwnHost = this.#origin === ORIGIN && this.#base.origin !== ORIGIN;
  }

  /** On the site's host or a mirror. Undefined for a URL with a query, which Rivulet leaves to the origin. */
  pathOf(written: string): string | undefined {
    const url = this.#resolve(written);
    if (url?.search !== "") return undefined;
    const [path, mirror] = [normalizePath(url.pathname), this.#mirrorOf(url)];
    const folder = mirror && normalizePath(mirror.pathname);
    const isOwn = url.origin === this.#origin && path.startsWith(this.#root);
    if (isOwn && !folder?.startsWith(this.#root)) return path.slice(this.#root.length);
    return folder && path.slice(folder.length);
  }

  /** The file that a static server sends for a URL, whatever its query. */
  fileOf(written: string): string | undefined {
    return this.pathOf(withoutQuery(written));
  }

  /** The URL, unless it is on the site's own host. */
  onOtherHost(written: string): URL | undefined {
    const url = this.#resolve(written);
    return url?.origin === this.#origin ? undefined : url;
  }

  /** On the site's own host, if the page can name that. */
  urlOf(path: string): string {
    if (this.lacksOwnHost) return `${this.#mirrorOf(this.#base)}${path}`;
    if (this.#origin !== this.#base.origin) return this.#origin + this.#root + path;
    if (this.#root !== ANYWHERE) return this.#root + path;
    const folder = this.#base.pathname.replace(/[^/]*$/, "");
    return `${posix.relative(folder, ANYWHERE) || "."}/${path}`;
  }

  /** The URL's path on the site's host, if the page fixes it, whichever folder the site is served from. */
  absolutePathOf(written: string): string | undefined {
    const isFixed = this.#root !== ANYWHERE || written.trim().startsWith("/");
    const url = isFixed ? this.#resolve(written) : undefined;
    return url?.origin === this.#origin && !this.#mirrorOf(url) ? normalizePath(url.pathname) : undefined;
  }

  #resolve(written: string): URL | undefined {
    return parseUrl(written, this.#base.href);
  }

  /** The page's scheme is unknown, and either URL may be relative to it. */
  #mirrorOf({ host, pathname }: URL): URL | undefined {
    const path = normalizePath(pathname);
    return this.#mirrors.find((one) => one.host === host && path.startsWith(normalizePath(one.pathname)));
  }
}

/**
 * The URL path that the site is built for: `/docs/` if its pages load its `assets/app.js` as `/docs/assets/app.js`.
 * Undefined if they use relative URLs only, which work under any path.
 */
export function detectRoot(
  pages: ReadonlyMap<string, HtmlPage>,
  isFile: (path: string) => boolean,
  mirrors: readonly string[] = [],
): string | undefined {
  const votes = new Map<string, number>();
  for (const [pagePath, page] of pages) {
    const urls = new PageUrls(page, pagePath, { root: undefined, mirrors });
    for (const element of page.all("script", "link", "img", "source", "video", "audio", "a")) {
      const written = ["src", "href", "data-rivulet"].map((name) => attributeOf(element, name)).find(Boolean);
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
