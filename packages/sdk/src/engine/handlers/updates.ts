import { violation } from "../../base/errors.ts";
import type { ContentId } from "../../base/ids.ts";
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

/*
 * What connected peers know of each other in a content that both opened: which pieces each has (have), wants
 * (interested), and is getting from the origin (fetching).
 */

/** Sends what changed since the last updates to all peers that opened the content. */
export function sendUpdates(state: EngineState, open: OpenContent): void {
  sendHavesAndInterest(state, open);
  const { transfer, sentFetching } = open;
  if (sentFetching.length === 0 && transfer.origin.count === 0) return;
  const runs = state.uploadAllowed ? fetchingRuns(open) : [];
  if (sameRuns(runs, sentFetching)) return;
  open.sentFetching = runs;
  for (const peer of state.peers.values()) if (peer.remote(transfer.content)) sendFetching(state, peer, open);
}

function sendHavesAndInterest(state: EngineState, open: OpenContent): void {
  const { content, wants } = open.transfer;
  const due = open.newPieces.length > 0 && (state.now >= open.haveAt || open.transfer.complete);
  const interestChanged = open.sentWantsVersion !== wants.version;
  if (!due && !interestChanged) return;
  open.sentWantsVersion = wants.version;
  const newPieces = due ? open.newPieces.splice(0).filter(() => state.uploadAllowed) : [];
  if (due) open.haveAt = state.now + state.options.haveEveryMs;
  for (const peer of state.peers.values()) {
    const handle = peer.handle(content);
    if (handle === undefined) continue;
    // A peer that has a piece need not know who else has it: in a busy swarm that is half of all haves. A seeder does
    // need to know, because it gives rare pieces, and gives them to peers that pass them on.
    const theirs = peer.remote(content)?.have;
    const isSpared = theirs && !theirs.complete && !state.options.sendHavesToHolders;
    const unknown = isSpared ? newPieces.filter((piece) => !theirs.has(piece)) : newPieces;
    for (let at = 0; at < unknown.length; at += MAX_HAVE_PIECES) {
      const pieces = unknown.slice(at, at + MAX_HAVE_PIECES);
      send(state, peer.id, { type: "have", handle, request: 0, pieces });
    }
    if (interestChanged) sendInterest(state, peer, content);
  }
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
    if (remote.fetching) remote.fetching.at = state.now;
    state.suggestSoon = true;
    // If somebody else is sending the piece already, one more peer that has it changes little.
    if (!transfer || transfer.pieces.begun.has(piece)) continue;
    // A peer that owes all that it may is asked for more when it answers.
    if (open?.origin || peer.pipeline.size === 0 || peer.pipeline.room(state.now) > 0)
      state.replanSoon = true;
  }
}

/** Extends a peer's bitfield of a live content to this piece; the pieces that it thereby forgets count no more. */
function growBitfield({ have }: PeerContent, piece: number, transfer: ContentTransfer | undefined): void {
  const forgets = piece + 1 - have.first > MAX_LIVE_PIECES;
  if (forgets) transfer?.availability.changeAll(have, -1);
  have.slide(piece + 1 - MAX_LIVE_PIECES, piece + 1);
  if (forgets) transfer?.availability.changeAll(have, 1);
}

/** A peer has a piece that we gave to one other peer alone: the other one passed it on, and is no free rider. */
function creditRelay(state: EngineState, peer: Peer, content: ContentId, piece: number): void {
  const relay = state.relayed.announced(content, piece, peer.id);
  const giver = relay && state.peers.get(relay);
  const transfer = state.contents.get(content)?.transfer;
  if (giver && transfer?.geometry.has(piece)) giver.forwardedBytes += transfer.geometry.locate(piece).length;
}

export function sendInterest(state: EngineState, peer: Peer, content: ContentId): void {
  const handle = peer.handle(content);
  const open = state.contents.get(content);
  if (handle === undefined || !open) return;
  const interest = open.transfer.wants.interest(MAX_INTEREST_RUNS / 2);
  peer.wasAsked ||= interest.runs.length > 0;
  send(state, peer.id, { type: "interested", handle, request: 0, ...interest });
}

export function onInterested(state: EngineState, peer: Peer, frame: InterestedFrame): void {
  const remote = peer.byHandle(frame.handle);
  const open = state.contents.get(remote.content);
  // From now on it shares the origin's work with us.
  if (open && !remote.interest?.any) planOriginNow(open);
  remote.interest = new Interest(frame);
  state.suggestSoon = true;
  state.rechoke = true;
  state.replan = true;
}

/*
 * Players ask for the same segment at almost the same time. The first one to fetch it from the origin sends `fetching`.
 * The others wait for it until the piece is due, or until it has made no progress for `backupAfterMs`. Taking turns by
 * rank is no use here: the first player would wait for the last. Files go by rank, but a peer may have begun a block
 * before the one on duty was connected, or wanted it.
 */

export function sendFetching(state: EngineState, peer: Peer, open: OpenContent): void {
  const handle = peer.handle(open.transfer.content);
  if (handle !== undefined)
    send(state, peer.id, { type: "fetching", handle, request: 0, runs: open.sentFetching });
}

export function onFetching(state: EngineState, peer: Peer, { handle, runs }: FetchingFrame): void {
  peer.byHandle(handle).fetching = { runs, at: state.now };
  state.replan = true;
}

/**
 * What we are getting from the origin. Runs stay in the list until the peers were sent that we have them, since in
 * between they would fetch them too.
 */
function fetchingRuns({ transfer, sentFetching, newPieces }: OpenContent): readonly PieceRun[] {
  const { pieces, origin } = transfer;
  const settling = sentFetching.filter(
    (run) => pieces.checking(run) || newPieces.some((piece) => inRun(run, piece)),
  );
  return mergedRuns([...origin.active, ...settling]).slice(0, MAX_FETCHING_RUNS);
}

function sameRuns(some: readonly PieceRun[], others: readonly PieceRun[]): boolean {
  return (
    some.length === others.length &&
    some.every(({ first, count }, at) => first === others[at]?.first && count === others[at]?.count)
  );
}
