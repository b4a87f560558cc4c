import { equalBytes, toHex } from "../../base/bytes.ts";
import { RivuletError } from "../../base/errors.ts";
import { type ContentId, parseContentId } from "../../base/ids.ts";
import { Geometry } from "../../content/geometry.ts";
import type { LiveStream } from "../../content/live-stream.ts";
import type { Manifest, Resource } from "../../content/manifest.ts";
import { type ManifestPart, PARTS_FOLDER, partFor } from "../../content/manifest-parts.ts";
import { merkleRoot } from "../../content/merkle.ts";
import { unsigned } from "../../content/signed-urls.ts";
import { withoutQuery } from "../../content/url-query.ts";
import type { Hasher } from "../../engine/ports.ts";
import { isIpfs, keyOf } from "../../platform/urls.ts";
import type { CheckedOptions } from "../options.ts";
import { loadManifest, type ManifestFile } from "./manifest-loader.ts";
import type { Serves } from "./served-resources.ts";
import { UrlMap, type UrlRules } from "./url-map.ts";

/** The options that say which other URLs name a listed resource. */
export type UrlOptions = Partial<
  Pick<CheckedOptions, "mirrors" | "ignoreQuery" | "ignorePath" | "mediaQuery">
> & {
  /** The base of the page's first manifest, if this is another one. */
  readonly siteBase?: string | undefined;
};

/** A manifest's URL before redirects, and the SHA-256 of its bytes. Part of the stored `ListedFiles`. */
export interface ManifestVersion {
  readonly url: string;
  readonly content: string;
}

interface ManifestIndexParts {
  readonly version?: ManifestVersion | undefined;
  readonly content: ContentId;
  readonly publishedId?: ContentId;
  readonly geometry: Geometry;
  readonly base: string;
  readonly url?: string;
  readonly hasher: Hasher;
  /** By default everything that is listed is served. */
  readonly serves?: Serves | undefined;
  readonly urls?: UrlOptions | undefined;
  /** Default: those of `urls`. */
  readonly rules?: UrlRules;
  readonly publishedAt?: number | undefined;
  readonly live?: LiveStream | undefined;
  readonly isVolatile?: boolean | undefined;
  readonly parts?: readonly ManifestPart[] | undefined;
  readonly routes?: unknown;
}

/** A manifest in use: which URL names which resource, and by what id peers know the content. */
export class ManifestIndex {
  readonly content: ContentId;
  /** The id of the manifest as it is published. See `withOtherId`. */
  readonly publishedId: ContentId;
  readonly geometry: Geometry;
  /** Where the manifest was found, after redirects. */
  readonly url: string;
  /** Empty unless this is the index of a split manifest. */
  readonly parts: readonly ManifestPart[];
  /** See `Manifest.routes`. */
  readonly routes: unknown;
  /** When the manifest was published, ms since 1970, where its origin says so. */
  readonly publishedAt: number | undefined;
  /** For a part of a split manifest, that of the index. */
  readonly version: ManifestVersion | undefined;
  /** The URL that the manifest's paths are relative to. */
  readonly base: string;
  /** Undefined where only its listed URL names a resource. */
  readonly rules: UrlRules | undefined;
  /** Origins whose responses this page cannot read, as without CORS headers. The browser fetches their files. */
  readonly unreadableOrigins = new Set<string>();
  /** Of the manifest that was loaded last. */
  live: LiveStream | undefined;
  /** It is live, or volatile; see `Manifest.isVolatile`. */
  readonly mayChange: boolean;
  readonly #given: ManifestIndexParts;
  readonly #serves: Serves;
  readonly #byUrl: UrlMap<number>;
  readonly #validHashes = new Map<number, Promise<boolean>>();
  #folder: string | undefined;
  #siteFolder: string | undefined;

  constructor(parts: ManifestIndexParts) {
    this.#given = parts;
    this.publishedId = parts.publishedId ?? parts.content;
    this.url = parts.url ?? parts.base;
    this.parts = parts.parts ?? [];
    this.routes = parts.routes;
    this.live = parts.live;
    this.mayChange = parts.geometry.live || parts.isVolatile === true;
    this.content = parts.content;
    this.geometry = parts.geometry;
    this.publishedAt = parts.publishedAt;
    this.version = parts.version;
    this.base = parts.base;
    this.#serves = parts.serves ?? (() => true);
    this.rules = parts.rules ?? rulesOf(parts.urls?.siteBase ?? parts.base, parts.urls);
    this.#byUrl = new UrlMap(this.rules);
    this.#addUrls(parts.geometry.indices.first);
  }

  /** The same manifest as a content of its own, for a page that has its bytes open with another base. */
  async withOtherId(): Promise<ManifestIndex> {
    const hash = await this.#given.hasher(new TextEncoder().encode(`${this.content} ${this.base}`));
    const { publishedId } = this;
    return new ManifestIndex({ ...this.#given, content: parseContentId(toHex(hash)), publishedId });
  }

  /** The same manifest, whose files are also found below these other spellings of its base. */
  withSpellings(mirrors: readonly string[]): ManifestIndex {
    const rules = { folder: this.folder, mirrors, ignoreQuery: [], ignorePath: [] };
    return new ManifestIndex({ ...this.#given, rules });
  }

  /** The URL of the folder that the manifest's paths are relative to. */
  get folder(): string {
    this.#folder ??= folderOf(this.base);
    return this.#folder;
  }

  /** The part of a split manifest that can list a URL; undefined for a URL that the owner leaves to the browser. */
  partFor(url: string): ManifestPart | undefined {
    if (this.parts.length === 0 || this.#isOwnFile(withoutQuery(url))) return undefined;
    const [key, folder] = [withoutQuery(this.canonical(url)), this.canonical(this.folder)];
    return key.startsWith(folder) && this.#serves(key)
      ? partFor(this.parts, key.slice(folder.length))
      : undefined;
  }

  /** The page's `fetch` is watched, so the request for a part would otherwise load a part. */
  #isOwnFile(url: string): boolean {
    return url === withoutQuery(this.url) || url.startsWith(`${folderOf(this.url)}${PARTS_FOLDER}/`);
  }

  /** A resource's name in stats and events: its path, or its URL if that is not below the page's first manifest. */
  nameOf(index: number): string {
    // Called for each piece, and for each resource in the stats. Parsing URLs would be most of their cost.
    this.#siteFolder ??= folderOf(this.#given.urls?.siteBase ?? this.base);
    const siteFolder = this.#siteFolder;
    if (siteFolder === this.folder) return this.resource(index).path;
    const url = this.listedUrl(index);
    return url.startsWith(siteFolder) ? url.slice(siteFolder.length) : url;
  }

  /** The resource that a URL names; undefined for one that is not listed, or that the owner leaves to the browser. */
  find(url: string): number | undefined {
    return this.#ifServed(url, this.#listed(url));
  }

  /** As `find` for a player's segment, whose query may have a viewer's signature. */
  findMedia(url: string): number | undefined {
    return this.#ifServed(url, this.#listedMedia(url));
  }

  /** True for a URL that names a resource, also one that is left to the browser. */
  isListed(url: string): boolean {
    return this.#listed(url) !== undefined;
  }

  /** The same string for all URLs that the owner's options declare to be one file. */
  canonical(url: string): string {
    return this.#byUrl.canonical(url);
  }

  /**
   * True for a segment that no later manifest brings through Rivulet: the owner leaves it to the browser, listed or not,
   * or it is listed without the query that it has.
   */
  isLeftToBrowser(url: string): boolean {
    const index = this.#listedMedia(url);
    return (index === undefined && this.isListed(withoutQuery(url))) || !this.#isServed(url, index);
  }

  resource(index: number): Resource {
    return this.geometry.resource(index);
  }

  /** Where the manifest says that a resource is. */
  listedUrl(index: number): string {
    const { path } = this.resource(index);
    // The CID of a single file is all of its URL.
    return this.base === `ipfs://${path}` ? this.base : new URL(path, this.base).href;
  }

  /** True when the resource's piece hashes match its Merkle root; computed once. */
  hasValidHashes(index: number): Promise<boolean> {
    let isValid = this.#validHashes.get(index);
    if (!isValid) {
      const { hashes, root } = this.resource(index);
      isValid = merkleRoot(hashes, this.#given.hasher).then((computed) => equalBytes(computed, root));
      this.#validHashes.set(index, isValid);
    }
    return isValid;
  }

  /** Adds what a later manifest of a live stream lists. The caller sends `content-grew` to the engine. */
  grow(manifest: Manifest): void {
    const { end } = this.geometry.indices;
    this.geometry.grow(manifest);
    this.live = manifest.live;
    this.#prune();
    for (const [url, index] of this.#byUrl) if (!this.geometry.hasResource(index)) this.#byUrl.delete(url);
    this.#addUrls(end);
  }

  /** Appends a resource to a growing content. No URL finds it. The caller sends `content-grew` to the engine. */
  add(resource: Resource): number {
    this.#prune();
    return this.geometry.add(resource);
  }

  /** The resources that come through Rivulet, each with its URL as `keyOf` has it. */
  served(): [key: string, index: number][] {
    return [...this.#byUrl].filter(
      ([key, index]) => this.geometry.hasResource(index) && this.#isServed(key, index),
    );
  }

  /** How many URLs are listed. */
  get size(): number {
    return this.#byUrl.size;
  }

  #prune(): void {
    for (const index of this.#validHashes.keys())
      if (!this.geometry.hasResource(index)) this.#validHashes.delete(index);
  }

  #addUrls(first: number): void {
    for (let index = first; index < this.geometry.indices.end; index++)
      this.#byUrl.set(keyOf(this.listedUrl(index)), index);
  }

  #listed(url: string): number | undefined {
    const index = this.#byUrl.get(url);
    return index !== undefined && this.geometry.hasResource(index) ? index : undefined;
  }

  #listedMedia(url: string): number | undefined {
    const index = this.#listed(url);
    if (index !== undefined || this.#given.urls?.mediaQuery === "match" || isIpfs(url)) return index;
    return this.#listed(this.#given.urls?.mediaQuery === "ignore" ? withoutQuery(url) : unsigned(url));
  }

  #ifServed(url: string, index: number | undefined): number | undefined {
    return index !== undefined && this.#isServed(url, index) ? index : undefined;
  }

  #isServed(url: string, index: number | undefined): boolean {
    if (this.unreadableOrigins.size > 0 && this.unreadableOrigins.has(new URL(url).origin)) return false;
    // `include` and `exclude` are about listed paths, whichever mirror the request names.
    if (index === undefined) return this.#serves(this.canonical(url));
    return this.#serves(this.rules ? this.listedUrl(index) : url, this.resource(index).sizeBytes);
  }
}

function folderOf(base: string): string {
  // The CID of a single file has no folder.
  return isIpfs(base) ? base : new URL(".", base).href;
}

function rulesOf(base: string, options: UrlOptions = {}): UrlRules | undefined {
  const { mirrors = [], ignoreQuery = [], ignorePath = [] } = options;
  // What a CID names comes from gateways only.
  if (isIpfs(base) || mirrors.length + ignoreQuery.length + ignorePath.length === 0) return undefined;
  return { folder: folderOf(base), mirrors, ignoreQuery, ignorePath };
}

/**
 * Fetches a manifest and indexes it. `urls.index`: the split manifest of which it is a part.
 * @throws RivuletError `manifest-unreachable`, `manifest-too-large`, `manifest-malformed` or `manifest-untrusted`.
 */
export async function loadManifestIndex(
  file: ManifestFile,
  serves?: Serves,
  urls?: UrlOptions & { readonly index?: ManifestIndex | undefined },
): Promise<ManifestIndex> {
  const { manifest, content, publishedAt, url } = await loadManifest(file);
  const index = urls?.index;
  const base = index?.base ?? baseOf(manifest, url);
  const geometry = new Geometry(manifest);
  return new ManifestIndex({
    content,
    // An unchanged part is older than the deployment that lists it.
    publishedAt: index ? index.publishedAt : publishedAt,
    version: index ? index.version : { url: file.url, content },
    url,
    parts: index ? undefined : manifest.parts,
    routes: manifest.routes,
    geometry,
    base,
    hasher: file.hasher,
    live: manifest.live,
    isVolatile: manifest.isVolatile,
    serves,
    urls,
  });
}

export function baseOf(manifest: Manifest, manifestUrl: string): string {
  const base = manifest.base ?? ".";
  try {
    const { href, protocol } = new URL(base, manifestUrl);
    if (/^(https?|ipfs):/.test(href)) return href;
    throw new TypeError(`Unsupported URL scheme ${protocol}`);
  } catch (cause) {
    throw new RivuletError(
      "manifest-malformed",
      `The manifest's base "${base}" is not an http: or https: URL. Set it with \`rivulet manifest --base\`.`,
      { cause },
    );
  }
}
