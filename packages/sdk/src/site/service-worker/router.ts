import { type ByteRange, planResponse } from "../../client/responses/response.ts";
import type { Load } from "../../platform/loads.ts";
import type { KeepAlive } from "./keep-alive.ts";
import { Leaders, type Pages } from "./leaders.ts";
import type { FileRequest, KnownManifests, ListedFile } from "./listed-files.ts";
import { fetchNetwork } from "./network.ts";
import { NetworkLoads } from "./network-loads.ts";
import { PartLookups } from "./part-lookups.ts";
import type { PeerHistory } from "./peer-history.ts";
import { PlayerStarts } from "./player-starts.ts";
import { isPlayer, type Players } from "./players.ts";
import { LARGE_FILE_BYTES, Responder } from "./responder.ts";
import type { FetchEvent } from "./scope.ts";
import type { OriginHeads } from "./validation.ts";

export interface RouterParts {
  readonly pages: Pages;
  readonly heads: OriginHeads;
  readonly keepAlive: KeepAlive;
  readonly players: Players;
  readonly peerHistory: PeerHistory;
}

/** Leads a request, or its bytes, to the leader of the manifest that lists it, or leaves it to the network. */
export class Router {
  readonly manifests: KnownManifests;
  readonly leaders: Leaders;
  readonly partLookups: PartLookups;
  readonly loads = new NetworkLoads((load) => this.report(load));
  readonly #parts: RouterParts;
  readonly #starts = new PlayerStarts();

  constructor(parts: RouterParts, manifests: KnownManifests) {
    this.#parts = parts;
    this.manifests = manifests;
    this.leaders = new Leaders(parts.pages, (manifest, had) => parts.peerHistory.record(manifest, had));
    this.partLookups = new PartLookups(manifests, this.leaders);
  }

  /** Tells the leader of the manifest that lists the URL. False when none does. */
  report(load: Load): boolean {
    const listed = this.manifests.find(load.url);
    if (listed) this.leaders.report(listed.manifest, load);
    return listed !== undefined;
  }

  /** Undefined for a request that is left to the network. */
  respond(event: FetchEvent, fileRequest: FileRequest): Promise<Response> | undefined {
    const { request, clientId } = event;
    const { players } = this.#parts;
    const listed = this.manifests.find(fileRequest.url);
    const range = listed && rangeOf(fileRequest, listed);
    const wanted =
      listed && range && this.#isWorthwhile(listed, range, request) ? { listed, range } : undefined;
    if (isPlayer(request) && !players.isHandled(clientId, fileRequest, wanted?.listed)) return undefined;
    if (wanted) return this.#serve(event, fileRequest, wanted);
    // The file was listed when the player began, which therefore needs a synthetic response (players.ts).
    return isPlayer(request) ? fetchNetwork(request).then(asSynthetic) : undefined;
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
    return this.leaders.get(listed.manifest)?.hasPeers || peerHistory.mayHavePeers(listed.manifest);
  }

  async #serve(
    { request, clientId }: FetchEvent,
    fileRequest: FileRequest,
    wanted: { readonly listed: ListedFile; readonly range: ByteRange },
  ): Promise<Response> {
    const parts = { ...this.#parts, ...wanted, request, isPlayer: isPlayer(request), pageId: clientId };
    const start =
      parts.isPlayer && fileRequest.range !== null ? this.#starts.of(clientId, wanted.listed) : undefined;
    const responder = new Responder({ ...parts, leaders: this.leaders, loads: this.loads, start });
    // There is no `waitUntil` for the body's end: Chromium ends an event after five minutes, and its response with it, but not a
    // response whose event is over.
    const { response, isSynthetic } = await responder.get();
    if (!parts.isPlayer || isSynthetic) return response;
    return parts.players.startedByNetwork(clientId, fileRequest) ? response : asSynthetic(response);
  }
}

/** The requested bytes; undefined when there are none, or several ranges, which only the origin serves. */
function rangeOf({ range }: FileRequest, listed: ListedFile): ByteRange | undefined {
  const plan = planResponse(listed, range);
  if (!plan || (range !== null && plan.status !== 206)) return undefined;
  return plan.range.end > plan.range.start ? plan.range : undefined;
}

function asSynthetic(response: Response): Response {
  return response.ok ? new Response(response.body, response) : response;
}
