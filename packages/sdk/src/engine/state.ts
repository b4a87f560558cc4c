import type { ContentId, PeerId } from "../base/ids.ts";
import type { Random } from "../base/random.ts";
import { TokenBucket } from "../base/rates.ts";
import { CHUNK_BYTES } from "../content/limits.ts";
import { CAN_CHAIN } from "../protocol/capabilities.ts";
import type { Frame } from "../protocol/frame.ts";
import type { PieceRun } from "../protocol/piece-run.ts";
import type { Effect, EngineEvent, OriginSpeed, ReadId } from "./io.ts";
import { ENGINE_DEFAULTS, type EngineOptions } from "./options.ts";
import { type Choker, TitForTat } from "./peers/choker.ts";
import { CreditThenReciprocity, type FreeRiderPolicy, RelayedPieces } from "./peers/free-riders.ts";
import type { Peer } from "./peers/peer.ts";
import type { RequestedChunk } from "./peers/request-pipeline.ts";
import { UplinkEstimate } from "./peers/uplink.ts";
import { ContributorsFirst, type UploadScheduler } from "./peers/upload-queue.ts";
import { Announcer } from "./swarm/announcer.ts";
import { ConnectivityProbe } from "./swarm/connectivity-probe.ts";
import type { DialRamp } from "./swarm/dial-ramp.ts";
import { Gossip } from "./swarm/gossip.ts";
import { Membership, Routes } from "./swarm/membership.ts";
import { OriginRoster } from "./swarm/origin-fetchers.ts";
import type { SuggestionPicker } from "./transfer/suggestion-picker.ts";
import type { ContentTransfer } from "./transfer/transfer.ts";

/** All that the engine knows. Only the handlers and the schedule change it, and append effects to it. */
export interface EngineState {
  readonly self: PeerId;
  readonly options: EngineOptions;
  readonly random: Random;
  /** The time of the current step, ms. */
  now: number;
  /** What the current step has decided so far. */
  readonly effects: Effect[];
  readonly contents: Map<ContentId, OpenContent>;
  /** The connected peers. */
  readonly peers: Map<PeerId, Peer>;

  readonly membership: Membership;
  readonly routes: Routes;
  readonly roster: OriginRoster;
  readonly gossip: Gossip;
  readonly announcer: Announcer;
  readonly trial: ConnectivityProbe;
  /** The tracker knows, or is about to learn, that this peer takes no more connections. */
  full: boolean;
  /** When the connections are checked next for silence and snubs. */
  checkConnectionsAt: number;
  /** Until then either end may dial again after a lost connection, because this machine has slept. */
  awakeUntil: number;
  /** When dials and announces are due next, and when they were last looked after. */
  swarmAt: number;
  swarmTendedAt: number;

  /** Undefined until it is measured. */
  originSpeed: OriginSpeed | undefined;
  /** Until when deadlines rest on it; undefined: they do not. */
  originTrustedUntil: number | undefined;

  /** Something happened that may change who is asked for what: everything is planned again in this step. */
  replan: boolean;
  /** A peer has nothing left to send: peers are asked for more in this step. */
  refill: boolean;
  /** Something small happened, as it does hundreds of times a second: it is planned for together with what follows. */
  replanSoon: boolean;
  plannedAt: number;

  readonly choker: Choker;
  readonly scheduler: UploadScheduler;
  readonly freeRiders: FreeRiderPolicy;
  readonly relayed: RelayedPieces;
  readonly uplink: UplinkEstimate;
  readonly bucket: TokenBucket;
  uploadAllowed: boolean;
  /** How much may still be uploaded before `maxUploadBytes` is reached. */
  uploadLeftBytes: number;
  /** Peers that may have requests in their upload queues. */
  readonly waiting: Set<Peer>;
  /** Reads from the store that serve a peer's request. */
  readonly reads: Map<ReadId, { readonly peer: PeerId; readonly request: number }>;
  /** Until then the bucket has no tokens for the next upload. */
  serveAt: number;
  /** Somebody's interest or presence changed: free upload slots are given out in this step. */
  rechoke: boolean;
  /** When all upload slots are given out again. */
  chokeAt: number;
  /** When upload slots that nobody uses are given to others. */
  fillAt: number;
  /** When a peer last requested something. */
  requestedAt: number;
  /** What peers have or want of us changed: a seeder may suggest other pieces to them. */
  suggestSoon: boolean;

  lastId: number;
}

/** One content, and what the peers know of our part in it. */
export interface OpenContent {
  readonly transfer: ContentTransfer;
  /** False when no origin serves it. */
  readonly origin: boolean;
  /** Others are better fit to share the origin's work. */
  unfit: boolean;
  /** Absent with an origin: there pieces have deadlines, and all peers are needed at once to share its work. */
  readonly widening: DialRamp | undefined;

  /** Pieces that were verified since the last have frames. */
  newPieces: number[];
  /** When the next have frames may be sent. */
  haveAt: number;
  /** The version of the wants that the peers know. */
  sentWantsVersion: number;
  /** The runs that, as far as the peers know, we are getting from the origin. */
  sentFetching: readonly PieceRun[];

  /** When to plan again, the origin's part included, if nothing happens before. */
  planAt: number;
  /** When to ask peers for pieces that they did not suggest, if nothing happens before. */
  planPeersAt: number;
  /** Something happened that the origin's part depends on: the next plan includes it. */
  replanOrigin: boolean;
  originPlannedAt: number;

  readonly suggestions: {
    /** There while we are a seeder that serves several peers. */
    picker: SuggestionPicker | undefined;
    dueAt: number;
    doneAt: number;
  };
}

/** What an engine knows before anything has happened. Its policies are chosen here; each content gets its own picker. */
export function initialState(parts: {
  readonly self: PeerId;
  readonly random: Random;
  readonly options?: Partial<EngineOptions>;
}): EngineState {
  const options = { ...ENGINE_DEFAULTS, ...parts.options };
  const { self, random } = parts;
  const uplink = new UplinkEstimate(options);
  const bucket = new TokenBucket({ minBurst: CHUNK_BYTES, maxBurst: options.uploadBurstBytes });
  bucket.limit(Math.min(options.uploadBytesPerSecond, uplink.allowance), 0);
  return {
    self,
    options,
    random,
    now: 0,
    effects: [],
    contents: new Map(),
    peers: new Map(),

    membership: new Membership({ self, options, random }),
    routes: new Routes(),
    roster: new OriginRoster(self),
    gossip: new Gossip(options),
    announcer: new Announcer({ timeoutMs: options.announceTimeoutMs }),
    trial: new ConnectivityProbe({
      hasFailed: options.peersUnreachable,
      minConnectTimeoutMs: options.minConnectTimeoutMs,
    }),
    full: false,
    checkConnectionsAt: Number.POSITIVE_INFINITY,
    awakeUntil: 0,
    swarmAt: 0,
    swarmTendedAt: 0,

    originSpeed: undefined,
    originTrustedUntil: undefined,

    replan: false,
    refill: false,
    replanSoon: false,
    plannedAt: Number.NEGATIVE_INFINITY,

    choker: new TitForTat({ optimisticEveryMs: options.optimisticEveryMs, random }),
    scheduler: new ContributorsFirst(options),
    freeRiders: new CreditThenReciprocity(options),
    relayed: new RelayedPieces(),
    uplink,
    bucket,
    uploadAllowed: true,
    uploadLeftBytes: options.maxUploadBytes,
    waiting: new Set(),
    reads: new Map(),
    serveAt: 0,
    rechoke: false,
    chokeAt: 0,
    fillAt: 0,
    requestedAt: 0,
    suggestSoon: false,

    lastId: 0,
  };
}

/** Every frame passes here, so that no peer gets one which it did not announce: it would hang up. */
export function send(state: EngineState, id: PeerId, frame: Frame): void {
  if (frame.type === "chain" && !((state.peers.get(id)?.capabilities ?? 0) & CAN_CHAIN)) return;
  state.effects.push({ type: "send", peer: id, frame });
}

export function report(state: EngineState, event: EngineEvent): void {
  state.effects.push({ type: "event", event });
}

/** A number that was not used before: for requests, reads and fetches. */
export function newId(state: EngineState): number {
  state.lastId = (state.lastId + 1) >>> 0 || 1;
  return state.lastId;
}

/** Takes back requests that we sent to a peer: the chosen ones, or all. */
export function cancelRequests(
  state: EngineState,
  peer: Peer,
  chosen?: (chunk: RequestedChunk) => boolean,
): void {
  for (const request of peer.pipeline.withdraw(chosen)) {
    send(state, peer.id, { type: "cancel", handle: 0, request });
  }
}

/** The next plan includes the origin's part, however short ago that was planned. */
export function planOriginNow(open: OpenContent): void {
  open.originPlannedAt = Number.NEGATIVE_INFINITY;
}
