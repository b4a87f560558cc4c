import { violation } from "../../base/errors.ts";
import type { ContentId } from "../../base/ids.ts";
import { second } from "../../base/time.ts";
import type { FetchingFrame } from "../../protocol/frames/fetching.ts";
import type { HaveFrame } from "../../protocol/frames/have.ts";
import type { InterestedFrame } from "../../protocol/frames/interested.ts";
import {
  MAX_FETCHING_RUNS,
  MAX_HAVE_PIECES,
  MAX_INTEREST_RUNS,
  MAX_LIVE_PIECES,
} from "../../protocol/limits.ts";
import { inRun, mergedRuns, type PieceRun } from "../../protocol/piece-run.ts";
import { Interest, type Peer, type PeerContent } from "../peers/peer.ts";
import { type EngineState, type OpenContent, planOriginNow, send } from "../state.ts";
import type { ContentTransfer } from "../transfer/transfer.ts";
import { checkWantedFiles } from "./file-checks.ts";
import { onSegmentPiece, sendExpectations } from "./segments.ts";
import { onSegmentFetching } from "./turns.ts";

/*
 * State updates between peers that have opened the same content: which pieces each has (`have`), wants (`interested`),
 * and is fetching from the origin (`fetching`).
 */

/** Sends what changed since the last updates to all peers that opened the content. */
export function sendUpdates(state: EngineState, open: OpenContent): void {
  sendExpectations(state, open);
  sendHavesAndInterest(state, open);
  const { transfer, sentFetching } = open;
  if (sentFetching.length === 0 && transfer.origin.count === 0) return;
  const runs = state.uploadAllowed ? fetchingRuns(open) : [];
  if (sameRuns(runs, sentFetching)) return;
  open.sentFetching = runs;
  if (runs.length === 0 && hasAllOf(open, sentFetching)) return;
  for (const peer of state.peers.values())
    if (peer.remote(transfer.content) || peer.isBridged(transfer.content)) sendFetching(state, peer, open);
}

function sendHavesAndInterest(state: EngineState, open: OpenContent): void {
  const { content, wants } = open.transfer;
  const due = open.newPieces.length > 0 && (state.now >= open.haveAt || open.transfer.complete);
  const interestChanged = open.sentWantsVersion !== wants.version && updateInterest(open);
  if (!due && !interestChanged) return;
  const isOffered = (piece: number) => state.uploadAllowed && !open.withheld.has(piece);
  const newPieces = due ? open.newPieces.splice(0).filter(isOffered) : [];
  const isCovered = interestChanged && isOnItsWay(state, open);
  if (due) open.haveAt = state.now + state.options.haveEveryMs;
  for (const peer of state.peers.values()) {
    const handle = peer.handle(content);
    if (handle === undefined) continue;
    // HAVE suppression: skip peers that have the piece, which halves the traffic in a busy swarm. Seeders still need
    // them, to pick rare pieces and to see which peers forward them.
    const theirs = peer.remote(content)?.have;
    const isSpared = theirs && !theirs.complete && !state.options.sendHavesToHolders;
    const unknown = isSpared ? newPieces.filter((piece) => !theirs.has(piece)) : newPieces;
    for (let at = 0; at < unknown.length; at += MAX_HAVE_PIECES) {
      const pieces = unknown.slice(at, at + MAX_HAVE_PIECES);
      send(state, peer.id, { type: "have", handle, request: 0, pieces });
    }
    if (interestChanged && (peer.choked || !isCovered)) sendInterest(state, peer, content);
  }
}

/** False if the peers need not be told of our new interest. */
function updateInterest(open: OpenContent): boolean {
  const { transfer, lastInterest } = open;
  const { runs, now } = transfer.wants.interest(MAX_INTEREST_RUNS / 2);
  open.sentWantsVersion = transfer.wants.version;
  open.lastInterest = runs;
  return runs.length > 0 || now > 0 || !hasAllOf(open, lastInterest);
}

/*
 * A player requests segment after segment, and each update goes to every neighbour. So a viewer leaves out the updates
 * that change nothing. Its last interest then stands while it prefetches, which keeps it unchoked.
 */

/** True if a viewer got all these pieces, so that nobody waits for it to fetch them. */
function hasAllOf({ viewing, transfer }: OpenContent, runs: readonly PieceRun[]): boolean {
  if (!viewing) return false;
  return runs.every((run) => piecesOf(run).every((piece) => transfer.pieces.have.has(piece)));
}

/** True if all segments that a viewer wants come from peers, so that its interest plays no part in origin assignment. */
function isOnItsWay({ now }: EngineState, { viewing, transfer, lastInterest }: OpenContent): boolean {
  const { availability, expected } = transfer;
  const comes = ({ first }: PieceRun) => availability.of(first) > 0 || now < expected.until(first);
  return (
    viewing !== undefined && !transfer.wants.hasFiles && lastInterest.length > 0 && lastInterest.every(comes)
  );
}

function piecesOf({ first, count }: PieceRun): number[] {
  return Array.from({ length: count }, (_, at) => first + at);
}

export function onHave(state: EngineState, peer: Peer, frame: HaveFrame): void {
  const remote = peer.byHandle(frame.handle);
  const open = state.contents.get(remote.content);
  const ours = open?.transfer;
  const transfer = ours?.geometry.fits(remote.have) ? ours : undefined;
  for (const piece of frame.pieces) {
    // A live content may have grown since we last looked.
    if (remote.have.growing && piece >= remote.have.end) growBitfield(remote, piece, transfer);
    if (piece >= remote.have.end) throw violation("no such piece");
    if (!remote.have.add(piece)) continue;
    transfer?.availability.change(piece, 1);
    creditRelay(state, peer, remote.content, piece);
    if (open?.viewing) onSegmentPiece(state, open, peer, piece);
    if (remote.fetching) remote.fetching.at = state.now;
    state.suggestSoon = true;
    // If the piece is already being downloaded, or is not wanted, another holder changes little.
    if (!transfer || transfer.pieces.begun.has(piece) || !transfer.wants.coversOrPrefetches(piece)) continue;
    // A peer whose request window is full gets new requests when it responds.
    if (open?.origin || peer.pipeline.size === 0 || peer.pipeline.freeSlots(state.now) > 0)
      state.replanSoon = true;
  }
}

/** Extends a peer's live bitfield to this piece. Pieces that slide out no longer count towards availability. */
function growBitfield({ have }: PeerContent, piece: number, transfer: ContentTransfer | undefined): void {
  const forgets = piece + 1 - have.first > MAX_LIVE_PIECES;
  if (forgets) transfer?.availability.changeAll(have, -1);
  have.slide(piece + 1 - MAX_LIVE_PIECES, piece + 1);
  if (forgets) transfer?.availability.changeAll(have, 1);
}

/** A peer has a piece that we sent to only one other peer. That one must have forwarded it, so it gets the credit. */
function creditRelay(state: EngineState, peer: Peer, content: ContentId, piece: number): void {
  const relay = state.relayed.announced(content, piece, peer.id);
  const giver = relay && state.peers.get(relay);
  const transfer = state.contents.get(content)?.transfer;
  if (giver && transfer?.geometry.has(piece)) giver.forwardedBytes += transfer.geometry.locate(piece).length;
}

/** A peer that has a slot for us unchokes us within this time. */
const UNCHOKE_MS = 1 * second;

export function sendInterest(state: EngineState, peer: Peer, content: ContentId): void {
  const handle = peer.handle(content);
  const open = state.contents.get(content);
  if (handle === undefined || !open) return;
  const interest = open.transfer.wants.interest(MAX_INTEREST_RUNS / 2);
  peer.sentInterest ||= interest.runs.length > 0;
  if (peer.choked && interest.runs.length > 0 && peer.unchokeBy > state.now + UNCHOKE_MS) {
    peer.unchokeBy = state.now + UNCHOKE_MS;
    if (open.origin) open.planAt = Math.min(open.planAt, peer.unchokeBy);
  }
  send(state, peer.id, { type: "interested", handle, request: 0, ...interest });
}

export function onInterested(state: EngineState, peer: Peer, frame: InterestedFrame): void {
  const remote = peer.byHandle(frame.handle);
  const open = state.contents.get(remote.content);
  // From now on it takes part in origin assignment.
  if (open && !remote.interest?.any) planOriginNow(open);
  const isFirst = remote.interest === undefined;
  remote.interest = new Interest(frame);
  if (open) checkWantedFiles(state, open, frame.runs);
  state.suggestSoon = true;
  state.rechoke ||= !open?.viewing || (peer.choking && remote.interest.any);
  if (isFirst) state.replan = true;
  else replanAfterUpdate(state, open);
}

/** Each neighbour of a viewer sends several updates for each segment, so their plans are batched. */
function replanAfterUpdate(state: EngineState, open: OpenContent | undefined): void {
  if (!open?.viewing) state.replan = true;
  else if (open.transfer.wants.size > 0 || open.transfer.wants.ahead !== undefined)
    [open.replanOrigin, state.replanSoon] = [true, true];
}

/*
 * Players request the same segment at almost the same time. The first to fetch it from the origin sends `fetching`. The
 * others wait until the piece is due, or until that peer has stalled for `backupAfterMs`. Assignment by rank would make
 * the first player wait for the last. Files do go by rank, but a peer may start a block before the assigned peer is
 * connected or interested.
 */

export function sendFetching(state: EngineState, peer: Peer, open: OpenContent): void {
  const handle = peer.handle(open.transfer.content);
  if (handle !== undefined)
    send(state, peer.id, { type: "fetching", handle, request: 0, runs: open.sentFetching });
}

export function onFetching(state: EngineState, peer: Peer, { handle, runs }: FetchingFrame): void {
  const remote = peer.byHandle(handle);
  const before = remote.fetching;
  // Repeating the frame is no progress.
  const isRepeated = before && runs.every(({ first }) => before.runs.some((run) => inRun(run, first)));
  remote.fetching = { runs, at: isRepeated ? before.at : state.now };
  const open = state.contents.get(remote.content);
  if (open && !isRepeated) onSegmentFetching(state, open, peer, runs);
  replanAfterUpdate(state, open);
}

/**
 * The runs that we are fetching from the origin. A run stays listed until its `have` is sent, or peers would fetch it
 * in between.
 */
function fetchingRuns({ transfer, sentFetching, newPieces, withheld }: OpenContent): readonly PieceRun[] {
  const { pieces, origin } = transfer;
  const settling = sentFetching.filter(
    (run) => pieces.isVerifying(run) || newPieces.some((piece) => inRun(run, piece)),
  );
  const promised = [...origin.active, ...settling].filter(({ first }) => !withheld.has(first));
  return mergedRuns(promised).slice(0, MAX_FETCHING_RUNS);
}

function sameRuns(some: readonly PieceRun[], others: readonly PieceRun[]): boolean {
  return (
    some.length === others.length &&
    some.every(({ first, count }, at) => first === others[at]?.first && count === others[at]?.count)
  );
}
