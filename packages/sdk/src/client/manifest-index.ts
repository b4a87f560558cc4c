import { equalBytes } from "../base/bytes.ts";
import { RivuletError } from "../base/errors.ts";
import { globMatcher } from "../base/glob.ts";
import type { ContentId } from "../base/ids.ts";
import { second } from "../base/time.ts";
import { Geometry } from "../content/geometry.ts";
import type { LiveStream } from "../content/live-stream.ts";
import type { Manifest, Resource } from "../content/manifest.ts";
import { merkleRoot } from "../content/merkle.ts";
import type { Input } from "../engine/io.ts";
import type { Hasher } from "../engine/ports.ts";
import type { ChainRunner } from "./chain/index.ts";
import type { PlainGet } from "./http.ts";
import { loadManifest, type ManifestFile } from "./manifest-loader.ts";
import type { CheckedOptions } from "./options.ts";
import { decoded, keyOf } from "./urls.ts";
import { abortable, sleep, within } from "./waiting.ts";

/** The URL by which the origin is asked for a resource. */
interface OriginUrl {
  readonly url: string;
  /** Settles with whether the URL gives the listed resource; undefined: it does. */
  readonly isSame?: Promise<boolean> | undefined;
}

/** A manifest in use: which URL names which resource, and by what id peers know the content. */
export class ManifestIndex {
  readonly content: ContentId;
  readonly geometry: Geometry;
  /** When the manifest was published, ms since 1970, where its origin says so. */
  readonly publishedAt: number | undefined;
  /** The URL that the manifest's paths are relative to. */
  readonly base: string;
  /** Origins whose servers let this page read nothing: the browser fetches what they have. */
  readonly unreadableOrigins = new Set<string>();
  /** Of the manifest that was loaded last. */
  live: LiveStream | undefined;
  readonly #hasher: Hasher;
  readonly #serves: Serves;
  readonly #byUrl = new Map<string, number>();
  readonly #validHashes = new Map<number, Promise<boolean>>();
  /** The page's own URLs for resources, where they have a viewer's signature or another host. */
  readonly #originUrls = new Map<number, OriginUrl>();

  constructor(parts: {
    readonly content: ContentId;
    readonly geometry: Geometry;
    readonly base: string;
    readonly hasher: Hasher;
    /** By default everything that is listed is served. */
    readonly serves?: Serves | undefined;
    readonly publishedAt?: number | undefined;
    readonly live?: LiveStream | undefined;
  }) {
    this.live = parts.live;
    this.content = parts.content;
    this.geometry = parts.geometry;
    this.publishedAt = parts.publishedAt;
    this.base = parts.base;
    this.#hasher = parts.hasher;
    this.#serves = parts.serves ?? (() => true);
    this.#addUrls(parts.geometry.indices.first);
  }

  /** The resource that a URL names; undefined for one that is not listed, or that the owner leaves to the browser. */
  find(url: string): number | undefined {
    const index = this.#listed(url);
    return index !== undefined && this.#isServed(url, index) ? index : undefined;
  }

  /** As `find`, whatever the query: that of media is often a signature, another one for each viewer. */
  findAnyQuery(url: string): number | undefined {
    const { protocol, origin, pathname, search } = new URL(url);
    if (!/^https?:$/.test(protocol)) return this.find(url);
    const index = this.find(url) ?? this.find(origin + pathname);
    if (index !== undefined && (search !== "" || this.#originUrls.get(index)?.isSame))
      this.#originUrls.set(index, { url: origin + pathname + search });
    return index;
  }

  /** True when the owner leaves to the browser what a URL names, with its query or without; listed or not. */
  isLeftToBrowser(url: string): boolean {
    const index = this.#listed(url) ?? this.#listed(url.replace(/\?.*/s, ""));
    return !this.#isServed(url, index);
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

  /** Where the origin is asked for a resource: by the page's own URL for it, if there is one. */
  originUrl(index: number): OriginUrl {
    return this.#originUrls.get(index) ?? { url: this.listedUrl(index) };
  }

  /** From now on the origin is asked by this URL, until it proves to give something else. */
  setOriginUrl(index: number, originUrl: OriginUrl): void {
    this.#originUrls.set(index, originUrl);
    void originUrl.isSame?.then((isSame) => {
      if (!isSame && this.#originUrls.get(index) === originUrl) this.#originUrls.delete(index);
    });
  }

  /** True when the resource's piece hashes add up to its Merkle root; computed once. */
  hasValidHashes(index: number): Promise<boolean> {
    let isValid = this.#validHashes.get(index);
    if (!isValid) {
      const { hashes, root } = this.resource(index);
      isValid = merkleRoot(hashes, this.#hasher).then((computed) => equalBytes(computed, root));
      this.#validHashes.set(index, isValid);
    }
    return isValid;
  }

  /** Adds what a later manifest of a live stream lists. The caller sends `content-grew` to the engine. */
  grow(manifest: Manifest): void {
    const { end } = this.geometry.indices;
    this.geometry.grow(manifest);
    this.live = manifest.live;
    for (const known of [this.#validHashes, this.#originUrls])
      for (const index of known.keys()) if (!this.geometry.hasResource(index)) known.delete(index);
    for (const [url, index] of this.#byUrl) if (!this.geometry.hasResource(index)) this.#byUrl.delete(url);
    this.#addUrls(end);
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

  #addUrls(first: number): void {
    for (let index = first; index < this.geometry.indices.end; index++)
      this.#byUrl.set(keyOf(this.listedUrl(index)), index);
  }

  #listed(url: string): number | undefined {
    const index = this.#byUrl.get(keyOf(url));
    return index !== undefined && this.geometry.hasResource(index) ? index : undefined;
  }

  #isServed(url: string, index: number | undefined): boolean {
    const sizeBytes = index === undefined ? index : this.resource(index).sizeBytes;
    const isUnreadable = this.unreadableOrigins.size > 0 && this.unreadableOrigins.has(new URL(url).origin);
    return !isUnreadable && this.#serves(url, sizeBytes);
  }
}

/**
 * Fetches a manifest and indexes it.
 * @throws RivuletError `manifest-unreachable`, `manifest-too-large`, `manifest-malformed` or `manifest-untrusted`.
 */
export async function loadManifestIndex(file: ManifestFile, serves?: Serves): Promise<ManifestIndex> {
  const { manifest, content, publishedAt } = await loadManifest(file);
  const base = baseOf(manifest, file.url);
  const geometry = new Geometry(manifest);
  return new ManifestIndex({
    content,
    publishedAt,
    geometry,
    base,
    hasher: file.hasher,
    live: manifest.live,
    serves,
  });
}

function baseOf(manifest: Manifest, manifestUrl: string): string {
  const base = manifest.base ?? ".";
  try {
    const { href, protocol } = new URL(base, manifestUrl);
    if (/^(https?|ipfs):/.test(href)) return href;
    throw new TypeError(`No origin serves ${protocol} URLs.`);
  } catch (cause) {
    throw new RivuletError(
      "manifest-malformed",
      `The manifest's base "${base}" is not an http: or https: URL. Give another with \`rivulet manifest --base\`.`,
      { cause },
    );
  }
}

/** Whether a resource comes through Rivulet, by its URL and, where it is known, its size in bytes. */
export type Serves = (url: string, sizeBytes?: number) => boolean;

/** All resources but those that the options leave to the browser. */
export function servedResources({
  include,
  exclude,
  minBytes,
}: Pick<CheckedOptions, "include" | "exclude" | "minBytes">): Serves {
  // A folder means what is in it, because no file's URL ends with a slash.
  const matcher = (globs: readonly string[]) =>
    globMatcher(globs.map((glob) => decoded(glob).replace(/\/$/, "/**")));
  const [isIncluded, isExcluded] = [matcher(include), matcher(exclude)];
  return (url, sizeBytes = minBytes) => {
    if (sizeBytes < minBytes) return false;
    if (include.length + exclude.length === 0) return true;
    const path = decoded(new URL(url).pathname).slice(1);
    return (include.length === 0 || isIncluded(path)) && !isExcluded(path);
  };
}

/** Live media may wait this share of the time until playback needs it for a manifest that lists it. */
const LOOKUP_SHARE = 1 / 4;
const LONGEST_LOOKUP_MS = 1.5 * second;

interface LookupParts extends LiveManifestParts {
  readonly mediaQuery: CheckedOptions["mediaQuery"];
  /** The resource that an unlisted URL may mean; see `Aliases`. */
  readonly guess: (url: string, anyQuery: boolean) => number | undefined;
}

/** Finds the resource that a request is for. */
export class Lookup {
  readonly #parts: LookupParts;
  readonly live: LiveManifest | undefined;
  /** Unreadable origins that were tried once more. */
  readonly #retried = new Set<string>();

  constructor(parts: LookupParts) {
    this.#parts = parts;
    if (parts.manifest.geometry.live) this.live = new LiveManifest(parts, (url) => this.#findMedia(url));
  }

  /**
   * The resource that a URL names, or may name: see `isGuess`. Media of a live stream is looked for in later manifests
   * too, for as long as it can wait.
   */
  async find({ url, signal, playback }: PlainGet): Promise<number | undefined> {
    const { manifest, guess, now } = this.#parts;
    this.#retryOrigin(url);
    if (!playback) {
      const index = manifest.find(url) ?? guess(url, false);
      return index !== undefined && this.live?.isCurrent(index) === false ? undefined : index;
    }
    if (!this.live) return this.#findMedia(url);
    const lookupMs = Math.min(LONGEST_LOOKUP_MS, playback.dueInMs * LOOKUP_SHARE);
    return this.live.find(url, now() + lookupMs, signal);
  }

  /** True when the manifest itself does not say that the URL names the resource which was found. */
  isGuess(index: number, { url, playback }: PlainGet): boolean {
    const { manifest, mediaQuery } = this.#parts;
    const anyQuery = playback !== undefined && mediaQuery !== "match";
    const [requested, listed] = [url, manifest.listedUrl(index)].map((one) =>
      anyQuery ? keyOf(one).replace(/\?.*/s, "") : keyOf(one),
    );
    return requested !== listed;
  }

  #findMedia(url: string): number | undefined {
    const { manifest, mediaQuery, guess } = this.#parts;
    const anyQuery = mediaQuery !== "match";
    const index = anyQuery ? manifest.findAnyQuery(url) : manifest.find(url);
    return index ?? guess(url, anyQuery);
  }

  /** An unreadable origin may just have been out of reach: it is tried once more. This request does not wait for that. */
  #retryOrigin(url: string): void {
    const { manifest, file } = this.#parts;
    const { unreadableOrigins } = manifest;
    const { origin } = new URL(url);
    if (!unreadableOrigins.has(origin) || this.#retried.has(origin)) return;
    this.#retried.add(origin);
    file.fetch(url, { method: "HEAD" }).then(
      () => unreadableOrigins.delete(origin),
      () => undefined,
    );
  }
}

interface LiveManifestParts {
  readonly file: ManifestFile;
  readonly manifest: ManifestIndex;
  readonly input: (input: Input) => void;
  readonly now: () => number;
  readonly problem: (error: RivuletError) => void;
}

/** A playlist may name a segment before the manifest lists it; the manifest is then reloaded, at most this often. */
const RELOAD_MS = second / 4;

/** After a segment has left the playlist, servers keep it for the playlist's length: four segments of 2 s, at least. */
const SEGMENT_KEPT_MS = 8 * second;

/** Keeps a live manifest up to date: a segment that it does not list yet is looked for in later ones. */
export class LiveManifest {
  /** Once its script is there, it is asked before the manifest. */
  chain: ChainRunner | undefined;
  readonly #file: ManifestFile;
  readonly #manifest: ManifestIndex;
  readonly #find: (url: string) => number | undefined;
  readonly #input: (input: Input) => void;
  readonly #now: () => number;
  readonly #problem: (error: RivuletError) => void;
  #loading: Promise<void> | undefined;
  /** When a manifest was last asked for, and when one last came. */
  #triedAt = Number.NEGATIVE_INFINITY;
  #loadedAt: number;
  /** Resources from this index on came by links since then. */
  #loadedEnd: number;
  /** The first piece of each segment that the newest manifest lists. */
  #newestPieces = new Set<number | undefined>();
  #lastRequest = { index: -1, at: 0 };
  /** The URL gives the manifest of another stream by now. */
  #isReplaced = false;
  #isUntrustedReported = false;

  /** `find`: the resource that a URL names in the manifest as it is now. */
  constructor(parts: LiveManifestParts, find: (url: string) => number | undefined) {
    const { file } = parts;
    // As fresh as the playlist, which players revalidate too.
    this.#file = { ...file, fetch: (url, init) => file.fetch(url, { ...init, cache: "no-cache" }) };
    this.#manifest = parts.manifest;
    this.#find = find;
    this.#input = parts.input;
    this.#now = parts.now;
    this.#loadedAt = parts.now();
    this.#loadedEnd = parts.manifest.geometry.indices.end;
    this.#problem = parts.problem;
  }

  /** The resource that a URL names in this manifest, or in one that comes before `until`. */
  async find(url: string, until: number, signal: AbortSignal | undefined): Promise<number | undefined> {
    const requestedAt = this.#now();
    const known = this.#find(url);
    const outdated = known === undefined || this.isCurrent(known) ? undefined : known;
    const sought = { until, known, find: () => this.#find(url), load: () => this.#load() };
    for (;;) {
      // No later manifest changes that.
      if (this.#manifest.isLeftToBrowser(url)) return undefined;
      const index = this.#find(url);
      if (index !== undefined && (index !== outdated || this.#isListedSince(requestedAt, index))) {
        this.#lastRequest = { index, at: this.#now() };
        return index;
      }
      if (this.#isReplaced) return undefined;
      const leftMs = until - this.#now();
      // Also for a request that cannot wait: the next one finds the manifest up to date.
      const loading = this.chain?.find(sought) ?? this.#load();
      if (leftMs <= 0) return undefined;
      await within(leftMs, abortable(loading, signal));
    }
  }

  /**
   * False when this segment's URL may name a later segment by now, because some streams use their file names again:
   * after a time without requests, and when a player that takes the names in turn is back at the first.
   */
  isCurrent(index: number): boolean {
    // Links go on coming while the player pauses, so what they listed is judged by its distance from the newest.
    const chain = index >= this.#loadedEnd ? this.chain : undefined;
    const back = (chain ? this.#manifest.geometry.indices.end - 1 : this.#lastRequest.index) - index;
    const idleMs = this.#now() - Math.max(this.#lastRequest.at, this.#loadedAt, chain?.freshAt ?? 0);
    return !this.#isReplaced && idleMs < SEGMENT_KEPT_MS && back < (this.#manifest.size - 1) / 2;
  }

  #isListedSince(time: number, index: number): boolean {
    return this.#loadedAt > time && this.#newestPieces.has(this.#manifest.resource(index).firstPiece);
  }

  /** Loads the newest manifest; calls meanwhile share one request. */
  #load(): Promise<void> {
    this.#loading ??= this.#loadOnce().finally(() => {
      this.#loading = undefined;
    });
    return this.#loading;
  }

  async #loadOnce(): Promise<void> {
    await sleep(this.#triedAt + RELOAD_MS - this.#now());
    try {
      const { manifest, content } = await loadManifest(this.#file);
      if (content === this.#manifest.content) {
        this.#manifest.grow(manifest);
        this.#loadedAt = this.#now();
        this.#loadedEnd = this.#manifest.geometry.indices.end;
        this.#newestPieces = new Set(manifest.resources.map(({ firstPiece }) => firstPiece));
        this.#input({ type: "content-grew", content });
        this.chain?.loaded();
      } else if (!this.#isReplaced) {
        this.#isReplaced = true;
        const message = `The live manifest ${this.#file.url} is now of another stream: what is new comes from the origin until the page is loaded again.`;
        this.#problem(new RivuletError("stale-manifest", message));
      }
    } catch (error) {
      // The origin brings what no manifest lists, and the next segment loads the manifest again.
      if (!(error instanceof RivuletError) || error.code !== "manifest-untrusted") return;
      if (this.#isUntrustedReported) return;
      this.#isUntrustedReported = true;
      this.#problem(error);
    } finally {
      this.#triedAt = this.#now();
    }
  }
}
