import { violation } from "../../base/errors.ts";
import type { ContentId } from "../../base/ids.ts";
import { Bitfield } from "../../content/bitfield.ts";
import type { OpenFrame } from "../../protocol/frames/open.ts";
import { MAX_LIVE_PIECES } from "../../protocol/limits.ts";
import type { Input } from "../io.ts";
import type { Peer } from "../peers/peer.ts";
import { cancelRequests, type EngineState, send } from "../state.ts";
import { DialRamp } from "../swarm/dial-ramp.ts";
import { RarestFirst } from "../transfer/picker.ts";
import { ContentTransfer } from "../transfer/transfer.ts";
import { sendFetching, sendInterest } from "./updates.ts";

/* Adding and removing contents, and opening them on each connection. Peers exchange only what both have opened. */

/**
 * A content may first be added by its id alone. The engine then discovers peers, and opens the content when it is added
 * again with its real geometry.
 */
export function onContentAdded(
  state: EngineState,
  { content, geometry, have, origin: isServed = true }: Extract<Input, { type: "content-added" }>,
): void {
  if (state.contents.get(content)?.transfer.geometry.isIdOnly === false) return;
  const origin = isServed && state.options.maxOriginFetches > 0;
  const picker = new RarestFirst(state.random.below(2 ** 31), state.options.runPieces);
  const transfer = new ContentTransfer({ content, geometry, have, options: state.options, picker });
  state.contents.set(content, {
    transfer,
    origin,
    optedOut: false,
    dialRamp: origin ? undefined : new DialRamp(),
    newPieces: [],
    haveAt: 0,
    sentWantsVersion: 0,
    sentFetching: [],
    planAt: Number.POSITIVE_INFINITY,
    planPeersAt: Number.POSITIVE_INFINITY,
    replanOrigin: false,
    originPlannedAt: Number.NEGATIVE_INFINITY,
    suggestions: { picker: undefined, dueAt: 0, doneAt: Number.NEGATIVE_INFINITY },
  });
  state.announcer.add(content, state.now);
  state.roster.add(content);
  for (const peer of state.peers.values()) {
    const remote = peer.remote(content);
    if (remote) transfer.availability.changeAll(remote.have, 1);
    openContent(state, peer, content);
  }
  state.replan = true;
}

/** A live content has new pieces, and evicts as many of the oldest. */
export function onContentGrew(state: EngineState, content: ContentId): void {
  const open = state.contents.get(content);
  if (!open) return;
  const haves = Array.from(state.peers.values(), (peer) => peer.remote(content)?.have);
  open.transfer.grew(haves.filter((have) => have !== undefined));
  state.replan = true;
}

export function onContentRemoved(state: EngineState, content: ContentId): void {
  const open = state.contents.get(content);
  if (!open) return;
  for (const { fetch } of open.transfer.origin.active) state.effects.push({ type: "cancel-origin", fetch });
  state.contents.delete(content);
  state.announcer.remove(content);
  state.relayed.forget(content);
  state.membership.forget(content);
  state.roster.remove(content);
  state.effects.push({ type: "leave", content });
  state.rechoke = true;
  for (const peer of state.peers.values()) {
    cancelRequests(state, peer, (chunk) => chunk.content === content);
    peer.uploads.drop(content);
    const handle = peer.close(content);
    if (handle !== undefined) send(state, peer.id, { type: "close", handle, request: 0 });
  }
}

/** Sends a peer our bitfield and our interest. */
export function openContent(state: EngineState, peer: Peer, content: ContentId): void {
  const open = state.contents.get(content);
  if (!open || open.transfer.geometry.isIdOnly) return;
  const all = open.transfer.pieces.have;
  // We may still want pieces of a live content that are older than a peer accepts in a bitfield.
  const have = all.growing ? all.tail(MAX_LIVE_PIECES) : all;
  const sliding = have.growing ? { first: have.first } : undefined;
  // Without uploads we advertise no pieces, or peers would wait for them.
  const bits = (state.uploadAllowed ? have : new Bitfield(have.length, sliding)).toBytes();
  const handle = peer.open(content);
  send(state, peer.id, {
    type: "open",
    handle,
    request: 0,
    content,
    ...sliding,
    pieces: have.length,
    bits,
  });
  sendInterest(state, peer, content);
}

export function onOpen(state: EngineState, peer: Peer, frame: OpenFrame): void {
  const remote = peer.remoteOpened(frame);
  const open = state.contents.get(remote.content);
  if (open && !open.transfer.geometry.fits(remote.have)) throw violation("wrong piece count");
  open?.transfer.availability.changeAll(remote.have, 1);
  if (open && open.sentFetching.length > 0) sendFetching(state, peer, open);
  state.replan = true;
  state.gossip.opened();
}

export function onClose(state: EngineState, peer: Peer, handle: number): void {
  const closed = peer.remoteClosed(handle);
  if (closed) {
    const { content, have } = closed;
    // No cancel frames: the peer will not respond anyway.
    peer.pipeline.withdraw((chunk) => chunk.content === content);
    const transfer = state.contents.get(content)?.transfer;
    transfer?.cancelRequests(peer.id);
    transfer?.availability.changeAll(have, -1);
  }
  state.replan = true;
  state.rechoke = true;
}
