import { isAsset } from "../../content/file-kind.ts";
import type { Route, RouteFile } from "../../content/routes.ts";
import { normalizePath } from "../../content/url-path.ts";
import { withoutQuery } from "../../content/url-query.ts";
import { parseUrl } from "../../platform/urls.ts";
import type { References } from "./text-references.ts";

/** Stands for the folder's URL, which need not be known. */
const ROOT = "https://site.invalid/%00/";
/** How many references lie between a page and a file at most: HTML, module, library, loader, model, texture. */
const MAX_DEPTH = 6;
const MAX_FILES = 200;
/** A larger folder that a script names is a catalogue, of which a page loads little. */
const MAX_FOLDER_FILES = 16;
/** A script with more lazy chunks is a router, and a prerendered page names its own. */
const MAX_LAZY_FILES = 32;
/** How many of a script's folders are tried as the base of its strings. */
const MAX_BASES = 8;

/** What a page's scripts resolve against. */
type Scope = Pick<NonNullable<References["page"]>, "base" | "importMap">;

/** Follows the references between the files of a site. */
export class SiteGraph {
  readonly #references: ReadonlyMap<string, References>;
  readonly #assets: ReadonlySet<string>;
  readonly #folders = new Map<string, string[]>();
  readonly #host: string | undefined;
  /** They hold for every page from which none of the `relative` strings leads to a file. */
  readonly #edges = new Map<string, Route & { readonly relative: readonly [string, Paths][] }>();

  /** @param base the folder's URL; without it, a full URL of any host may name a file */
  constructor(paths: readonly string[], references: ReadonlyMap<string, References>, base?: string) {
    this.#references = references;
    this.#assets = new Set(paths.filter(isAsset));
    this.#host = base && new URL(base).host;
    for (const path of this.#assets) {
      const folder = path.slice(0, path.lastIndexOf("/") + 1);
      if (this.#folders.has(folder)) this.#folders.get(folder)?.push(path);
      else if (folder) this.#folders.set(folder, [path]);
    }
  }

  /** What a file loads, breadth first. Only a page has guesses. */
  routeOf(start: string, isShell = false): Route {
    const page = this.#references.get(start)?.page;
    const scope = { importMap: {}, ...page, base: (page && parseUrl(page.base, ROOT + start)?.href) ?? ROOT };
    const seen = new Set<string>();
    let count = 0;
    const walk = (queue: [RouteFile, depth: number][], later: typeof queue) => {
      const found: RouteFile[] = [];
      // The iterator also visits the files that are added meanwhile.
      for (const [file, depth] of queue) {
        if (count > MAX_FILES) break;
        // Hydration data repeats all candidates of an image.
        const paths =
          typeof file === "string" ? [file] : file.flatMap(({ srcset }) => srcset.map(([path]) => path));
        if (paths.every((path) => !path || seen.has(path))) continue;
        for (const path of paths) seen.add(path);
        count++;
        found.push(file);
        if (typeof file !== "string" || depth >= MAX_DEPTH) continue;
        const { files, guesses } = this.#edgesOf(withoutQuery(file), scope);
        for (const one of files) queue.push([one, depth + 1]);
        if (isShell || file === start || guesses.length <= MAX_LAZY_FILES)
          for (const one of guesses) later.push([one, depth + 1]);
      }
      return found;
    };
    const lazy: [RouteFile, number][] = [];
    return { files: walk([[start, 0]], lazy).slice(1), guesses: page ? walk(lazy, lazy) : [] };
  }

  #edgesOf(path: string, scope: Scope): Route {
    const references = this.#references.get(path);
    if (!references) return { files: [], guesses: [] };
    const isShared = (relative: readonly [string, Paths][]) =>
      !references.page &&
      Object.keys(scope.importMap).length === 0 &&
      (scope.base === ROOT || !relative.some(([text, among]) => this.#find(text, scope.base, among)));
    const known = this.#edges.get(path);
    if (known && isShared(known.relative)) return known;
    const relative: [string, Paths][] = [];
    const { page, urls, imports, lazyImports, strings } = references;
    const own = page ? scope.base : ROOT + path;
    const asset = (url: string, base = own) => this.#find(url, base, this.#assets);
    // As the import map's `imports` do: the whole specifier, or its longest prefix that ends with a slash.
    const module = (specifier: string) => {
      const [key] = Object.keys(scope.importMap)
        .filter((one) => one === specifier || (one.endsWith("/") && specifier.startsWith(one)))
        .sort((a, b) => b.length - a.length);
      return key ? asset(scope.importMap[key] + specifier.slice(key.length), scope.base) : asset(specifier);
    };
    // A bundler's entry names the chunks of all routes.
    const isChunk = (name: string) => !page && /\.(m?js|css)$/.test(name);
    // A script's path may be relative to the script, the document, the site's root, or a folder that the script names.
    const anywhere = (text: string, among: Paths) => {
      const found = this.#find(text, own, among) || (isChunk(text) && this.#find(text, ROOT, among));
      if (!found && !/^(\/|https?:)/.test(text)) relative.push([text, among]);
      return found || this.#find(text, scope.base, among) || this.#find(text, ROOT, among);
    };
    const names = strings.filter((text) => !text.endsWith("/"));
    const named = names.map((name) => anywhere(name, this.#assets));
    const guesses = lazyImports.map(module);
    const folders = strings.flatMap((text) => (text.endsWith("/") && anywhere(text, this.#folders)) || []);
    for (const folder of [...new Set(folders)].slice(0, MAX_BASES)) {
      const inside = names.flatMap((name) => (!name.startsWith("/") && asset(name, ROOT + folder)) || []);
      const all = this.#folders.get(folder) ?? [];
      named.push(...inside);
      if (inside.length === 0 && all.length <= MAX_FOLDER_FILES) guesses.push(...all);
    }
    const edges = {
      files: [
        ...urls.map((file) => mapPaths(file, asset)),
        ...imports.map(module),
        ...named.filter((name) => !isChunk(name)),
      ],
      guesses: [...guesses, ...named.filter(isChunk)],
    };
    if (isShared(relative)) this.#edges.set(path, { ...edges, relative });
    return edges;
  }

  /** The path that a URL names, with its query; empty for none. An absolute URL names its longest known suffix. */
  #find(written: string, base: string, among: Paths): string {
    const url = parseUrl(written, base);
    // A `data:` URL has no host, and may have thousands of slashes.
    if (!url?.host || (this.#host && ![this.#host, "site.invalid"].includes(url.host))) return "";
    const path = normalizePath(url.pathname);
    const suffixes = Array.from(path.matchAll(/\//g), ({ index }) => path.slice(index + 1));
    const found = (url.href.startsWith(ROOT) ? suffixes.slice(1, 2) : suffixes).find((one) => among.has(one));
    return found ? found + url.search : "";
  }
}

type Paths = Pick<ReadonlySet<string>, "has">;

function mapPaths(file: RouteFile, map: (url: string) => string): RouteFile {
  if (typeof file === "string") return map(file);
  return file.map((source) => ({
    ...source,
    srcset: source.srcset.map(([url, size]) => [map(url), size] as const),
  }));
}
