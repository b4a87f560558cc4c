import { equalBytes } from "../../base/bytes.ts";
import { dropOldest } from "../../base/drop-oldest.ts";
import { isPrecompressed } from "../../base/http.ts";
import { second } from "../../base/time.ts";
import { confirms, headersOf, isKnownFresh, isProved } from "../../client/validation/confirmation.ts";
import { lastByteRange } from "../../client/validation/hidden-range.ts";
import { compareResponse, type Match } from "../../client/validation/response-match.ts";
import { isDecoded } from "../../content/decoded-files.ts";
import { rangeNeedsPreflight } from "../../platform/origin/range-preflight.ts";
import { HEADS } from "../../platform/store/indexeddb-records.ts";
import type { OriginHead } from "../../platform/store/listed-files.ts";
import { isCrossOrigin, keyOf } from "../../platform/urls.ts";
import type { ListedFile } from "./listed-files.ts";
import { fetchFile } from "./network.ts";
import { PersistentMap } from "./persistent-map.ts";

/** Without these, browsers send `no-cache` with a request that bypasses their own cache, and a CDN may revalidate. */
const CACHEABLE = { "cache-control": "max-stale=0", pragma: "max-stale=0" };

/** What browsers send for the cache mode `no-cache`. */
const REVALIDATED = { ...CACHEABLE, "cache-control": "max-age=0" };

/** Statuses with which a server refuses a Range header that the page may not have sent. */
const RANGE_REFUSED = new Set([400, 416, 501]);

/**
 * Validates with the origin that a request would still get the listed file, which may have changed since the manifest was
 * built. The result is the file's response headers or, when the origin has another file or an error, its response to the
 * page's request. It rejects as `fetch` does.
 */
export class Validation {
  readonly #request: Request;
  readonly #listed: ListedFile;
  readonly #heads: OriginHeads;
  /** Any header of ours but Range would cost a preflight. */
  readonly isCrossOrigin: boolean;
  /** In this browser Range would too, so none is sent. */
  readonly avoidsRanges: boolean;
  /** That, or the origin sent the whole file in response to the probe. */
  ignoresRanges: boolean;

  constructor(request: Request, listed: ListedFile, heads: OriginHeads) {
    this.#request = request;
    this.#listed = listed;
    this.#heads = heads;
    this.isCrossOrigin = isCrossOrigin(request.url);
    this.avoidsRanges = this.ignoresRanges = rangeNeedsPreflight(request.url);
  }

  /** The page wants no response that the origin has not confirmed for this request. */
  get isForced(): boolean {
    return this.#request.cache === "no-cache";
  }

  /**
   * For a file that was the listed one the last time. `isPlaying`: a player has begun with it, and a video that is being
   * watched does not change.
   */
  async revalidate(known: OriginHead, isPlaying: boolean): Promise<Headers | Response> {
    const confirmed = await this.#heads.takeEarly(this.#listed);
    if (confirmed && !this.isForced) return confirmed;
    const headers = headersOf(known);
    if (!known.isConfirmed) return this.probe();
    if ((isKnownFresh(known, this.#request.url) && !this.isForced) || isPlaying) return headers;
    const etag = headers.get("etag");
    // If-Modified-Since would get a 304 for the older file of a rollback.
    if (!etag || this.isCrossOrigin) return this.probe();
    const range = this.#request.headers.get("range");
    const response = await this.fetch({ "if-none-match": etag, ...(range !== null && { range }) });
    // After a redirect it may be the same file, but relative URLs in it mean other files.
    if (response.type === "opaqueredirect") return this.fetchOwn();
    if (response.status !== 304) return response;
    for (const [name, value] of response.headers) headers.set(name, value);
    return this.#accept(headers);
  }

  /** For a file of which nothing is known: requests one byte. */
  async probe(): Promise<Headers | Response> {
    // No range of a file that is stored compressed can be decoded.
    if (this.#listed.storedBytes !== undefined || this.avoidsRanges) return this.#probeByHead();
    const isCurrent = this.#listed.isCurrent();
    const response = await this.fetch({ range: this.#probedRange }).catch(() => undefined);
    // One byte of a pre-compressed file cannot be decoded, which looks like a network error.
    if (!response) return this.fetchOwn();
    const { status, type } = response;
    const headers = this.#headersOfProbe(response);
    this.ignoresRanges = status === 200;
    if (status !== 206 && type !== "opaqueredirect" && !RANGE_REFUSED.has(status)) return response;
    void response.body?.cancel().catch(() => undefined);
    if (await this.confirms(response, isCurrent)) return this.#accept(headers);
    if (status < 400 && this.compare(response) !== "listed")
      this.#heads.record(this.#listed, headers, { isListed: false, isCached: false });
    return this.fetchOwn();
  }

  get #probedRange(): string {
    return this.isCrossOrigin ? lastByteRange(this.#listed.sizeBytes) : "bytes=0-0";
  }

  /** nginx omits Accept-Ranges from a 206. Without it, pdf.js waits for the whole file. Another origin may hide it. */
  #headersOfProbe({ status, headers }: Response): Headers {
    const copy = new Headers(headers);
    if (status === 206 && !this.isCrossOrigin) copy.set("accept-ranges", "bytes");
    return copy;
  }

  /** Does not confirm a file that the origin compresses on the fly, because its length is then another. */
  async #probeByHead(): Promise<Headers | Response> {
    const isCurrent = this.#listed.isCurrent();
    const head = await this.fetch({}, "HEAD").catch(() => undefined);
    const isListed = head && (await this.confirms(head, isCurrent));
    return isListed ? this.#accept(head.headers) : this.fetchOwn();
  }

  /** Validates before the page's request, for `revalidate`. With HEAD, an origin that ignores ranges sends no body. */
  early(): void {
    const validate = async () => {
      const isCurrent = this.#listed.isCurrent();
      const response = await this.fetch({ range: this.#probedRange }, "HEAD");
      return (await this.confirms(response, isCurrent))
        ? this.#accept(this.#headersOfProbe(response))
        : undefined;
    };
    this.#heads.setEarly(
      this.#listed,
      validate().catch(() => undefined),
    );
  }

  compare(response: Response): Match {
    return compareResponse(response, this.#listed, this.isProved(response.headers));
  }

  confirms(response: Response, isCurrent = this.#listed.isCurrent()): Promise<boolean> {
    return confirms(response, this.#listed, { earlier: this.#confirmed, isCurrent: () => isCurrent });
  }

  isProved(headers: Headers): boolean {
    return isProved(headers, this.#confirmed);
  }

  get #confirmed(): Headers | undefined {
    const known = this.#heads.get(this.#listed);
    return known?.isConfirmed ? headersOf(known) : undefined;
  }

  #accept(headers: Headers): Headers {
    this.#heads.record(this.#listed, headers, { isListed: true, isCached: false, isConfirmed: true });
    return headers;
  }

  /** Sends the page's own request. */
  fetchOwn(): Promise<Response> {
    return fetchFile(this.#listed.sizeBytes, this.#request);
  }

  /** Requests the file past the browser's cache. The origin may choose it by the page's `Accept`, cookies or referrer. */
  fetch(own: Record<string, string>, method = "GET"): Promise<Response> {
    const { url, credentials, referrer, referrerPolicy } = this.#request;
    const accept = this.#request.headers.get("accept");
    const caching = this.isForced ? REVALIDATED : CACHEABLE;
    const headers = {
      ...(!this.isCrossOrigin && caching),
      ...(accept && { accept }),
      ...(!this.avoidsRanges && own),
    };
    const init: RequestInit = { method, headers, credentials, referrer, referrerPolicy };
    return fetchFile(this.#listed.sizeBytes, url, { ...init, cache: "no-store", redirect: "manual" });
  }
}

/** Beyond this the oldest are dropped. */
const MAX_HEADS = 5000;
/** Headers that belong to a single response, not to the file. */
const RESPONSE_HEADERS = new Set(["content-length", "content-range"]);

/** How long a validation that began with a navigation counts for that page's request, as a preload does. */
const EARLY_FOR_MS = 10 * second;

/** The headers that the origin last sent with each listed file. Synthetic responses reuse them. */
export class OriginHeads {
  readonly records = new PersistentMap<OriginHead>(HEADS, (heads) => dropOldest(heads, MAX_HEADS));

  readonly #early = new Map<
    string,
    { root: Uint8Array; until: number; headers: Promise<Headers | undefined> }
  >();

  /** Whether the last validated file matched the manifest. The next one probably is too. */
  lastWasListed = false;

  /** Undefined when the manifest lists another version of the file by now. */
  get({ url, listedUrl, root }: ListedFile): OriginHead | undefined {
    const ofVersion = (head: OriginHead | undefined) =>
      head && equalBytes(head.root, root) ? head : undefined;
    return ofVersion(this.records.get(url)) ?? ofVersion(this.#stored(url, listedUrl));
  }

  /** Engines report what the store has by its listed URL, which says nothing of a mirror's response. */
  #stored(url: string, listedUrl: string): OriginHead | undefined {
    // Only the hashes of a mirror's own response show whether it has a Content-Encoding.
    if (!isCrossOrigin(url) || isPrecompressed(url) || isDecoded(url)) return undefined;
    const head = this.records.get(keyOf(listedUrl));
    return head?.isListed ? { ...head, headers: [], isConfirmed: false, isCached: false } : undefined;
  }

  /** `headers`: undefined unless the origin confirms the file. */
  setEarly({ url, root }: ListedFile, headers: Promise<Headers | undefined>): void {
    this.#early.set(url, { root, until: Date.now() + EARLY_FOR_MS, headers });
  }

  /** The result of an early validation, for one request. */
  takeEarly({ url, root }: ListedFile): Promise<Headers | undefined> | undefined {
    const early = this.#early.get(url);
    this.#early.delete(url);
    return early && Date.now() < early.until && equalBytes(early.root, root) ? early.headers : undefined;
  }

  record(
    { url, root }: ListedFile,
    headers: Headers,
    state: Pick<OriginHead, "isListed" | "isCached" | "isConfirmed" | "wasSent"> &
      Partial<Pick<OriginHead, "saidAt">>,
  ): void {
    const kept = [...headers].filter(([name]) => !RESPONSE_HEADERS.has(name));
    this.records.set(url, { root, saidAt: Date.now(), ...state, headers: kept });
  }
}
