import { violation } from "../../base/errors.ts";
import type { ContentId } from "../../base/ids.ts";
import { Bitfield } from "../../content/bitfield.ts";
import type { OpenFrame } from "../../protocol/frames/open.ts";
import { MAX_LIVE_PIECES } from "../../protocol/limits.ts";
import type { Peer } from "../peers/peer.ts";
import { type EngineState, send } from "../state.ts";
import { sendFetching, sendInterest } from "./updates.ts";

/* The `open` and `close` frames. Peers exchange only what both have opened; sharing.ts decides what to open to whom. */

/** Sends a peer our bitfield and our interest. */
export function openContent(state: EngineState, peer: Peer, content: ContentId): void {
  const open = state.contents.get(content);
  if (!open || open.transfer.geometry.isIdOnly) return;
  const all = open.transfer.pieces.have;
  // We may still want pieces of a live content that are older than a peer accepts in a bitfield.
  const have = all.growing ? all.tail(MAX_LIVE_PIECES) : all;
  const sliding = have.growing ? { first: have.first } : undefined;
  // Without uploads we advertise no pieces, or peers would wait for them.
  const offered = state.uploadAllowed
    ? Bitfield.fromBytes(have.toBytes(), have.length, sliding)
    : new Bitfield(have.length, sliding);
  for (const piece of open.withheld) offered.delete(piece);
  const handle = peer.open(content);
  send(state, peer.id, {
    type: "open",
    handle,
    request: 0,
    content,
    ...sliding,
    pieces: have.length,
    bits: offered.toBytes(),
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
