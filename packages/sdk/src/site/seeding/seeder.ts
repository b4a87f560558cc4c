import { KIB } from "../../base/bytes.ts";
import { isPrecompressed } from "../../base/http.ts";
import { second } from "../../base/time.ts";
import type { Client } from "../../client/client.ts";
import type { ByteRange } from "../../client/response.ts";
import { decodedUrl, isDecoded, storedUrl } from "../../content/decoded-files.ts";
import type { Load, PlayerLoad, RequestLoad, ResponseLoad } from "../../platform/loads.ts";
import { LARGE_FILE_BYTES } from "../../platform/origin/http-cache.ts";
import { keyOf } from "../../platform/urls.ts";
import type { CachedBytes, CachedPart, CacheQuery } from "./cache-reader.ts";
import { ListedLoad } from "./listed-load.ts";

export interface SeederParts {
  readonly engine: Pick<Client, "sizeOf" | "adopt" | "has" | "used" | "catalogue">;
  readonly cache: HttpCache;
  /** At most this much is read from the HTTP cache in one visit: more would evict what was just stored. */
  readonly quotaBytes: number;
  /** When the page began to load, ms since 1970. */
  readonly since: number;
}

export interface HttpCache {
  /** The page's origin; only its files can be read. */
  readonly origin: string;
  /** A miss is not logged to the console. */
  readonly isSilent: boolean;
  /** It keeps players' responses as ranges, which `only-if-cached` does not find. */
  readonly hasRanges: boolean;
  read(query: CacheQuery): AsyncIterable<CachedPart>;
  /** Such ranges. It ends early where the cache lacks them. */
  readPlayed(url: string, range: ByteRange): AsyncIterable<CachedBytes>;
  /** Tells the Service Worker whether the HTTP cache has a file. */
  found(url: string, isCached: boolean): void;
}

/** Why a file is looked up: its response was reported, only its request was, or nothing was. */
type Evidence = "response" | "request" | "none";

/** A live stream has ever new files. Beyond this number the least recently loaded is forgotten, personal ones last. */
const MAX_FILES = 1000;
/** The waits before each lookup of a file whose download may still be running. */
const RETRY_MS = [1, 2, 4, 8, 16, 32, 64].map((seconds) => seconds * second);
/** How many of the largest files each round of a search looks for. Only large ones are still being downloaded later. */
const SEARCHED = [200, 50, 25, 10, 10, 5, 5];
const MIN_SEARCHED_BYTES = 16 * KIB;
/** A response's own report, which is exact, has arrived by then. */
const ESTIMATE_AFTER_MS = second;

/** Counts the listed files that the browser loaded itself, and imports them from the HTTP cache so that the engine seeds them. */
export class Seeder {
  readonly #parts: SeederParts;
  readonly #files = new Map<string, ListedLoad>();
  /** At most one timer per purpose and URL. */
  readonly #timers = new Map<string, ReturnType<typeof setTimeout>>();
  #previous: Promise<unknown> = Promise.resolve();
  #leftBytes: number;
  /** The site sends credentials for listed files, so requests that nobody saw may have had them. */
  #usesCredentials = false;
  #isClosed = false;

  constructor(parts: SeederParts) {
    this.#parts = parts;
    this.#leftBytes = parts.quotaBytes;
  }

  report(load: Load): void {
    const file = this.#isClosed ? undefined : this.#fileOf(load);
    if (!file) return;
    switch (load.kind) {
      case "request":
        return this.#onRequest(file, load);
      case "response":
        return this.#onResponse(file, load);
      case "player":
        return this.#onPlayer(file, load);
      case "served":
        file.isServed = true;
        return;
      case "range":
        if (!file.isPersonal) void this.#parts.engine.adopt(file.listedUrl, load.bytes, load.offset);
        return;
      default:
        return load satisfies never;
    }
  }

  /** Looks for what was loaded unseen: by Web Workers and iframes, before the Service Worker took control. */
  search(): void {
    let round = 0;
    this.#retry("search", () => {
      const { entries } = this.#parts.engine.catalogue();
      const largest = entries.filter(([, size]) => size >= MIN_SEARCHED_BYTES).sort((a, b) => b[1] - a[1]);
      for (const [url] of largest.slice(0, SEARCHED[round++])) {
        const file = this.#file(url);
        if (file) this.#enqueue(() => this.#lookUp(file, "none"));
      }
      return true;
    });
  }

  close(): void {
    this.#isClosed = true;
    for (const timer of this.#timers.values()) clearTimeout(timer);
  }

  #fileOf(load: Load): ListedLoad | undefined {
    const stored = this.#file(load.url);
    const decoded =
      stored && !isAsStored(load, stored.sizeBytes) ? this.#file(decodedUrl(load.url)) : undefined;
    if (stored && load.kind === "request" && load.isPersonal) stored.isPersonal = true;
    const file = decoded ?? stored;
    if (file || load.kind !== "response" || load.destination !== "document") return file;
    // Servers respond to `/guide/` and `/guide` with a file of another name. Its hashes show whether it is that one.
    const path = load.url.replace(/[?#].*/s, "");
    const listedUrl = [path, path + (path.endsWith("/") ? "index.html" : ".html")].find(
      (url) => this.#parts.engine.sizeOf(url) === load.decodedBytes,
    );
    return listedUrl === undefined ? undefined : this.#file(load.url, listedUrl);
  }

  #file(address: string, listedUrl = keyOf(address)): ListedLoad | undefined {
    const { engine } = this.#parts;
    const key = keyOf(address);
    const known = this.#files.get(key);
    if (known) return this.#keep(key, known);
    const sizeBytes = engine.sizeOf(listedUrl);
    if (sizeBytes === undefined) return undefined;
    const file = new ListedLoad(
      { url: storedUrl(address).replace(/#.*/s, ""), listedUrl, sizeBytes },
      (bytes, wireBytes) => engine.used(listedUrl, 0, bytes, "origin", wireBytes),
    );
    return this.#keep(key, file);
  }

  #keep(key: string, file: ListedLoad): ListedLoad {
    this.#files.delete(key);
    if (this.#files.size >= MAX_FILES) {
      const all = [...this.#files];
      const [oldest = ""] = all.find(([, { isPersonal }]) => !isPersonal) ?? all[0] ?? [];
      this.#files.delete(oldest);
    }
    this.#files.set(key, file);
    return file;
  }

  #onRequest(file: ListedLoad, load: RequestLoad): void {
    const { isPersonal = false, isUncached = false, accept, cancelledAt } = load;
    if (cancelledAt) {
      file.isDone = true;
      return file.loadedAtLeast(...cancelledAt);
    }
    file.isPersonal ||= isPersonal;
    file.isDone ||= isUncached && !this.#parts.cache.isSilent;
    file.accept = accept ?? file.accept;
    this.#usesCredentials ||= isPersonal;
    this.#retry(`request ${file.url}`, () => {
      this.#enqueue(() => this.#lookUp(file, "request"));
      return this.#isUnseen(file);
    });
  }

  #onResponse(file: ListedLoad, load: ResponseLoad): void {
    const { engine, cache } = this.#parts;
    const { status = 200, decodedBytes, wireBytes, destination } = load;
    const isStored = engine.has(file.listedUrl);
    file.responded(load, isStored);
    // Another origin's file cannot be looked up. A probe for it would cost more than the hit that the next page most likely has.
    if (!this.#isOwn(file) && !isStored && status === 200 && file.sizeBytes < LARGE_FILE_BYTES)
      cache.found(file.name, true);
    // No size is told of a Service Worker's response. Without one it was a HEAD, and a miss would be logged.
    const isWhole =
      decodedBytes === file.sizeBytes || (decodedBytes === 0 && status === 200 && cache.isSilent);
    if (!isWhole || (status !== 200 && status !== 206)) return;
    // That of a player outside the document, such as `new Audio()`, is all that a page sees of it.
    if (status === 206 && cache.hasRanges)
      return destination === "media"
        ? this.#onPlayer(file, { spans: [[0, 1]], isReadable: true })
        : undefined;
    if (!isStored || (wireBytes > 0 && cache.isSilent))
      this.#enqueue(async () => {
        if ((await this.#lookUp(file, "response")) !== false || wireBytes === 0) return;
        file.isDone = true;
        // The Service Worker then serves it from the store, and revalidates it each time.
        if (status === 200 && destination === undefined) cache.found(file.name, false);
      });
  }

  #onPlayer(file: ListedLoad, { spans, isReadable }: Pick<PlayerLoad, "spans" | "isReadable">): void {
    const { url, sizeBytes, buffered } = file;
    if (this.#parts.engine.has(file.listedUrl)) return;
    const byteAt = (fraction: number) => Math.round(Math.min(1, Math.max(0, fraction)) * sizeBytes);
    for (const [start, end] of spans) buffered.add(byteAt(start), byteAt(end));
    if (!this.#timers.has(`count ${url}`))
      this.#after(
        `count ${url}`,
        ESTIMATE_AFTER_MS,
        () => file.isServed || file.loadedAtLeast(buffered.size),
      );
    if (isReadable && this.#parts.cache.hasRanges) this.#enqueue(() => this.#importPlayed(file));
  }

  async #importPlayed(file: ListedLoad): Promise<void> {
    const { engine, cache } = this.#parts;
    for (const [start, end] of file.buffered.all) {
      if (file.isServed || file.isPersonal || file.isDone) return;
      const range = { start: file.imported.all.find(([from]) => from === start)?.[1] ?? start, end };
      if (range.start >= end) continue;
      let position = range.start;
      for await (const part of cache.readPlayed(file.url, range)) {
        if (file.isServed || !(await this.#adopt(file, part))) break;
        position = part.offset + part.bytes.byteLength;
      }
      file.imported.add(start, position);
      file.isDone = position < end;
    }
    if (engine.has(file.listedUrl)) cache.found(file.name, true);
  }

  #isOwn({ url }: ListedLoad): boolean {
    return url.startsWith(`${this.#parts.cache.origin}/`);
  }

  #mayRead(file: ListedLoad): boolean {
    return !file.isDone && !this.#isClosed && this.#isOwn(file);
  }

  #isUnseen(file: ListedLoad): boolean {
    return this.#mayRead(file) && !file.hasResponse && !this.#parts.engine.has(file.listedUrl);
  }

  /** Whether the HTTP cache has the file; undefined when it was not looked up. */
  async #lookUp(file: ListedLoad, evidence: Evidence): Promise<boolean | undefined> {
    const { engine, cache } = this.#parts;
    const { url, listedUrl } = file;
    const isUnseen = evidence !== "response";
    if (isUnseen ? !this.#isUnseen(file) || !cache.isSilent : !this.#mayRead(file)) return undefined;
    if (file.isPersonal && !isUnseen) return undefined;
    let [isFound, isCounted, isSeeded] = [false, false, false];
    for await (const part of cache.read({ url, accept: file.accept })) {
      if (this.#isClosed) return undefined;
      if (part.type === "head") {
        // Both forms of a file that is stored compressed have one URL, and a response is only one of them.
        if (isUnseen && isPrecompressed(url) && part.isEncoded === !isDecoded(listedUrl)) return undefined;
        isFound = true;
        isCounted = isUnseen && this.#isRecent(part);
        // Nothing is known of the request that an older response answered.
        const isTrusted = evidence !== "none" || (isCounted && !this.#usesCredentials);
        isSeeded = isTrusted && !part.isPrivate && !file.isPersonal && !engine.has(listedUrl);
        // An older response may be that of another version, which a download is about to replace.
        file.isDone = isCounted || !isUnseen;
      } else if (part.type === "bytes") isSeeded &&= await this.#adopt(file, part);
      else if (isCounted)
        this.#after(`count ${url}`, ESTIMATE_AFTER_MS, () => {
          if (!file.hasResponse) file.loadedAtLeast(part.encodedBytes, file.sizeBytes);
        });
      if (!isSeeded && !isCounted) break;
    }
    if (isFound && engine.has(file.name)) cache.found(file.name, true);
    return isFound;
  }

  /** Whether the origin sent a response while this page was open. Date has whole seconds, and a CDN may keep the origin's. */
  #isRecent({ date, ageMs }: Extract<CachedPart, { type: "head" }>): boolean {
    const since = this.#parts.since - second;
    return date >= since || (date + ageMs >= since && date + ageMs <= Date.now() + second);
  }

  /** False when no more is to be read. */
  async #adopt(file: ListedLoad, { bytes, offset }: CachedBytes): Promise<boolean> {
    if (this.#isClosed || bytes.byteLength > this.#leftBytes) return false;
    this.#leftBytes -= await this.#parts.engine.adopt(file.listedUrl, bytes, offset);
    return offset + bytes.byteLength <= file.sizeBytes;
  }

  /** One at a time: there is no hurry. */
  #enqueue(task: () => Promise<unknown>): void {
    this.#previous = this.#previous.then(task).catch(() => undefined);
  }

  #after(name: string, ms: number, run: () => void): void {
    clearTimeout(this.#timers.get(name));
    const timer = setTimeout(() => {
      this.#timers.delete(name);
      run();
    }, ms);
    this.#timers.set(name, timer);
  }

  /** Repeats `attempt` with backoff while it returns true. */
  #retry(name: string, attempt: () => boolean, waitsMs: readonly number[] = RETRY_MS): void {
    const [ms, ...rest] = waitsMs;
    if (ms !== undefined) this.#after(name, ms, () => attempt() && this.#retry(name, attempt, rest));
  }
}

/** Whether the origin has sent a file without a Content-Encoding. */
function isAsStored(load: Load, storedBytes: number): boolean {
  if (load.kind !== "response") return load.kind === "range";
  const { status, encodedBytes, decodedBytes } = load;
  // The Service Worker reports a slow response in parts, without a status.
  const isPlainPart = status === 0 && decodedBytes > 0 && decodedBytes === encodedBytes;
  return isPlainPart || decodedBytes === storedBytes;
}
