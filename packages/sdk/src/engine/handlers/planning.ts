import type { ContentId, PeerId } from "../../base/ids.ts";
import { second } from "../../base/time.ts";
import type { Bitfield } from "../../content/bitfield.ts";
import { inRun } from "../../protocol/piece-run.ts";
import { lacks, type Peer, type PeerContent } from "../peers/peer.ts";
import { type EngineState, newId, type OpenContent, send } from "../state.ts";
import { OriginFetchers } from "../swarm/origin-fetchers.ts";
import type { ChunkRequest } from "../transfer/peer-plan.ts";
import type { PlanContext, Supplier } from "../transfer/piece-sources.ts";
import type { ContentTransfer } from "../transfer/transfer.ts";
import type { Wants } from "../transfer/wants.ts";
import { checkConnectionsSoon } from "./connections.ts";
import { abandonUnwanted, usedByOthers } from "./downloads.ts";

/*
 * Makes the plan of one content and carries it out: which chunks to request from which peers, and what to fetch from
 * the origin. A `ContentTransfer` decides; this file gives it what it has to know of the peers and the swarm.
 */

/** Plans what to request from peers, and what to fetch from the origin when that is due too. */
export function planContent(state: EngineState, open: OpenContent, withOrigin: boolean): void {
  const { transfer } = open;
  const { content } = transfer;
  open.planPeersAt = Number.POSITIVE_INFINITY;
  retrySnubbed(state, open);
  if (open.origin) noteDownlinkDelay(state);
  if (!withOrigin && transfer.complete) return;
  if (!withOrigin && !peersHaveRoom(state)) return planWhenPaced(state, open);
  const suppliers = suppliersOf(state, transfer);
  const plan = transfer.plan({
    now: state.now,
    self: state.self,
    suppliers,
    maxFetchers: OriginFetchers.size,
    committee: withOrigin ? fetchersOf(state, transfer) : [],
    hasOrigin: open.origin,
    originSpeed: state.originSpeed,
    otherContents: usedByOthers(state, content),
    withOrigin,
    ...(withOrigin ? expectedPeers(state, transfer) : NO_EXPECTED_PEERS),
  });
  if (withOrigin) {
    open.replanOrigin = false;
    open.originPlannedAt = state.now;
    open.planAt = plan.wakeAt;
  }
  for (const fetch of plan.stop) state.effects.push({ type: "cancel-origin", fetch });
  // If no suggestions come, we choose for ourselves after a while.
  const isIdle = plan.requests.length === 0 && !transfer.wants.isEmpty;
  if (isIdle && suppliers.some(({ serving, suggested }) => serving && suggested))
    open.planPeersAt = state.now + state.options.idleAfterMs;
  for (const request of plan.requests) requestChunk(state, transfer, request);
  planWhenPaced(state, open);
  for (const run of plan.runs) {
    const fetch = newId(state);
    const { resource, first, limit, whole, isOnPeers, reason } = run;
    transfer.origin.start({ ...run, fetch, at: state.now, next: first });
    state.effects.push({
      type: "fetch-origin",
      fetch,
      content,
      resource,
      first,
      count: limit - first,
      whole,
      ...(isOnPeers && { isOnPeers }),
      reason,
    });
  }
  for (const { want, error } of plan.lost) state.effects.push({ type: "want-failed", want, error });
  if (plan.lost.length > 0) abandonUnwanted(state, transfer);
}

/** Ranges from the origin arrive in bursts, and the peers' responses wait behind them for about this long. */
const BEHIND_ORIGIN_MS = 45;

function noteDownlinkDelay({ contents, peers, now }: EngineState): void {
  const isShared = [...contents.values()].some(({ transfer }) => transfer.origin.isInUse(now));
  for (const { pipeline } of peers.values()) pipeline.downlinkDelayMs = isShared ? BEHIND_ORIGIN_MS : 0;
}

/** Requests that only pacing holds back are planned as soon as it lets them out. */
function planWhenPaced({ peers, now }: EngineState, open: OpenContent): void {
  for (const { pipeline } of peers.values())
    open.planPeersAt = Math.min(open.planPeersAt, pipeline.pacedAt(now));
}

/** Where no origin helps and nothing is on its way, peers that were too slow once are the only hope. */
function retrySnubbed(state: EngineState, { origin, transfer }: OpenContent): void {
  if (transfer.wants.size === 0 || transfer.pieces.anyPending) return;
  for (const peer of state.peers.values()) {
    const have = peer.pipeline.snubbed && peer.remote(transfer.content)?.have;
    if (!have || (origin && !transfer.refusedPieces(state.now).some((piece) => have.has(piece)))) continue;
    peer.pipeline.shortenSnub(state.now);
    state.checkConnectionsAt = Math.min(state.checkConnectionsAt, peer.pipeline.wakeAt);
  }
}

function requestChunk(
  state: EngineState,
  transfer: ContentTransfer,
  { peer: id, piece, chunk }: ChunkRequest,
): void {
  const { content } = transfer;
  const peer = state.peers.get(id);
  const handle = peer?.handle(content);
  const download = transfer.pieces.download(piece);
  if (!peer || handle === undefined || !download) return;
  const request = newId(state);
  const [offset, length] = [download.chunkOffset(chunk), download.chunkLength(chunk)];
  peer.pipeline.add(request, { content, piece, offset, length, at: state.now });
  download.expectedAt = state.now + peer.pipeline.deliveryMs(download.openBytes, state.now);
  checkConnectionsSoon(state);
  send(state, id, { type: "request", handle, request, piece, offset, length });
}

/** Gives the page the verified pieces that it waits for, in order. */
export function deliver(state: EngineState, { transfer }: OpenContent): void {
  const { content, pieces, wants } = transfer;
  for (const range of wants.deliverable((piece) => pieces.have.has(piece), state.now)) {
    state.effects.push({ type: "deliver", content, source: pieces.source(range.piece), ...range });
  }
}

/** The peers that share the origin's work, as far as we know. */
function fetchersOf(state: EngineState, { content, geometry, wants }: ContentTransfer): readonly PeerId[] {
  // Viewers of a film are at different places of it: a member may not come to ours for an hour.
  if (!state.options.gossip || (wants.playing && !geometry.live)) return [];
  const members = state.roster.members(content, state.now);
  // Viewers of a live stream are at the same place, but a few of them need no committee: the first one to fetch a
  // segment tells the others.
  return wants.playing && members.length < OriginFetchers.size ? [] : members;
}

const NO_EXPECTED_PEERS = {
  expected: [],
  isDiscovering: false,
  discoveryTimeoutAt: Number.POSITIVE_INFINITY,
};

/**
 * Peers of this content that are being dialled, or are connected and have not sent yet what they want; and whether
 * others may still turn up.
 */
export function expectedPeers(
  state: EngineState,
  { content, wants }: ContentTransfer,
): Pick<PlanContext, "expected" | "isDiscovering" | "discoveryTimeoutAt"> {
  const inVain = arePeersUnreachable(state, wants);
  const expected = inVain ? [] : state.membership.dialling(content);
  for (const peer of state.peers.values())
    if (state.now < interestTimeoutAt(peer, content)) expected.push(peer.id);
  // Peers that the tracker may yet bring would have to be dialled, too.
  const mayBring = !inVain && state.now < state.announcer.timeoutAt(content);
  return {
    expected,
    isDiscovering: expected.length > 0 || mayBring,
    discoveryTimeoutAt: state.trial.timeoutAt,
  };
}

/** How long the peer of a new connection may take to open a content and to send what it wants of it. */
const INTEREST_TIMEOUT_MS = 1 * second;

/** Until when the peer may yet send what it wants of this content; in the past once it has. */
export function interestTimeoutAt(peer: Peer, content: ContentId): number {
  // What it has is not enough: its share of the origin's work depends on what it wants.
  return peer.remote(content)?.interest ? 0 : peer.connectedAt + INTEREST_TIMEOUT_MS;
}

/** If connections come about at all, they do within this time, even on a very busy machine. */
const MIN_PLAYBACK_PROBE_MS = 5 * second;

/**
 * A firewall may let no connection through. Files then wait no longer than for connections that succeed. A player's
 * wait costs nothing while its buffer is full, so only segments that it requests after a wait in vain do without
 * dialled peers.
 */
function arePeersUnreachable({ trial }: EngineState, { newest, playing }: Wants): boolean {
  if (!newest || !playing) return trial.hasFailed;
  const { firstByteMs, discoveryTimeoutMs = firstByteMs } = newest.want.deadline;
  return newest.since >= trial.since + Math.max(discoveryTimeoutMs, MIN_PLAYBACK_PROBE_MS);
}

function peersHaveRoom(state: EngineState): boolean {
  for (const { choked, pipeline } of state.peers.values())
    if (!choked && pipeline.room(state.now) > 0) return true;
  return false;
}

/** The connected peers that opened the content, as its transfer sees them. */
function suppliersOf(state: EngineState, transfer: ContentTransfer): Supplier[] {
  const suppliers: Supplier[] = [];
  const { now, options } = state;
  for (const peer of state.peers.values()) {
    const remote = peer.remote(transfer.content);
    if (remote && transfer.geometry.fits(remote.have))
      suppliers.push(new ConnectedSupplier({ peer, remote, now, backupAfterMs: options.backupAfterMs }));
  }
  return suppliers;
}

class ConnectedSupplier implements Supplier {
  readonly serving: boolean;
  readonly room: number;
  readonly #peer: Peer;
  readonly #remote: PeerContent;
  readonly #now: number;
  /** What a peer gets from the origin counts if it made progress since then. */
  readonly #fetchingSince: number;
  #bytesPerSecond: number | undefined;

  constructor(parts: {
    readonly peer: Peer;
    readonly remote: PeerContent;
    readonly now: number;
    readonly backupAfterMs: number;
  }) {
    const { peer, remote, now } = parts;
    this.#peer = peer;
    this.#remote = remote;
    this.#now = now;
    this.#fetchingSince = now - parts.backupAfterMs;
    this.serving = this.promising && !peer.choked && peer.handle(remote.content) !== undefined;
    this.room = this.serving ? peer.pipeline.room(now) : 0;
  }

  get peer(): PeerId {
    return this.#peer.id;
  }

  get have(): Bitfield {
    return this.#remote.have;
  }

  get promising(): boolean {
    return !this.#peer.pipeline.snubbed;
  }

  get suggested(): ReadonlySet<number> | undefined {
    return this.#remote.suggested;
  }

  get bytesPerSecond(): number {
    this.#bytesPerSecond ??= this.#peer.pipeline.meter.rate(this.#now);
    return this.#bytesPerSecond;
  }

  get chunkBytes(): number {
    return this.#peer.pipeline.chunkBytes;
  }

  deliveryMs(bytes: number): number {
    return this.#peer.pipeline.deliveryMs(bytes, this.#now);
  }

  wants(piece: number): boolean {
    return this.#isReliable && lacks(this.#remote, piece);
  }

  fetches(piece: number): boolean {
    const { have, fetching } = this.#remote;
    if (!this.#isReliable || !fetching || fetching.at <= this.#fetchingSince || have.has(piece)) return false;
    return fetching.runs.some((run) => inRun(run, piece));
  }

  /** A peer that does not serve us would not pass on what it gets. A new one may not have got round to unchoking us. */
  get #isReliable(): boolean {
    return this.serving || this.#now < this.#peer.connectedAt + INTEREST_TIMEOUT_MS;
  }
}
