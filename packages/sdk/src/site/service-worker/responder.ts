import { KIB } from "../../base/bytes.ts";
import { isPrecompressed, isTransientStatus } from "../../base/http.ts";
import { second } from "../../base/time.ts";
import { type BodyPart, firstByteOf, resumableBody } from "../../bodies/resumable-body.ts";
import { ELEMENT_WAIT_MS } from "../../client/deadlines.ts";
import { type ByteRange, planResponse } from "../../client/response.ts";
import { headersOf, mayBeStale } from "../../client/validation/confirmation.ts";
import { canBeMatched } from "../../client/validation/response-match.ts";
import { storedUrl } from "../../content/decoded-files.ts";
import { LARGE_FILE_BYTES } from "../../platform/origin/http-cache.ts";
import { isPrivate } from "../../platform/origin/personal.ts";
import type { OriginHead } from "../../platform/store/listed-files.ts";
import { resultWithin, within } from "../../platform/timers.ts";
import { BodySources, type BodySourcesParts } from "./body-sources.ts";
import { copiedBody } from "./copied-body.ts";
import { versionOf } from "./file-version.ts";
import type { Handover } from "./handovers.ts";
import type { KeepAlive } from "./keep-alive.ts";
import { CHECK_PEERS_EVERY_MS, LeaderSource } from "./leader-source.ts";
import type { ListedFile } from "./listed-files.ts";
import { fetchNetwork } from "./network.ts";
import { isStored, type StoredPart, storedStartBytes } from "./stored-part.ts";
import { type OriginHeads, Validation } from "./validation.ts";

/** An origin that takes longer for the probe is not waited for before peers are tried. */
const SLOW_PROBE_MS = second;

/** A smaller file arrives as soon as the origin could say whether it is the listed one. */
const MIN_PROBED_BYTES = 16 * KIB;

/** Fewer stored bytes save less time than the two requests for the rest cost. */
const MIN_RESUMED_BYTES = 256 * KIB;

/** Browsers refuse these request destinations without a media type. */
const NEEDS_TYPE = new Set(["style", "script"]);

type Outcome = Response | { readonly error: unknown };

export interface ResponderParts extends BodySourcesParts {
  readonly heads: OriginHeads;
  readonly keepAlive: Pick<KeepAlive, "begin" | "passedThrough">;
  /** The request is that of a `<video>` or `<audio>`. */
  readonly isPlayer: boolean;
  /** The browser can resume a download of its own, so a response is not made synthetic just to seed it. */
  readonly isDownload?: boolean;
  /** A page has begun to prefetch the file, so the store may have its beginning, and the HTTP cache has none of it. */
  readonly wasPrefetching?: boolean;
  /** A synthetic response's body has ended, which may have completed the file in the store. */
  readonly onBodyEnd?: () => void;
}

export interface PageResponse {
  readonly response: Response;
  /** True when the Service Worker constructed the response, false when it is the network's own. */
  readonly isSynthetic: boolean;
  /** Set if its body is one record of the store. */
  readonly handover?: Handover;
}

/**
 * Decides how to respond to one request for a listed file. Unless the store and peers have all of it, the page's request
 * passes through to the origin. Otherwise the origin validates the file, by its last response or by a one-byte probe, and
 * the page gets a synthetic response with the origin's headers and a body from `BodySources`.
 */
export class Responder {
  readonly #parts: ResponderParts;
  readonly #range: ByteRange;
  readonly #request: Request;
  readonly #listed: ListedFile;
  readonly #validation: Validation;
  readonly #leader: LeaderSource;
  readonly #sources: BodySources;

  constructor(parts: ResponderParts) {
    const { request, range, listed } = parts;
    this.#parts = parts;
    this.#request = request;
    this.#range = range;
    this.#listed = listed;
    this.#validation = new Validation(request, listed, parts.heads);
    this.#leader = new LeaderSource(parts);
    this.#sources = new BodySources(parts, this.#leader, this.#validation);
  }

  async get(): Promise<PageResponse> {
    const known = this.#parts.heads.get(this.#listed);
    if (!known && !this.#isWorthProbing) return this.#fromNetwork();
    const storedEnd = this.#parts.wasPrefetching ? await this.#prefetchedBytes() : 0;
    if (storedEnd > 0) return this.#fromStoreAndOrigin(storedEnd);
    if (!known && this.#listed.isOptedIn) await within(ELEMENT_WAIT_MS, this.#leader.ready());
    if (!known && !this.#leader.hasPeers) return this.#fromNetwork();
    if (this.#needsAll) {
      // The first and the last piece may be those of an earlier version, so the store's word counts only for a known file.
      const hasAll = known ? this.#sources.canDoWithoutOrigin(this.#range) : this.#leader.hasAll(this.#range);
      return (await hasAll) ? this.#fromPeers(true, known) : this.#fromNetwork();
    }
    const hasStart = await isStored(this.#listed, this.#range.start);
    const isAvailable = hasStart || (await this.#leader.availability(this.#range)) !== "none";
    // The engine also gets a file that no peer has yet, as others may want it at the same time.
    return isAvailable || this.#leader.hasPeers ? this.#fromPeers(isAvailable, known) : this.#fromNetwork();
  }

  /** In place of `get`, once the origin has responded to the page's request. */
  from(response: Response): Response {
    return this.#fromResponse(response).response;
  }

  /**
   * What nobody has takes further requests, which may get an error or another version after the page has its headers. Only a
   * site that has chosen to wait for peers accepts that.
   */
  get #needsAll(): boolean {
    if (this.#leader.waitsForPeers) return false;
    const { start, end } = this.#range;
    const { isOptedIn, pieceBytes, sizeBytes } = this.#listed;
    // The origin completes a response in whole pieces, which may be several times a small range.
    return !isOptedIn || end - start < Math.min(2 * pieceBytes, sizeBytes);
  }

  /** Whether a few bytes from the origin can show that the rest need not come from there. */
  get #isWorthProbing(): boolean {
    return this.#listed.sizeBytes >= MIN_PROBED_BYTES && canBeMatched(this.#listed);
  }

  /** The file from the store or the engine, if the origin agrees. Otherwise the origin's response to the page's request. */
  async #fromPeers(isAvailable: boolean, known?: OriginHead): Promise<PageResponse> {
    const isPlaying = this.#parts.isPlayer && this.#range.start > 0;
    const validating = known ? this.#validation.revalidate(known, isPlaying) : this.#validation.probe();
    const validated = validating.catch(failure);
    // What peers have is requested at the same time when the origin will probably agree, which saves a round trip.
    const { heads } = this.#parts;
    // The engine's requests would fail where CORS is missing.
    const isReadable = !this.#validation.isCrossOrigin || heads.get(this.#listed)?.isConfirmed;
    const isLikely = isAvailable && isReadable && (heads.lastWasListed || this.#listed.isOptedIn);
    const isEarly =
      !isPrecompressed(storedUrl(this.#listed.listedUrl)) &&
      (isLikely || !(await resultWithin(SLOW_PROBE_MS, validated)));
    const early = isEarly ? this.#sources.fromStoreOrLeader(this.#range) : undefined;
    const outcome = await validated;
    heads.lastWasListed = outcome instanceof Headers;
    if (!(outcome instanceof Headers)) return this.#fromOutcome(outcome, early);
    const first = await (early ?? this.#sources.fromStoreOrLeader(this.#range));
    return first ? this.#synthesise(first, outcome) : this.#fromResponse(await this.#validation.fetchOwn());
  }

  /** How much of its beginning an unfinished prefetch has left; 0 if that is not worth a probe, or peers have the rest. */
  async #prefetchedBytes(): Promise<number> {
    const { sizeBytes, listedUrl } = this.#listed;
    const isWhole = this.#range.end - this.#range.start === sizeBytes;
    if (!isWhole || this.#validation.avoidsRanges || isPrecompressed(storedUrl(listedUrl))) return 0;
    const bytes = await storedStartBytes(this.#listed);
    if (bytes < MIN_RESUMED_BYTES || bytes === sizeBytes) return 0;
    return (await this.#leader.hasAll(this.#range)) ? 0 : bytes;
  }

  /** The page gets its headers only once the origin has begun to send the rest, so that no later request can fail it. */
  async #fromStoreAndOrigin(storedEnd: number): Promise<PageResponse> {
    const resuming = this.#sources.storedStartAndRest(storedEnd).catch(() => undefined);
    const outcome = await this.#validation.probe().catch(failure);
    const first = await resuming;
    if (first && outcome instanceof Headers) return this.#synthesise(first, outcome);
    first?.cancel();
    return outcome instanceof Headers ? this.#fromNetwork() : this.#fromOutcome(outcome);
  }

  /** The outcome of the page's own request, unless peers that have all of the file connect before it. */
  async #fromNetwork(): Promise<PageResponse> {
    // A copy of the request, which a signal needs, may cause a preflight, loses a player's Range, and is no navigation.
    if (this.#validation.isCrossOrigin || this.#parts.isPlayer || this.#parts.isDownload)
      return this.#fromOutcome(await this.#validation.fetchOwn().catch(failure));
    const abort = new AbortController();
    let hasResponded = false;
    // Any option resets these to the Service Worker's own.
    const { referrer, referrerPolicy } = this.#request;
    const fetching = fetchNetwork(this.#request, { signal: abort.signal, referrer, referrerPolicy })
      .catch(failure)
      .finally(() => {
        hasResponded = true;
      });
    while (this.#isWorthProbing && !hasResponded) {
      if (this.#leader.hasPeers) await within(CHECK_PEERS_EVERY_MS, fetching);
      else await Promise.race([fetching, this.#parts.leaders.changed]);
      if (hasResponded || !this.#leader.hasPeers) continue;
      if ((await Promise.race([fetching, this.#leader.hasAll(this.#range)])) !== true || hasResponded)
        continue;
      // Abort first: browsers allow six concurrent requests per host, and the engine's would queue behind this one.
      abort.abort();
      return this.#fromPeers(true);
    }
    return this.#fromOutcome(await fetching);
  }

  /**
   * What the origin did with the page's request. A failure is the page's, unless the origin has given it the file before.
   * `early`: the file, if it was requested already.
   */
  async #fromOutcome(outcome: Outcome, early?: Promise<BodyPart | undefined>): Promise<PageResponse> {
    const hasFailed = !(outcome instanceof Response) || isTransientStatus(outcome.status);
    const headers = hasFailed ? this.#headersWithoutOrigin : undefined;
    if (headers && (await this.#sources.canDoWithoutOrigin(this.#range))) {
      const first = await (early ?? this.#sources.fromStoreOrLeader(this.#range));
      if (first && outcome instanceof Response) void outcome.body?.cancel().catch(() => undefined);
      if (first) return this.#synthesise(first, headers);
    }
    void early?.then((part) => part?.cancel());
    if (outcome instanceof Response) return this.#fromResponse(outcome);
    throw outcome.error;
  }

  /** The headers of a response while the origin fails; undefined where there must be none. */
  get #headersWithoutOrigin(): Headers | undefined {
    const known = this.#parts.heads.get(this.#listed);
    // The failure may be that of a login, so only a visitor whom the origin has given the file outlasts it.
    if (!known?.isConfirmed && !known?.wasSent) return undefined;
    if (this.#validation.isForced || !mayBeStale(known)) return undefined;
    // A missing CORS header looks like an outage.
    if (this.#validation.isCrossOrigin && !known.isConfirmed) return undefined;
    if (headersOf(known).has("content-type")) return headersOf(known);
    const isUsable = this.#listed.mediaType || !NEEDS_TYPE.has(this.#request.destination);
    if (!isUsable || isPrecompressed(storedUrl(this.#listed.listedUrl))) return undefined;
    return planResponse(this.#listed, null)?.headers;
  }

  /** The network's response. If it is the listed file, peers may continue it. */
  #fromResponse(response: Response): PageResponse {
    const match = this.#validation.compare(response);
    const { status, headers } = response;
    // Errors are not recorded, as they may be transient.
    if (match === "other" && status < 400)
      this.#parts.heads.record(this.#listed, headers, { isListed: false, isCached: false });
    const mayBeCached = !/no-store/i.test(headers.get("cache-control") ?? "");
    const isExpected =
      status === (this.#request.headers.has("range") ? 206 : 200) &&
      firstByteOf(headers) === this.#range.start &&
      // A server may send less than the range (RFC 9110 §15.3.7).
      (status === 200 || headers.get("content-range")?.includes(`-${this.#range.end - 1}/`));
    if (!isExpected || match === "other") return this.#passThrough(response);
    const isKept = mayBeCached && this.#listed.sizeBytes < LARGE_FILE_BYTES;
    // A file that is not certain to be the listed one is adopted later, if the browser's cache has it (http-cache.ts).
    const isAdoptedLater =
      !this.#validation.isCrossOrigin &&
      (isKept || (this.#parts.isDownload && (mayBeCached || match === "unknown")));
    // A known file is verified here instead, or each revalidation with its outdated ETag would download it again.
    const isVerified =
      match === "listed" ||
      (match === "same-length" &&
        !this.#parts.isDownload &&
        this.#parts.heads.get(this.#listed)?.isConfirmed);
    if (isAdoptedLater && !isVerified) return this.#passThrough(response);
    // No page can look another origin's file up in the HTTP cache, and tell that it is there.
    if (match === "unknown" && isKept && this.#validation.isCrossOrigin)
      this.#parts.heads.record(this.#listed, headers, { isListed: true, isCached: true });
    if (match === "unknown")
      return status === 200 && !this.#parts.isPlayer ? this.#copy(response) : this.#passThrough(response);
    const first = this.#sources.fromResponse(response, this.#range, match);
    return this.#synthesise(first, headers, () => {
      const proved = first.match();
      if (proved === "unknown" && match !== "listed") return;
      const isCached = proved === "listed" && isKept && status === 200;
      const isListed = proved !== "other";
      // A range that matches says nothing about the rest.
      const isWhole = proved === "listed" && this.#range.end - this.#range.start === this.#listed.sizeBytes;
      const isConfirmed = isWhole || (isListed && this.#validation.isProved(headers));
      this.#parts.heads.record(this.#listed, headers, { isListed, isCached, isConfirmed });
    });
  }

  #passThrough(response: Response): PageResponse {
    this.#parts.keepAlive.passedThrough(this.#range.end - this.#range.start);
    return { response, isSynthetic: false };
  }

  /** For a compressed response, whose length does not show whether it is the listed file: the leader verifies a copy. */
  #copy(response: Response): PageResponse {
    if (!response.body || isPrivate(response.headers)) return this.#passThrough(response);
    const { manifest, listedUrl: url } = this.#listed;
    this.#parts.onNetworkBody?.();
    const body = copiedBody(response.body, {
      onBytes: (offset, bytes) => this.#parts.leaders.adopt(manifest, { url, offset, bytes }),
      onEnd: this.#parts.keepAlive.begin(),
    });
    return { response: new Response(body, response), isSynthetic: true };
  }

  /** A response that begins with `first`, and has the headers that the origin sent. */
  #synthesise(first: StoredPart | BodyPart, originHeaders: Headers, onEnd?: () => void): PageResponse {
    const { end } = this.#range;
    const ended = this.#parts.keepAlive.begin();
    const stop = new AbortController();
    const stored = "whole" in first ? first : undefined;
    const file = stored?.whole;
    const body = resumableBody({
      first,
      range: this.#range,
      signal: stop.signal,
      next: (position) => this.#sources.next({ start: position, end }),
      onEnd: () => {
        ended();
        onEnd?.();
        if (!file) this.#parts.onBodyEnd?.();
      },
    });
    const served = syntheticResponse(body, originHeaders, this.#parts);
    if (!file || served.response.status !== 200) return served;
    const taken = () => {
      stored.skip();
      stop.abort();
    };
    return { ...served, handover: { file: { ...file, version: versionOf(served.response.headers) }, taken } };
  }
}

/** The response to a request for `range`, with the headers that the origin sent. */
export function syntheticResponse(
  body: ReadableStream<Uint8Array>,
  originHeaders: Headers,
  { request, listed, range: { start, end } }: Pick<ResponderParts, "request" | "listed" | "range">,
): PageResponse {
  const isPart = request.headers.has("range");
  const headers = new Headers(originHeaders);
  headers.set("content-length", String(listed.storedBytes ?? end - start));
  headers.delete("content-range");
  if (isPart) headers.set("content-range", `bytes ${start}-${end - 1}/${listed.sizeBytes}`);
  const init = isPart ? { status: 206, statusText: "Partial Content" } : { status: 200, statusText: "OK" };
  return { response: new Response(body, { ...init, headers }), isSynthetic: true };
}

function failure(error: unknown): Outcome {
  return { error };
}
