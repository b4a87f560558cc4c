import { KIB, MIB } from "../../base/bytes.ts";
import { isPrecompressed, isTransientStatus } from "../../base/http.ts";
import { second } from "../../base/time.ts";
import { ELEMENT_WAIT_MS } from "../../client/deadlines.ts";
import type { Playback } from "../../client/playback.ts";
import type { Availability } from "../../client/responses/adoption.ts";
import { type ByteRange, planResponse } from "../../client/responses/response.ts";
import { within } from "../../platform/timers.ts";
import type { RemoteAnswer } from "../tabs/remote-fetch.ts";
import { type BodyPart, firstByteOf, resumableBody } from "../tabs/resumable-body.ts";
import { after, gapEnd, type NetworkPart, networkPart, storedPart } from "./body-parts.ts";
import type { KeepAlive } from "./keep-alive.ts";
import type { Leader, Leaders } from "./leaders.ts";
import type { ListedFile } from "./listed-files.ts";
import { fetchNetwork } from "./network.ts";
import {
  canBeMatched,
  headersOf,
  type Match,
  mayBeStale,
  type OriginHeads,
  Validation,
} from "./validation.ts";

/** A leading page that takes longer to react would answer late. While pages load, some are busy for half of it. */
const TAKEN_WITHIN_MS = second;
/** A page that is busy cannot use its own files either, so they wait as long as for peers by default. */
const OWN_TAKEN_WITHIN_MS = 2.5 * second;

/** How often the leader is asked whether peers have a file, while the origin's headers or its body are awaited. */
const CHECK_PEERS_EVERY_MS = second / 10;

/** An origin that takes longer for the probe is not waited for twice in a row. */
const SLOW_PROBE_MS = second;

/** Viewers who want a file of this size at the same time gain more by sharing the download than its probe costs. */
const MIN_SHARED_BYTES = 1 * MIB;

/** A player that was moved to another position stands still until it has about this much, so peers get little time for it. */
const SEEK: Playback = { dueInMs: 0.6 * second, bytes: 256 * KIB };

/** A smaller file arrives as soon as the origin could say whether it is the listed one. */
const MIN_PROBED_BYTES = 16 * KIB;

/** Browsers refuse these without a media type. */
const NEEDS_TYPE = new Set(["style", "script"]);

type Outcome = Response | { readonly error: unknown };

interface PageResponse {
  readonly response: Response;
  /** True when the worker made the response, false when it is the network's own. */
  readonly isSynthetic: boolean;
}

/**
 * The answer to one request for a listed file. Where nobody can help, the origin gets the page's own request, and the page its
 * outcome. Otherwise the origin decides whether the page may get the listed file: by its last response, or by one byte. If so,
 * the file comes from the store, the leading page or the network, each of which can continue where another one ended, and has
 * the headers that the origin sent.
 */
export class Responder {
  readonly #request: Request;
  readonly #pageId: string;
  readonly #range: ByteRange;
  readonly #listed: ListedFile;
  readonly #leaders: Leaders;
  readonly #heads: OriginHeads;
  readonly #keepAlive: Pick<KeepAlive, "begin" | "passedOn">;
  readonly #isPlayer: boolean;
  readonly #playback: Playback | undefined;
  readonly #validation: Validation;
  /** The leader that answers, and the last one that would not or could not. */
  #answeredBy: Leader | undefined;
  #refusedBy: Leader | undefined;
  /** How often leaders were asked, and how often the last one had been silent by then. */
  #asks = 0;
  #silencesBefore = 0;
  /** Set while the network is the body's source. */
  #networkPart: NetworkPart | undefined;
  #hasOriginFailed = false;
  #checkedPeersAt = 0;
  #peersHaveRest = false;

  constructor(parts: {
    readonly request: Request;
    /** The page that sent the request. */
    readonly pageId: string;
    readonly range: ByteRange;
    readonly listed: ListedFile;
    readonly leaders: Leaders;
    readonly heads: OriginHeads;
    readonly keepAlive: Pick<KeepAlive, "begin" | "passedOn">;
    /** The request is that of a `<video>` or `<audio>`. */
    readonly isPlayer: boolean;
  }) {
    this.#request = parts.request;
    this.#pageId = parts.pageId;
    this.#range = parts.range;
    this.#listed = parts.listed;
    this.#leaders = parts.leaders;
    this.#heads = parts.heads;
    this.#keepAlive = parts.keepAlive;
    this.#isPlayer = parts.isPlayer;
    if (parts.isPlayer && parts.range.start > 0) this.#playback = SEEK;
    this.#validation = new Validation(parts.request, parts.listed, parts.heads);
  }

  async get(): Promise<PageResponse> {
    const known = this.#heads.get(this.#listed);
    if (!known && !this.#isWorthProbing) return this.#fromNetwork();
    if (!known && this.#listed.isOptedIn) await within(ELEMENT_WAIT_MS, this.#leaderReady());
    if (!known && !this.#hasPeers) return this.#fromNetwork();
    const isAvailable =
      (await this.#isStored(this.#range)) || (await this.#availability(this.#range)) !== "none";
    if (!isAvailable && !this.#mayShareDownload) return this.#fromNetwork();
    const validation = this.#validation;
    const isPlaying = this.#playback !== undefined;
    return this.#fromPeers(known ? validation.revalidate(known, isPlaying) : validation.probe(), isAvailable);
  }

  /** Whether a few bytes from the origin can show that the rest need not come from there. */
  get #isWorthProbing(): boolean {
    return this.#listed.sizeBytes >= MIN_PROBED_BYTES && canBeMatched(this.#listed);
  }

  /** Whether other viewers may bring the rest. */
  get #hasPeers(): boolean {
    const leader = this.#leaders.get(this.#listed.manifest);
    // For a marked file the engine decides how long to look for peers.
    return leader !== undefined && (leader.hasPeers ?? this.#listed.isOptedIn) && this.#mayAsk(leader);
  }

  /** Whether the engine gets a file that no peer has yet, as others may want it at the same time. */
  get #mayShareDownload(): boolean {
    const { manifest, isOptedIn, sizeBytes } = this.#listed;
    const isWanted = isOptedIn || sizeBytes >= MIN_SHARED_BYTES || this.#leaders.get(manifest)?.waitsForPeers;
    return isWanted === true && this.#hasPeers;
  }

  /** A page that was only busy for a while gets a second chance once it replies again. */
  #mayAsk(leader: Leader): boolean {
    if (leader.isSilent) return false;
    return leader !== this.#refusedBy || (this.#asks < 2 && leader.silences > this.#silencesBefore);
  }

  #isStored({ start }: ByteRange): Promise<boolean> {
    return storedPart(this.#listed, { start, end: start + 1 }, () => undefined).then(Boolean);
  }

  async #availability(range: ByteRange): Promise<Availability> {
    const leader = this.#leaders.get(this.#listed.manifest);
    if (!leader || !this.#mayAsk(leader)) return "none";
    return leader.availability(this.#listed.listedUrl, range, this.#takenWithinMs(leader));
  }

  async #isComplete(range: ByteRange): Promise<boolean> {
    return (await this.#availability(range)) === "all";
  }

  #takenWithinMs({ pageId }: Leader): number {
    return pageId === this.#pageId && !this.#playback ? OWN_TAKEN_WITHIN_MS : TAKEN_WITHIN_MS;
  }

  /** `validating`: the origin's headers, or its response to the page's request. */
  async #fromPeers(validating: Promise<Headers | Response>, isAvailable: boolean): Promise<PageResponse> {
    const validated = validating.catch(failure);
    // What peers have is requested at the same time when the origin will probably agree, which saves a round trip.
    const isLikely = isAvailable && (this.#heads.lastWasListed || this.#listed.isOptedIn);
    const isEarly =
      !isPrecompressed(this.#listed.listedUrl) && (isLikely || (await isSlow(validated, SLOW_PROBE_MS)));
    const early = isEarly ? this.#fromStoreOrLeader(this.#range) : undefined;
    const outcome = await validated;
    this.#heads.lastWasListed = outcome instanceof Headers;
    if (!(outcome instanceof Headers)) return this.#fromOutcome(outcome, early);
    const first = await (early ?? this.#fromStoreOrLeader(this.#range));
    return first ? this.#made(first, outcome) : this.#fromResponse(await fetchNetwork(this.#request));
  }

  /** The outcome of the page's own request, unless peers that have all of the file turn up before it. */
  async #fromNetwork(): Promise<PageResponse> {
    const abort = new AbortController();
    let isAnswered = false;
    const fetching = this.#fetchUntil(abort.signal)
      .catch(failure)
      .finally(() => {
        isAnswered = true;
      });
    while (this.#isWorthProbing && !isAnswered) {
      if (this.#hasPeers) await within(CHECK_PEERS_EVERY_MS, fetching);
      else await Promise.race([fetching, this.#leaders.changed]);
      if (isAnswered || !this.#hasPeers) continue;
      if ((await Promise.race([fetching, this.#isComplete(this.#range)])) !== true || isAnswered) continue;
      // Aborted before the engine is asked: browsers allow six requests at once, and the engine's would wait behind it.
      abort.abort();
      return this.#fromPeers(this.#validation.probe(), true);
    }
    return this.#fromOutcome(await fetching);
  }

  /** Sends the page's request to the network. */
  #fetchUntil(signal: AbortSignal): Promise<Response> {
    const request = this.#request;
    if (!this.#isPlayer || !request.headers.has("range")) return fetchNetwork(request, { signal });
    // `fetch` with a signal copies the request, and the copy of an element's request has no Range header.
    const { url, headers, credentials, referrer, referrerPolicy } = request;
    const init: RequestInit = { headers, credentials, referrer, referrerPolicy, signal, redirect: "manual" };
    // Only the element's own request may follow a redirect to another site.
    return fetchNetwork(url, init).then((response) =>
      response.type === "opaqueredirect" ? fetchNetwork(request) : response,
    );
  }

  /**
   * What the origin did with the page's request. A failure is the page's, unless the file is at hand without the origin.
   * `early`: the file, if it was requested already.
   */
  async #fromOutcome(outcome: Outcome, early?: Promise<BodyPart | undefined>): Promise<PageResponse> {
    const hasFailed = !(outcome instanceof Response) || isTransientStatus(outcome.status);
    const headers = hasFailed ? this.#headersWithoutOrigin : undefined;
    if (headers && (await this.#canDoWithoutOrigin(this.#range))) {
      const first = await (early ?? this.#fromStoreOrLeader(this.#range));
      if (first && outcome instanceof Response) void outcome.body?.cancel().catch(() => undefined);
      if (first) return this.#made(first, headers);
    }
    void early?.then((part) => part?.cancel());
    if (outcome instanceof Response) return this.#fromResponse(outcome);
    throw outcome.error;
  }

  /** The headers of a response that the origin has not confirmed; undefined where there must be none. */
  get #headersWithoutOrigin(): Headers | undefined {
    const known = this.#heads.get(this.#listed);
    if (known && !mayBeStale(known)) return undefined;
    if (known && headersOf(known).has("content-type")) return headersOf(known);
    const isUsable = this.#listed.mediaType || !NEEDS_TYPE.has(this.#request.destination);
    if (!isUsable || isPrecompressed(this.#listed.listedUrl)) return undefined;
    return planResponse(this.#listed, null)?.headers;
  }

  /** Without a leader, a store that has the first and the last piece most likely has all. */
  async #canDoWithoutOrigin(range: ByteRange): Promise<boolean> {
    const last = { start: range.end - 1, end: range.end };
    return ((await this.#isStored(range)) && (await this.#isStored(last))) || this.#isComplete(range);
  }

  /** The network's response. If it is the listed file, peers may continue it. */
  #fromResponse(response: Response): PageResponse {
    const match = this.#validation.compare(response);
    const { status, headers } = response;
    // Errors are not recorded, as they may pass.
    if (match === "other" && status < 400)
      this.#heads.record(this.#listed, headers, { isListed: false, isCached: false });
    const mayBeCached = !/no-store/i.test(headers.get("cache-control") ?? "");
    const isExpected =
      status === (this.#request.headers.has("range") ? 206 : 200) &&
      firstByteOf(headers) === this.#range.start &&
      // A server may send less than the range (RFC 9110 §15.3.7).
      (status === 200 || headers.get("content-range")?.includes(`-${this.#range.end - 1}/`));
    // A file that is not certain to be the listed one can be adopted later, if the browser's cache has it (http-cache.ts).
    if (!isExpected || match === "other" || match === "unknown" || (match === "same-length" && mayBeCached))
      return this.#passOn(response);
    const first = this.#partOf(response, this.#range, match);
    return this.#made(first, headers, () => {
      const proved = first.match();
      if (proved === "unknown" && match !== "listed") return;
      const isCached = proved === "listed" && mayBeCached && status === 200;
      this.#heads.record(this.#listed, headers, { isListed: proved !== "other", isCached });
    });
  }

  #passOn(response: Response): PageResponse {
    this.#keepAlive.passedOn(this.#range.end - this.#range.start);
    return { response, isSynthetic: false };
  }

  /** A response that begins with `first`, and has the headers that the origin sent. */
  #made(first: BodyPart, originHeaders: Headers, onEnd?: () => void): PageResponse {
    const { start, end } = this.#range;
    const isPart = this.#request.headers.has("range");
    const headers = new Headers(originHeaders);
    headers.set("content-length", String(end - start));
    headers.delete("content-range");
    if (isPart) headers.set("content-range", `bytes ${start}-${end - 1}/${this.#listed.sizeBytes}`);
    const ended = this.#keepAlive.begin();
    const body = resumableBody({
      first,
      range: this.#range,
      next: (position) => this.#next({ start: position, end }),
      onEnd: () => {
        ended();
        onEnd?.();
      },
    });
    const init = isPart ? { status: 206, statusText: "Partial Content" } : { status: 200, statusText: "OK" };
    return { response: new Response(body, { ...init, headers }), isSynthetic: true };
  }

  /** The source of the rest, after the last one ended early. An origin that has failed is not asked again. */
  async #next(rest: ByteRange): Promise<BodyPart | undefined> {
    const [network, leader] = [this.#networkPart, this.#answeredBy];
    this.#networkPart = this.#answeredBy = undefined;
    this.#peersHaveRest = false;
    if (network?.canBeContinued() === false) return undefined;
    // A leader whose answer broke off is not asked again, but another one may be.
    this.#refusedBy = leader ?? this.#refusedBy;
    // The engine of a leader that is still there gives up only when the origin has failed, and peers lack the rest.
    const isLeading = leader && leader === this.#leaders.get(this.#listed.manifest);
    this.#hasOriginFailed ||=
      network?.hasFailed() || (isLeading === true && leader.silences === this.#silencesBefore);
    if (!this.#hasOriginFailed) return (await this.#fromStoreOrLeader(rest)) ?? this.#restFromNetwork(rest);
    const sent = network?.unverified() ?? new Uint8Array();
    const range = { start: rest.start - sent.byteLength, end: rest.end };
    const part = (await this.#canDoWithoutOrigin(range)) ? await this.#fromStoreOrLeader(range) : undefined;
    if (!part || sent.byteLength === 0) return part;
    const confirmed = await after(sent, part).catch(() => undefined);
    if (!confirmed) part.cancel();
    return confirmed;
  }

  async #fromStoreOrLeader(range: ByteRange): Promise<BodyPart | undefined> {
    const { listedUrl: url, manifest } = this.#listed;
    const onUsed = (used: ByteRange) => this.#leaders.used(manifest, { url, ...used, from: "store" });
    return (await storedPart(this.#listed, range, onUsed)) ?? (await this.#fromLeader(range));
  }

  async #fromLeader({ start, end }: ByteRange): Promise<RemoteAnswer | undefined> {
    const leader = this.#leaders.get(this.#listed.manifest);
    if (!leader || !this.#mayAsk(leader)) return undefined;
    this.#asks++;
    this.#silencesBefore = leader.silences;
    // What peers lack is requested from the origin by this URL.
    const { url } = this.#request;
    const { sizeBytes } = this.#listed;
    const range = start === 0 && end === sizeBytes ? null : `bytes=${start}-${end - 1}`;
    this.#leaders.watchPages();
    const playback = this.#playback;
    const answer = await leader.remote.fetch({ url, range, playback }, this.#takenWithinMs(leader));
    const etag = planResponse(this.#listed, null)?.headers.get("etag");
    // A page that was opened before the last deployment may have an older version.
    if (answer && answer !== "gone" && answer.headers.get("etag") === etag) {
      this.#answeredBy = leader;
      return answer;
    }
    this.#refusedBy = leader;
    if (answer && answer !== "gone") answer.cancel();
    return undefined;
  }

  /**
   * Whole pieces from the network, since what was sent already has to be followed by verified bytes. It ends where the
   * store has pieces again, as it has of a film in which a player jumped.
   */
  async #restFromNetwork(rest: ByteRange): Promise<BodyPart | undefined> {
    const { pieceBytes, sizeBytes } = this.#listed;
    const range = { start: rest.start, end: await gapEnd(this.#listed, rest) };
    const start = range.start - (range.start % pieceBytes);
    const end = Math.min(sizeBytes, Math.ceil(range.end / pieceBytes) * pieceBytes);
    const response = await this.#validation.fetch({ range: `bytes=${start}-${end - 1}` });
    return response.ok ? this.#partOf(response, range, undefined) : undefined;
  }

  /** `match`: of the first response; undefined for the rest of an answer that has begun. */
  #partOf(response: Response, range: ByteRange, match: Match | undefined): NetworkPart {
    const { listedUrl: url, manifest } = this.#listed;
    this.#networkPart = networkPart({
      listed: this.#listed,
      response,
      from: firstByteOf(response.headers),
      range,
      strict: match === undefined,
      adopt: (offset, bytes) => this.#leaders.adopt(manifest, { url, offset, bytes }),
      canPeersContinue: (start) =>
        match !== "same-length" && this.#havePeersRest({ start, end: this.#range.end }),
    });
    return this.#networkPart;
  }

  /**
   * What the leader last said, so that the body does not wait for it. A response is given up only for peers that have all of
   * the rest: a second request may be refused, or bring another version. Without ranges it would bring the whole file again.
   */
  #havePeersRest(rest: ByteRange): boolean {
    if (!this.#hasPeers || this.#validation.ignoresRanges) return false;
    if (!this.#peersHaveRest && Date.now() - this.#checkedPeersAt >= CHECK_PEERS_EVERY_MS) {
      this.#checkedPeersAt = Number.POSITIVE_INFINITY;
      void this.#isComplete(rest).then((isComplete) => {
        this.#checkedPeersAt = Date.now();
        this.#peersHaveRest = isComplete;
      });
    }
    return this.#peersHaveRest;
  }

  /** Settles when a leader that did not refuse knows whether there are other viewers. */
  async #leaderReady(): Promise<void> {
    for (;;) {
      const leader = this.#leaders.get(this.#listed.manifest);
      if (leader && leader !== this.#refusedBy && leader.hasPeers !== undefined) return;
      await this.#leaders.changed;
    }
  }
}

function failure(error: unknown): Outcome {
  return { error };
}

async function isSlow(promise: Promise<unknown>, ms: number): Promise<boolean> {
  let isPending = true;
  await within(
    ms,
    promise.then(() => {
      isPending = false;
    }),
  );
  return isPending;
}
