import type { ContentId } from "../../base/ids.ts";
import { second } from "../../base/time.ts";
import { inRun } from "../../protocol/piece-run.ts";
import { lacks, type Peer } from "../peers/peer.ts";
import { type EngineState, newId, type OpenContent, send } from "../state.ts";
import { OriginFetchers } from "../swarm/origin-fetchers.ts";
import type { ChunkRequest } from "../transfer/peer-plan.ts";
import type { PlanContext, Supplier } from "../transfer/piece-sources.ts";
import type { ContentTransfer } from "../transfer/transfer.ts";
import type { Wants } from "../transfer/wants.ts";
import { reviewAudience } from "./audience.ts";
import { checkConnectionsSoon } from "./connections.ts";
import { abandonUnwanted, usedByOthers, yieldBackground } from "./downloads.ts";
import { announceTimeoutAt, peersBeingDialled } from "./file-swarms.ts";
import { onSegmentFallback } from "./segments.ts";
import { isInterestExpected } from "./sharing.ts";

/*
 * Runs one content's plan: chunk requests to peers, and range requests to the origin. `ContentTransfer` decides; this
 * file gives it its view of the peers and the swarm, and emits the effects.
 */

/** Plans what to request from peers, and what to fetch from the origin when that is due too. */
export function planContent(state: EngineState, open: OpenContent, withOrigin: boolean): void {
  const { transfer } = open;
  const { content } = transfer;
  open.planPeersAt = Number.POSITIVE_INFINITY;
  retrySnubbed(state, open);
  yieldBackground(state, transfer);
  if (open.origin) updateDownlinkDelay(state);
  if (!withOrigin && transfer.complete) return;
  // A viewer has nothing to load for most of the time, and still hears from its neighbours.
  if (transfer.rests())
    return withOrigin ? onOriginPlanned(state, open, Number.POSITIVE_INFINITY) : undefined;
  if (!withOrigin && !peersHaveFreeSlots(state)) return planWhenPaced(state, open);
  reviewAudience(state, open);
  const suppliers = suppliersOf(state, transfer);
  const plan = transfer.plan({
    now: state.now,
    self: state.self,
    suppliers,
    maxFetchers: OriginFetchers.size,
    mayBeLargeAudience: open.audienceSize !== "small",
    // An origin fetcher may play another rendition, or not reach our position for an hour.
    fetchers: withOrigin && !transfer.wants.playing ? (open.fetchers?.members(state.now) ?? []) : [],
    hasOrigin: open.origin,
    uploads: state.uploadAllowed,
    originSpeed: state.originSpeed,
    otherContents: usedByOthers(state, content),
    withOrigin,
    ...(withOrigin ? discoveryState(state, transfer) : NO_DISCOVERY),
  });
  if (withOrigin) onOriginPlanned(state, open, plan.wakeAt);
  for (const fetch of plan.cancel) state.effects.push({ type: "cancel-origin", fetch });
  // If no suggestions come, we pick for ourselves after `idleAfterMs`.
  const isIdle = plan.requests.length === 0 && !transfer.wants.isEmpty;
  if (isIdle && suppliers.some(({ serving, suggested }) => serving && suggested))
    open.planPeersAt = state.now + state.options.idleAfterMs;
  for (const request of plan.requests) requestChunk(state, open, request);
  planWhenPaced(state, open);
  for (const run of plan.runs) {
    const fetch = newId(state);
    const { resource, first, limit, whole, isOnPeers, reason } = run;
    transfer.origin.start({ ...run, fetch, at: state.now, next: first });
    if (transfer.wants.playing || resource === transfer.wants.ahead) onSegmentFallback(state, open, run);
    state.effects.push({
      type: "fetch-origin",
      fetch,
      content,
      resource,
      first,
      count: limit - first,
      whole,
      ...(isOnPeers && { isOnPeers }),
      ...(resource === transfer.wants.ahead && { isAhead: true }),
      ...(transfer.origin.status(resource).compressed && { isCompressed: true }),
      reason,
    });
  }
  for (const { want, error } of plan.failed) state.effects.push({ type: "want-failed", want, error });
  if (plan.failed.length > 0) abandonUnwanted(state, transfer);
}

function onOriginPlanned({ now }: EngineState, open: OpenContent, nextAt: number): void {
  open.replanOrigin = false;
  open.originPlannedAt = now;
  open.planAt = nextAt;
}

/** Origin ranges arrive in bursts, and delay the peers' responses by about this long. */
const BEHIND_ORIGIN_MS = 45;

function updateDownlinkDelay({ contents, peers, now }: EngineState): void {
  const isShared = [...contents.values()].some(({ transfer }) => transfer.origin.isInUse(now));
  for (const { pipeline } of peers.values()) pipeline.downlinkDelayMs = isShared ? BEHIND_ORIGIN_MS : 0;
}

/** Replans as soon as pacing allows the next request. */
function planWhenPaced({ peers, now }: EngineState, open: OpenContent): void {
  for (const { pipeline } of peers.values())
    open.planPeersAt = Math.min(open.planPeersAt, pipeline.pacedAt(now));
}

/** If the origin cannot help and nothing is in flight, snubbed peers are the only source, so they are retried early. */
function retrySnubbed(state: EngineState, { origin, transfer }: OpenContent): void {
  if (transfer.wants.size === 0 || transfer.pieces.anyPending) return;
  for (const peer of state.peers.values()) {
    const have = peer.pipeline.snubbed && peer.remote(transfer.content)?.have;
    if (!have || (origin && !transfer.refusedPieces(state.now).some((piece) => have.has(piece)))) continue;
    peer.pipeline.shortenSnub(state.now);
    state.checkConnectionsAt = Math.min(state.checkConnectionsAt, peer.pipeline.wakeAt);
  }
}

function requestChunk(state: EngineState, open: OpenContent, { peer: id, piece, chunk }: ChunkRequest): void {
  const { transfer } = open;
  const { content } = transfer;
  const peer = state.peers.get(id);
  const handle = peer?.handle(content);
  const download = transfer.pieces.download(piece);
  if (!peer || handle === undefined || !download) return;
  const request = newId(state);
  const file = transfer.geometry.resource(transfer.geometry.resourceOf(piece));
  const [offset, length] = [download.chunkOffset(chunk), download.chunkLength(chunk)];
  peer.pipeline.isForVideo = !transfer.wants.hasFiles && open.firstSegmentAt !== undefined;
  peer.pipeline.add(request, { content, piece, offset, length, at: state.now }, file);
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

const NO_DISCOVERY = {
  pendingPeers: [],
  isDiscovering: false,
  discoveryTimeoutAt: Number.POSITIVE_INFINITY,
};

/**
 * The content's pending peers, which are being dialled or have not sent their interest yet, and whether discovery is
 * still in progress.
 */
export function discoveryState(
  state: EngineState,
  { content, wants }: ContentTransfer,
): Pick<PlanContext, "pendingPeers" | "isDiscovering" | "discoveryTimeoutAt"> {
  const isUnreachable = !state.peersAllowed || arePeersUnreachable(state, wants);
  const pendingPeers = isUnreachable ? [] : peersBeingDialled(state, content);
  for (const peer of state.peers.values())
    if (state.now < interestTimeoutAt(peer, content)) pendingPeers.push(peer.id);
  // Peers from a pending announce would have to be dialled too.
  const isAnnouncing = !isUnreachable && state.now < announceTimeoutAt(state, content);
  return {
    pendingPeers,
    isDiscovering: pendingPeers.length > 0 || isAnnouncing,
    discoveryTimeoutAt: state.probe.timeoutAt,
  };
}

/** How long a newly connected peer may take to open a content and send its interest. */
const INTEREST_TIMEOUT_MS = 1 * second;

/** Until when the peer's interest in this content is waited for; 0 once it has arrived. */
export function interestTimeoutAt(peer: Peer, content: ContentId): number {
  // Its bitfield is not enough: origin assignment depends on what it wants.
  return !peer.isGuest && isInterestExpected(peer, content) ? peer.contentAddedAt + INTEREST_TIMEOUT_MS : 0;
}

/** If connections can be made at all, they open within this time, even on a very busy machine. */
const MIN_PLAYBACK_PROBE_MS = 5 * second;

/**
 * True if a firewall seems to block all connections. Files then wait no longer than a successful dial takes. Waiting
 * costs a player nothing while its buffer is full, so only segments requested after a longer timeout skip discovery.
 */
function arePeersUnreachable({ probe }: EngineState, { newest, playing }: Wants): boolean {
  if (!newest || !playing) return probe.hasFailed;
  const { firstByteMs, discoveryTimeoutMs = firstByteMs } = newest.want.deadline;
  return newest.since >= probe.since + Math.max(discoveryTimeoutMs, MIN_PLAYBACK_PROBE_MS);
}

function peersHaveFreeSlots(state: EngineState): boolean {
  for (const { choked, pipeline } of state.peers.values())
    if (!choked && pipeline.freeSlots(state.now) > 0) return true;
  return false;
}

/** The connected peers that have opened the content. */
function suppliersOf(state: EngineState, transfer: ContentTransfer): Supplier[] {
  const suppliers: Supplier[] = [];
  const { now, options } = state;
  const { newest } = transfer.wants;
  // Upload slots rotate, and a file with a fixed deadline has time to wait for one.
  const waitsForSlots = newest !== undefined && !newest.want.playing && !newest.schedule.isMeasured;
  for (const peer of state.peers.values()) {
    const remote = peer.remote(transfer.content);
    if (!remote || !transfer.geometry.fits(remote.have)) continue;
    const { pipeline } = peer;
    const { content, have, suggested, fetching } = remote;
    const serving = !pipeline.snubbed && !peer.choked && peer.handle(content) !== undefined;
    // A peer that chokes us would not forward its pieces. A new one may not have unchoked us yet.
    const isReliable = peer.mayPromise(now) && (serving || now < peer.connectedAt + INTEREST_TIMEOUT_MS);
    // Its origin requests count only while they make progress.
    const isFetching = isReliable && fetching !== undefined && fetching.at > now - options.backupAfterMs;
    suppliers.push({
      peer: peer.id,
      have,
      serving,
      responsive: !pipeline.snubbed && ((waitsForSlots && !peer.hasUploadsOff) || !peer.refuses(now)),
      isRanked: transfer.geometry.isPrivate || !peer.isBridged(content),
      freeSlots: serving ? pipeline.freeSlots(now) : 0,
      chunkBytes: pipeline.chunkBytes,
      usesGzip: peer.usesGzip,
      bytesPerSecond: pipeline.meter.rate(now),
      suggested,
      chunkBytesOf: (file) => pipeline.chunkBytesOf(file),
      deliveryMs: (bytes) => pipeline.deliveryMs(bytes, now),
      wants: (piece) => isReliable && lacks(remote, piece),
      fetches: (piece) => isFetching && !have.has(piece) && fetching.runs.some((run) => inRun(run, piece)),
    });
  }
  return suppliers;
}
