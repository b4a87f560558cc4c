import { globMatcher } from "../../../base/glob.ts";
import { mediaTypeOf } from "../../../base/http.ts";
import { decoded } from "../../../content/url-path.ts";
import { keyOf, parseUrl } from "../../../platform/urls.ts";
import type { Wish } from "../../next-page/wishes.ts";
import { type PageReferences, pageReferences } from "./html-references.ts";
import type { Viewport } from "./srcset.ts";
import { type References, scriptReferences, styleReferences } from "./text-references.ts";

/** The files that the loaded manifests list. */
export interface Listing {
  lists(url: string): boolean;
  /** The URLs of the files in each folder, by the folder's URL; both as `keyOf` has them. */
  folders(): ReadonlyMap<string, readonly string[]>;
}

/** How many references lie between a page and a file at most: HTML, module, library, loader, model, texture. */
const MAX_DEPTH = 6;
const MAX_FILES = 200;
/** A larger folder that a script names is a catalogue, of which a page loads little. */
const MAX_FOLDER_FILES = 16;
/** How many of a script's folders are tried as the base of its strings. */
const MAX_BASES = 8;
/** A script with more strings is data. */
const MAX_STRINGS = 1000;

type Kind = "page" | "style" | "script" | "media" | "other";

/** By the name, since a manifest need not give media types. */
export function kindOf(url: string): Kind {
  const type = mediaTypeOf(url.replace(/\?.*/s, "")) ?? "";
  if (type === "text/html") return "page";
  if (type === "text/css") return "style";
  if (/javascript|gltf\+json/.test(type)) return "script";
  return /^(audio|video)\/|mpegurl|dash/.test(type) ? "media" : "other";
}

export function isScanned(url: string): boolean {
  return ["page", "style", "script"].includes(kindOf(url));
}

export function scan(url: string, text: string, viewport: Viewport): References | PageReferences {
  const kind = kindOf(url);
  if (kind === "page") return pageReferences(text, viewport);
  return kind === "style" ? styleReferences(text) : scriptReferences(text);
}

/** The listed files that one wish leads to. They grow as the files are scanned. */
export class PageFiles {
  /** The URL that a navigation to the page has; undefined where the wish is not a page. */
  readonly page: string | undefined;
  /** Files in a folder that a script names. They are the least likely to be loaded. */
  readonly guesses = new Set<string>();
  readonly #listing: Listing;
  readonly #depths = new Map<string, number>();
  readonly #followed = new Set<string>();
  /** What the document's scripts resolve URLs against. */
  #base: string;
  #importMap: PageReferences["importMap"] = {};

  /** `from`: the URL of the page that has the wish. */
  constructor([kind, url]: Wish, from: string, listing: Listing) {
    this.#listing = listing;
    const html = kind === "named" && url.includes("*") ? undefined : htmlOf(url, listing);
    this.page = html && url;
    this.#base = this.page ?? from;
    if (html) this.#depths.set(html, 0);
    else if (kind === "hint") this.#add(url, 0);
    else if (kind === "named") for (const one of namedFiles(url, listing)) this.#depths.set(one, 0);
  }

  /** In the order in which they were found. */
  get urls(): string[] {
    return [...this.#depths.keys()];
  }

  /** Adds what the files refer to, as far as they are scanned. */
  follow(referencesOf: (url: string) => References | PageReferences | undefined): void {
    // The iterator also visits the files that are added meanwhile.
    for (const [url, depth] of this.#depths) {
      const references = depth < MAX_DEPTH && !this.#followed.has(url) && referencesOf(url);
      if (!references) continue;
      this.#followed.add(url);
      if ("importMap" in references) {
        const address = this.page ?? url;
        this.#base = parseUrl(references.base ?? "", address)?.href ?? address;
        this.#importMap = references.importMap;
      }
      const own = "importMap" in references ? this.#base : url;
      for (const one of references.urls) this.#add(parseUrl(one, own)?.href, depth + 1);
      for (const one of references.imports) this.#add(this.#resolveImport(one, own), depth + 1);
      this.#followStrings(references.strings.slice(0, MAX_STRINGS), own, depth + 1);
    }
  }

  /** A script's path may be relative to the document, the script, the site's root, or a folder that the script names. */
  #followStrings(strings: readonly string[], own: string, depth: number): void {
    const resolved = (text: string, bases: readonly string[]) =>
      bases.flatMap((base) => parseUrl(text, base)?.href ?? []);
    const bases = [...new Set([this.#base, own, ...resolved("/", [own])])];
    const names = strings.filter((text) => !text.endsWith("/"));
    for (const name of names) for (const url of resolved(name, bases)) this.#add(url, depth);
    const folders = strings.filter((text) => text.endsWith("/")).flatMap((text) => resolved(text, bases));
    const listed = [...new Set(folders.map(keyOf))].filter((url) => this.#listing.folders().has(url));
    for (const folder of listed.slice(0, MAX_BASES)) {
      const named = names.filter(
        (name) => !name.startsWith("/") && this.#add(parseUrl(name, folder)?.href, depth),
      );
      const all = this.#listing.folders().get(folder) ?? [];
      if (named.length > 0 || all.length > MAX_FOLDER_FILES) continue;
      for (const url of all) if (isAsset(url)) this.guesses.add(url);
    }
  }

  /** As the import map's `imports` do: the whole specifier, or its longest prefix that ends with a slash. */
  #resolveImport(specifier: string, own: string): string | undefined {
    const [key] = Object.keys(this.#importMap)
      .filter((one) => one === specifier || (one.endsWith("/") && specifier.startsWith(one)))
      .sort((a, b) => b.length - a.length);
    if (key === undefined) return parseUrl(specifier, own)?.href;
    return parseUrl(this.#importMap[key] + specifier.slice(key.length), this.#base)?.href;
  }

  /** True for a listed file that a page may load as a whole. */
  #add(href: string | undefined, depth: number): boolean {
    if (!href || !this.#listing.lists(href)) return false;
    const url = keyOf(href);
    if (!isAsset(url)) return false;
    if (!this.#depths.has(url) && this.#depths.size < MAX_FILES) this.#depths.set(url, depth);
    return true;
  }
}

function isAsset(url: string): boolean {
  return !["page", "media"].includes(kindOf(url)) && !/\.(zip|gz|tgz|dmg|exe|iso|pdf|map|md)$/i.test(url);
}

/** The listed HTML that static hosts serve at a URL. Its query is for the page's scripts. */
function htmlOf(url: string, listing: Listing): string | undefined {
  const path = keyOf(url).replace(/\?.*/s, "");
  const names = path.endsWith("/") ? ["index.html", "index.htm"] : ["", ".html", "/index.html"];
  return names.map((name) => path + name).find((one) => kindOf(one) === "page" && listing.lists(one));
}

/** A file, all files in a folder, or those that match a glob. */
function namedFiles(url: string, listing: Listing): string[] {
  if (listing.lists(url)) return [keyOf(url)];
  if (!/\*|\/$/.test(url)) return [];
  const matches = globMatcher([decoded(url).replace(/\/$/, "/**")]);
  const all = [...listing.folders().values()].flat();
  return all.filter((one) => matches(decoded(one))).slice(0, MAX_FILES);
}
