import { RivuletError, staleManifest } from "../../base/errors.ts";
import type { ContentId, PeerId } from "../../base/ids.ts";
import type { ChunkFrame } from "../../protocol/frames/chunk.ts";
import { FILE_LIST } from "../../protocol/frames/files.ts";
import type { RejectFrame } from "../../protocol/frames/reject.ts";
import type { WithheldFrame } from "../../protocol/frames/withheld.ts";
import type { Payload } from "../../protocol/payload.ts";
import type { PieceRun } from "../../protocol/piece-run.ts";
import type { Input, OriginFailure, OriginFetchId, PageWant, PieceSource, WantId } from "../io.ts";
import type { Peer } from "../peers/peer.ts";
import { cancelRequests, type EngineState, type OpenContent, planOriginNow, report } from "../state.ts";
import type { Verification } from "../transfer/pieces.ts";
import type { ContentTransfer } from "../transfer/transfer.ts";
import { withDeadline } from "./audience.ts";
import { ban, strike } from "./connections.ts";
import { onFileWanted } from "./file-swarms.ts";
import { applyCompression, sampleCompression } from "./origin-encoding.ts";
import { trustedBandwidth } from "./origin-speed.ts";
import { onSegmentWanted } from "./segments.ts";
import { onSegmentPublished } from "./turns.ts";
import { sendInterest } from "./updates.ts";
import { creditPiece } from "./upload-limits.ts";

/*
 * The download path: a piece is wanted, arrives in chunks from peers or whole from the origin, and is verified.
 * planning.ts decides what is requested from whom.
 */

export function onWanted(state: EngineState, given: PageWant): void {
  const open = state.contents.get(given.content);
  if (!open) return;
  const want = withDeadline(state, open, given);
  const { transfer } = open;
  if (transfer.geometry.hasResource(want.resource)) {
    transfer.wants.add(want, state.now, trustedBandwidth(state));
    transfer.origin.resetBackoff(want.resource);
    applyCompression(state, transfer, want.resource);
    for (const other of state.contents.values()) yieldBackground(state, other.transfer);
    if (want.playing) onSegmentWanted(state, open, want);
    onFileWanted(state, want);
  } else {
    const error = new RivuletError(
      "unknown-resource",
      transfer.geometry.live
        ? "The segment has left the live window. Request a newer one."
        : "The segment's hashes were evicted. Request it again.",
    );
    state.effects.push({ type: "want-failed", want: want.want, error });
  }
  state.replan = true;
}

/** The page has read a want up to this byte, which advances its read-ahead window. */
export function onConsumed(state: EngineState, want: WantId, position: number): void {
  for (const open of state.contents.values()) {
    if (!open.transfer.wants.consumed(want, position)) continue;
    open.replanOrigin = true;
    state.replanSoon = true;
  }
}

export function onWantCancelled(state: EngineState, want: WantId): void {
  for (const { transfer } of state.contents.values()) {
    if (transfer.wants.remove(want)) abandonUnwanted(state, transfer);
  }
  state.replan = true;
}

export function onPrefetch(
  state: EngineState,
  input: Extract<Input, { type: "prefetch" | "background" }>,
): void {
  const { type, content, runs } = input;
  const open = state.contents.get(content);
  if (!open) return;
  const { transfer } = open;
  transfer.wants[type] = runs;
  if (input.type === "prefetch") {
    transfer.wants.prefetchNeedsSlot = input.needsSlot === true;
    onSegmentPublished(state, open, input.ahead);
  }
  transfer.expected.hasNews = true;
  abandonUnwanted(state, transfer);
  state.replanSoon = true;
}

/** Cancels a content's background downloads while the page waits for pieces of any content, and resumes them later. */
export function yieldBackground(state: EngineState, transfer: ContentTransfer): void {
  const { wants, pieces } = transfer;
  if (!wants.hasBackground) return;
  const waits = (other: ContentTransfer) => other.wants.waits((piece) => other.pieces.missing(piece));
  wants.othersWait = [...state.contents.values()].some(
    (open) => open.transfer !== transfer && waits(open.transfer),
  );
  wants.due((piece) => pieces.missing(piece));
  abandonUnwanted(state, transfer);
}

/** Cancels the downloads that no want covers any more. The next plan cancels the origin requests. */
export function abandonUnwanted(state: EngineState, transfer: ContentTransfer): void {
  for (const piece of transfer.dropUnwanted()) cancelPiece(state, transfer.content, piece);
}

/** Cancels all peer requests for this piece. */
function cancelPiece(state: EngineState, content: ContentId, piece: number): void {
  for (const peer of state.peers.values()) {
    if (peer.pipeline.size > 0)
      cancelRequests(state, peer, (chunk) => chunk.piece === piece && chunk.content === content);
  }
}

export function onChunk(state: EngineState, peer: Peer, frame: ChunkFrame, wireBytes?: number): void {
  const requested = peer.pipeline.delivered(frame.request, frame.data.byteLength, state.now, wireBytes);
  if (!requested) return strike(state, peer, "sent unrequested chunks");
  state.busyMs += state.now - Math.max(state.chunkAt, requested.at);
  state.chunkAt = state.now;
  peer.promises.delivered();
  // Otherwise further chunks are on their way, so no timer is needed.
  state.refill ||= peer.pipeline.isRunningDry || state.now >= state.plannedAt + state.options.planEveryMs;
  const { content, piece } = requested;
  const transfer = state.contents.get(content)?.transfer;
  // A cancelled request's piece may have been evicted since.
  if (!transfer?.geometry.has(piece)) return;
  const { pieces } = transfer;
  const status = transfer.origin.status(transfer.geometry.resourceOf(piece));
  status.firstChunkAt ??= state.now;
  status.chunkAt = state.now;
  if (wireBytes) sampleCompression(state, transfer, { piece, bytes: requested.length, wireBytes });
  // A peer with another manifest does not know our piece numbers.
  const isPiece = frame.piece === piece || (frame.handle === FILE_LIST && peer.bridge !== undefined);
  const isRequested = isPiece && frame.offset === requested.offset;
  const download = pieces.download(piece);
  const chunk = download?.chunkAt(requested);
  if (download && chunk !== undefined) {
    const outcome = isRequested ? pieces.receive(piece, chunk, frame.data, peer.id) : "unneeded";
    if (outcome === "complete")
      verify(state, transfer, { piece, parts: download.parts, senders: new Set(download.senders) });
    else if (outcome === "unneeded") download.cancelRequest(chunk, peer.id);
  }
  if (!isRequested) strike(state, peer, "sent chunks that do not match their requests");
}

/** The other contents' usage of the limits that all contents share. */
export function usedByOthers(
  state: EngineState,
  content: ContentId,
): { readonly originFetches: number; readonly unverifiedBytes: number } {
  let originFetches = 0;
  let unverifiedBytes = 0;
  for (const { transfer } of state.contents.values()) {
    if (transfer.content === content) continue;
    originFetches += transfer.origin.count;
    unverifiedBytes += transfer.pieces.unverifiedBytes;
  }
  return { originFetches, unverifiedBytes };
}

export function onReject(state: EngineState, peer: Peer, frame: RejectFrame): void {
  const isInFlight = peer.pipeline.isPending(frame.request);
  const requested = peer.pipeline.refused(frame.request, state.now);
  if (!requested) return;
  const { content, piece } = requested;
  const transfer = state.contents.get(content)?.transfer;
  const chunk = transfer?.pieces.download(piece)?.chunkAt(requested);
  // If we had cancelled the request, the chunk may have been requested again: then only the new request counts.
  if (isInFlight && chunk !== undefined) transfer?.pieces.refused(piece, chunk, peer.id);
  if (frame.reason === "busy") peer.pipeline.busy();
  if (frame.reason === "not-had" && transfer) forgetPieces(peer, transfer, evictedWith(transfer, piece));
  state.replan = true;
}

export function onWithheld(state: EngineState, peer: Peer, { handle, piece }: WithheldFrame): void {
  const transfer = state.contents.get(peer.byHandle(handle).content)?.transfer;
  if (!transfer?.geometry.has(piece)) return;
  forgetPieces(peer, transfer, transfer.geometry.piecesOf(transfer.geometry.resourceOf(piece)));
  state.replan = true;
}

function forgetPieces(
  peer: Peer,
  { content, availability }: ContentTransfer,
  { first, count }: PieceRun,
): void {
  for (let piece = first; piece < first + count; piece++)
    if (peer.remote(content)?.have.delete(piece)) availability.change(piece, -1);
}

/** A store evicts a VOD segment as a whole. Otherwise each of its pieces would be rejected in turn, and cost an origin request. */
function evictedWith({ geometry }: ContentTransfer, piece: number): PieceRun {
  const isSegment = geometry.isPrivate && !geometry.isBroadcast && geometry.has(piece);
  return isSegment ? geometry.piecesOf(geometry.resourceOf(piece)) : { first: piece, count: 1 };
}

export function onChoke(state: EngineState, peer: Peer, hasUploadsOff: boolean): void {
  peer.choked = true;
  peer.hasUploadsOff = hasUploadsOff;
  // No cancel frames: the peer rejects what it had queued.
  peer.pipeline.withdraw();
  for (const { transfer, viewing } of state.contents.values()) {
    transfer.cancelRequests(peer.id);
    transfer.expected.withdraw(peer.id);
    // A viewer's interest stands between its segments.
    if (viewing || transfer.wants.size > 0) peer.unchokeBy = state.now;
    // A viewer leaves out some updates to peers that serve it.
    if (viewing && transfer.wants.size > 0) sendInterest(state, peer, transfer.content);
  }
  state.replan = true;
}

export function onUnchoke(state: EngineState, peer: Peer): void {
  peer.choked = false;
  peer.hasUploadsOff = false;
  peer.unchokeBy = Number.POSITIVE_INFINITY;
  state.replan = true;
}

/** Starts the hash check of a complete piece. Without senders it came from the origin. */
function verify(
  state: EngineState,
  transfer: ContentTransfer,
  { piece, parts, senders }: { piece: number; parts: readonly Payload[]; senders: ReadonlySet<PeerId> },
): void {
  transfer.pieces.beginVerification(piece, senders);
  cancelPiece(state, transfer.content, piece);
  state.effects.push({ type: "verify", content: transfer.content, piece, parts });
}

export function onVerified(state: EngineState, content: ContentId, piece: number, data: Payload): void {
  const open = state.contents.get(content);
  const source = open?.transfer.pieces.accept(piece);
  if (open && source) addPiece(state, open, { piece, data, source });
}

/** A verified piece was obtained outside the engine. `data` is absent if it need not be stored. */
export function onFound(state: EngineState, content: ContentId, piece: number, data?: Payload): void {
  const open = state.contents.get(content);
  if (!open?.transfer.geometry.has(piece) || !open.transfer.pieces.found(piece)) return;
  cancelPiece(state, content, piece);
  state.fileSwarms?.use({ content, resource: open.transfer.geometry.resourceOf(piece) });
  // The origin may be sending it.
  open.replanOrigin = true;
  addPiece(state, open, { piece, data, source: open.transfer.pieces.source(piece) });
}

/** The store has these of a private content's new pieces. The others can now be requested. */
export function onStored(
  state: EngineState,
  { content, run, pieces }: Extract<Input, { type: "stored" }>,
): void {
  const open = state.contents.get(content);
  if (!open) return;
  for (const piece of pieces) onFound(state, content, piece);
  open.transfer.pieces.endLookup(run);
  open.transfer.wants.invalidate();
  planOriginNow(open);
  state.replan = true;
}

function addPiece(
  state: EngineState,
  { transfer, newPieces, viewing }: OpenContent,
  { piece, data, source }: { piece: number; data: Payload | undefined; source: PieceSource },
): void {
  const { content, geometry } = transfer;
  // A viewer's next chunk causes a plan anyway.
  state.replanSoon ||= !viewing || source.from !== "peer" || !transfer.pieces.anyPending;
  newPieces.push(piece);
  creditPiece(state, { geometry, piece, isStored: !data });
  if (data) state.effects.push({ type: "store", content, piece, data });
  const { resource, length } = geometry.locate(piece);
  const isOnPeers = source.from === "origin" && transfer.availability.of(piece) > 0;
  report(state, {
    type: "piece",
    content,
    piece,
    resource,
    bytes: length,
    source,
    ...(isOnPeers && { isOnPeers }),
    ...(source.from === "peer" && { busyMs: state.busyMs }),
  });
  if (source.from === "peer") state.busyMs = 0;
  if (transfer.complete) state.announcer.announceBy(content, state.now);
}

/** A piece failed its hash check. From one peer, that peer is malicious; from the origin, the manifest is stale. */
export function onCorrupt(state: EngineState, content: ContentId, piece: number): void {
  const transfer = state.contents.get(content)?.transfer;
  const verification = transfer?.pieces.reject(piece);
  if (!transfer || !verification) return;
  transfer.wants.invalidate();
  state.replan = true;
  const culprit = culpritOf(verification);
  report(state, { type: "corrupt-piece", content, piece, source: culprit });
  if (culprit.from === "peer") return ban(state, culprit.peer, "sent a corrupt piece");
  if (culprit.from === "several") return;
  const { resource } = transfer.geometry.locate(piece);
  const { path } = transfer.geometry.resource(resource);
  const error = staleManifest(path, "a piece failed its hash check");
  originFailed(state, transfer, resource, { kind: "changed", error });
  for (const { fetch, resource: other } of transfer.origin.active)
    if (other === resource) cancelFetch(state, transfer, fetch);
}

/** With several senders any of them may be at fault, so the piece is refetched from a single peer. */
function culpritOf({ senders }: Verification): PieceSource | { readonly from: "several" } {
  const [sender, another] = senders;
  if (!sender) return { from: "origin" };
  return another ? { from: "several" } : { from: "peer", peer: sender };
}

/** A piece that we had is gone from the store. */
export function onLost(state: EngineState, content: ContentId, piece: number): void {
  const transfer = state.contents.get(content)?.transfer;
  transfer?.pieces.lose(piece);
  transfer?.wants.invalidate();
  state.replan = true;
  if (!transfer?.geometry.has(piece)) return;
  for (const peer of state.peers.values())
    peer.bridge?.ours.lost(peer.handle(content) ?? 0, transfer.geometry.resourceOf(piece));
}

export function onOriginPiece(state: EngineState, id: OriginFetchId, piece: number, data: Payload): void {
  const open = contentOfFetch(state, id);
  if (!open) return;
  const { transfer } = open;
  const fetch = transfer.origin.get(id);
  if (fetch) transfer.origin.arrived(fetch, piece, state.now);
  open.replanOrigin = true;
  state.replanSoon = true;
  if (transfer.pieces.missing(piece)) verify(state, transfer, { piece, parts: [data], senders: new Set() });
}

/** The origin ignores ranges, and is sending the whole resource. */
export function onOriginWhole(state: EngineState, id: OriginFetchId): void {
  const transfer = contentOfFetch(state, id)?.transfer;
  const fetch = transfer?.origin.get(id);
  if (!transfer || !fetch) return;
  transfer.origin.becameWhole(fetch);
  // Any other range request for the resource would also return all of it.
  for (const other of transfer.origin.active) {
    if (other.resource === fetch.resource && other.fetch !== id) cancelFetch(state, transfer, other.fetch);
  }
  state.replan = true;
}

/** `failure` is undefined when the fetch is complete. */
export function onOriginEnded(state: EngineState, id: OriginFetchId, failure?: OriginFailure): void {
  const open = contentOfFetch(state, id);
  if (!open) return;
  const fetch = open.transfer.origin.end(id);
  // Another request can start immediately.
  planOriginNow(open);
  state.replan = true;
  if (fetch && failure) originFailed(state, open.transfer, fetch.resource, failure);
}

function originFailed(
  state: EngineState,
  transfer: ContentTransfer,
  resource: number,
  failure: OriginFailure,
): void {
  const { content, origin } = transfer;
  const wasStale = origin.status(resource).stale;
  origin.failed(resource, failure, state.now);
  if (failure.kind === "changed" && !wasStale)
    report(state, { type: "stale-resource", content, resource, error: failure.error });
}

function contentOfFetch(state: EngineState, fetch: OriginFetchId): OpenContent | undefined {
  for (const open of state.contents.values()) if (open.transfer.origin.get(fetch)) return open;
  return undefined;
}

function cancelFetch(state: EngineState, transfer: ContentTransfer, fetch: OriginFetchId): void {
  transfer.origin.end(fetch);
  state.effects.push({ type: "cancel-origin", fetch });
}
