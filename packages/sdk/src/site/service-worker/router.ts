import { isPrecompressed } from "../../base/http.ts";
import { requestedRange } from "../../client/bodies/hidden-range.ts";
import { type ByteRange, planResponse } from "../../client/responses/response.ts";
import { decodedUrl } from "../../content/decoded-files.ts";
import type { Load } from "../../platform/loads.ts";
import { LARGE_FILE_BYTES } from "../../platform/origin/http-cache.ts";
import { isCrossOrigin } from "../../platform/urls.ts";
import { CrossOriginPlayers, withCors } from "./cross-origin-players.ts";
import { EarlyPlayers } from "./early-players.ts";
import type { FileRequest } from "./file-request.ts";
import type { KeepAlive } from "./keep-alive.ts";
import { LeaderSource, type LeaderSourceParts } from "./leader-source.ts";
import { Leaders, type Pages } from "./leaders.ts";
import type { KnownManifests, ListedFile } from "./listed-files.ts";
import { backToBrowser, fetchNetwork } from "./network.ts";
import { NetworkLoads } from "./network-loads.ts";
import { PartLookups } from "./part-lookups.ts";
import type { PeerHistory } from "./peer-history.ts";
import { AllPlayerRanges, fetchForPlayer, type PlayerRanges } from "./player-ranges.ts";
import { isFirstRequest, isPlayer, type Players } from "./players.ts";
import { QueuedCopies } from "./queued-copies.ts";
import { type PageResponse, Responder, type ResponderParts } from "./responder.ts";
import type { FetchEvent } from "./scope.ts";
import { isStoredForm } from "./stored-form.ts";
import type { OriginHeads } from "./validation.ts";

export interface RouterParts {
  readonly pages: Pages;
  readonly heads: OriginHeads;
  readonly keepAlive: KeepAlive;
  readonly players: Players;
  readonly peerHistory: PeerHistory;
}

interface Wanted {
  readonly listed: ListedFile;
  readonly range: ByteRange;
}

type Sent = Pick<FetchEvent, "request" | "clientId">;

/** What is known of a file that a page has named. */
const NAMED = { isOptedIn: false, mediaType: undefined };

/** Leads a request, or its bytes, to the leader of the manifest that lists it, or leaves it to the network. */
export class Router {
  readonly manifests: KnownManifests;
  readonly leaders: Leaders;
  readonly partLookups: PartLookups;
  readonly earlyPlayers: EarlyPlayers;
  readonly crossOriginPlayers: CrossOriginPlayers;
  readonly loads = new NetworkLoads((load) => this.report(load));
  readonly #parts: RouterParts;
  readonly #copies: QueuedCopies;
  readonly #playerRanges = new AllPlayerRanges();

  constructor(parts: RouterParts, manifests: KnownManifests) {
    this.#parts = parts;
    this.manifests = manifests;
    this.leaders = new Leaders(parts.pages, (manifest, had) => parts.peerHistory.record(manifest, had));
    this.partLookups = new PartLookups(manifests, this.leaders);
    this.earlyPlayers = new EarlyPlayers(this.leaders, parts.keepAlive);
    this.crossOriginPlayers = new CrossOriginPlayers({
      manifests,
      earlyPlayers: this.earlyPlayers,
      heads: parts.heads,
    });
    this.#copies = new QueuedCopies(this.leaders, parts.keepAlive);
  }

  /** Tells the leader of the manifest that lists the URL. False when none does. */
  report(load: Load): boolean {
    const manifest = (this.manifests.find(load.url) ?? this.earlyPlayers.namedBy(load.url))?.manifest;
    if (manifest) this.leaders.report(manifest, load);
    return manifest !== undefined;
  }

  /** Undefined for a request that is left to the network. */
  respond(event: FetchEvent, fileRequest: FileRequest): Promise<Response> | undefined {
    const { request, clientId } = event;
    const { players } = this.#parts;
    const listed = this.find(fileRequest);
    const range = listed && rangeOf(fileRequest, listed);
    const wanted =
      listed && range && this.#isWorthwhile(listed, range, request) ? { listed, range } : undefined;
    if (!isPlayer(request)) return this.#serveFile(event, fileRequest, wanted);
    const manifest = (listed ? wanted?.listed : this.earlyPlayers.namedBy(fileRequest.url))?.manifest;
    if (!players.isHandled(clientId, fileRequest, manifest ? (listed ?? NAMED) : undefined)) return undefined;
    if (manifest) this.#copies.played(manifest);
    return isCrossOrigin(request.url)
      ? this.#serveCrossOriginPlayer(event, fileRequest, wanted)
      : this.#servePlayer(event, fileRequest, wanted);
  }

  /** A file that is stored compressed is taken to reach the page decoded, unless the origin has sent it as it is. */
  find({ url, range }: FileRequest): ListedFile | undefined {
    const { heads } = this.#parts;
    const stored = this.manifests.find(url);
    const decoded = stored && range === null ? this.manifests.find(decodedUrl(url)) : undefined;
    // CORS hides Content-Encoding, so a page has to have seen by the hashes which form it gets.
    if (isCrossOrigin(url) && isPrecompressed(url))
      return [decoded, stored].find((form) => form && heads.get(form)?.isListed);
    if (!stored || !decoded) return stored;
    return (heads.get(decoded)?.isListed ?? !heads.get(stored)?.isListed) ? decoded : stored;
  }

  /** Whether handling the request may beat the browser's own fetch. It does not when no peer has a small file. */
  #isWorthwhile(listed: ListedFile, { start, end }: ByteRange, request: Request): boolean {
    const { heads, peerHistory } = this.#parts;
    const known = heads.get(listed);
    if (known) return known.isListed && !known.isCached;
    // The HTTP cache may not give it back, so it can only be seeded if it passes through here.
    if ((isPlayer(request) ? listed.sizeBytes : end - start) >= LARGE_FILE_BYTES) return true;
    // Peers may connect while the response is in flight, and then continue it.
    if (listed.isOptedIn) return true;
    // Its probe would delay it.
    if (isPlayer(request) && isCrossOrigin(request.url)) return false;
    return this.leaders.get(listed.manifest)?.hasPeers || peerHistory.mayHavePeers(listed.manifest);
  }

  // There is no `waitUntil` for the body's end: Chromium ends an event after five minutes, and its response with it, but not a
  // response whose event is over.
  async #serve(
    { request, clientId }: Sent,
    wanted: Wanted,
    { isPlayer, playerRanges }: Pick<ResponderParts, "isPlayer" | "playerRanges"> = { isPlayer: false },
  ): Promise<PageResponse> {
    const { leaders, loads } = this;
    const parts = { ...this.#parts, ...wanted, leaders, loads, request, pageId: clientId, playerRanges };
    const stored = wanted.listed.storedBytes === undefined ? undefined : await this.#storedOnPeers(parts);
    const mayWaitMs = playerRanges?.leadMs(wanted.range, loads.bytesPerSecond);
    const { manifest, sizeBytes } = wanted.listed;
    const isLarge = !isPlayer && wanted.range.end - wanted.range.start >= LARGE_FILE_BYTES;
    const onNetworkBody = () => void (isLarge && this.#copies.downloads(manifest, sizeBytes));
    return new Responder({ ...parts, ...stored, mayWaitMs, isPlayer, onNetworkBody }).get();
  }

  /** If the origin's response shows that a compressed file arrives as it is stored, peers may continue that form. */
  #serveFile(
    sent: Sent,
    { url, range }: FileRequest,
    wanted: Wanted | undefined,
  ): Promise<Response> | undefined {
    const { request, clientId: pageId } = sent;
    const { leaders, loads, manifests } = this;
    const serving = wanted && this.#serve(sent, wanted);
    const listed = range === null && manifests.find(decodedUrl(url)) ? manifests.find(url) : undefined;
    if (!listed || listed.sizeBytes < LARGE_FILE_BYTES || this.#parts.heads.get(listed))
      return serving?.then(({ response }) => response);
    const parts = { ...this.#parts, leaders, loads, request, pageId, listed, isPlayer: false };
    const responder = new Responder({ ...parts, range: { start: 0, end: listed.sizeBytes } });
    const continued = async (response: Response) =>
      (await isStoredForm(response, listed).catch(() => false)) ? responder.from(response) : response;
    return serving
      ? serving.then(({ response, isSynthetic }) => (isSynthetic ? response : continued(response)))
      : fetchNetwork(request).then(continued);
  }

  /** Peers have the stored form of a file only if its origin sends no Content-Encoding. */
  async #storedOnPeers(parts: LeaderSourceParts): Promise<Wanted | undefined> {
    const listed = this.#parts.heads.get(parts.listed) ? undefined : this.manifests.find(parts.request.url);
    if (!listed) return undefined;
    const range = { start: 0, end: listed.sizeBytes };
    const leader = new LeaderSource({ ...parts, listed }, undefined);
    return leader.hasPeers && (await leader.availability(range)) !== "none" ? { listed, range } : undefined;
  }

  /** Once a player has had a synthetic response, it needs them to the end, even if its file is not listed (players.ts). */
  async #servePlayer(
    event: FetchEvent,
    fileRequest: FileRequest,
    wanted: Wanted | undefined,
  ): Promise<Response> {
    const { response, isSynthetic } = await this.#nextRange(event, wanted, undefined);
    if (isSynthetic || this.#parts.players.startedByNetwork(event.clientId, fileRequest)) return response;
    return response.ok ? new Response(response.body, response) : response;
  }

  /** A player that cannot begin with CORS sends its own requests. */
  async #serveCrossOriginPlayer(
    { request: own, clientId }: FetchEvent,
    fileRequest: FileRequest,
    wanted: Wanted | undefined,
  ): Promise<Response> {
    const request = withCors(own);
    const serve = async () => {
      const sizeBytes = await this.crossOriginPlayers.sizeOf(clientId, request.url);
      const { response } = await this.#nextRange({ request, clientId }, wanted, sizeBytes);
      return new Response(response.body, response);
    };
    const { players } = this.#parts;
    if (!isFirstRequest(fileRequest.range) || players.hadSynthetic(clientId, own.url)) return serve();
    const isAdmitted = typeof (await this.crossOriginPlayers.admit(clientId, request)) === "number";
    const response = isAdmitted ? await serve().catch(() => undefined) : undefined;
    if (response?.ok) {
      players.startedSynthetic(clientId, own.url);
      return response;
    }
    void response?.body?.cancel().catch(() => undefined);
    players.startedByNetwork(clientId, fileRequest);
    return backToBrowser(own.url);
  }

  /** `sizeBytes`: of a file on another origin. */
  async #nextRange(
    sent: Sent,
    wanted: Wanted | undefined,
    sizeBytes: number | undefined,
  ): Promise<PageResponse> {
    const { request, clientId } = sent;
    const ranges = this.#playerRanges.of(clientId, request.url);
    const isCut = request.headers.has("range") && (wanted?.listed.sizeBytes ?? 0) >= LARGE_FILE_BYTES;
    const served = await (wanted
      ? this.#serve(sent, wanted, { isPlayer: true, playerRanges: isCut ? ranges : undefined })
      : this.#serveUnlisted(request, ranges, sizeBytes));
    ranges.responds(served.response);
    return served;
  }

  /** On a first visit, the manifest is not known before the page runs an engine. */
  async #serveUnlisted(
    request: Request,
    ranges: PlayerRanges,
    sizeBytes: number | undefined,
  ): Promise<PageResponse> {
    const { url, headers } = request;
    const isOwnOrigin = !isCrossOrigin(url);
    const requested = requestedRange(headers.get("range"));
    // Only an open range shows the length of another origin's file.
    const range = requested && (isOwnOrigin || sizeBytes) ? ranges.cut(requested) : undefined;
    const requestedAt = performance.now();
    const response = await (requested
      ? fetchForPlayer(request, { range, sizeBytes })
      : fetchNetwork(request));
    if (response.status !== 206) return { response, isSynthetic: false };
    // Resource Timing may hide the size of another origin's response.
    const onRead = isOwnOrigin ? undefined : this.loads.meter(url, requestedAt);
    return { response: this.earlyPlayers.copied(url, response, onRead), isSynthetic: true };
  }
}

/** The requested bytes; undefined when there are none, or several ranges, which only the origin serves. */
function rangeOf({ range }: FileRequest, listed: ListedFile): ByteRange | undefined {
  const plan = planResponse(listed, range);
  if (!plan || (range !== null && plan.status !== 206)) return undefined;
  return plan.range.end > plan.range.start ? plan.range : undefined;
}
