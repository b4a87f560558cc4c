import type { ContentId } from "../../base/ids.ts";
import type { Input } from "../io.ts";
import { LocalFiles } from "../peers/local-files.ts";
import type { EngineState } from "../state.ts";
import { DialRamp } from "../swarm/dial-ramp.ts";
import { OriginFetchers } from "../swarm/origin-fetchers.ts";
import { RarestFirst } from "../transfer/picker.ts";
import { ContentTransfer } from "../transfer/transfer.ts";
import { closeContent, matchNewFiles, sendProofs, shareContents } from "./sharing.ts";
import { creditPiece } from "./upload-limits.ts";
import { endViewing } from "./video.ts";

/* Adding and removing contents. */

/**
 * A content may first be added by its id alone. The engine then discovers peers, and opens the content when it is added
 * again with its real geometry.
 */
export function onContentAdded(
  state: EngineState,
  { content, geometry, have, host, origin: isServed = true }: Extract<Input, { type: "content-added" }>,
): void {
  const idOnly = state.contents.get(content);
  if (idOnly?.transfer.geometry.isIdOnly === false) return;
  const origin = isServed && state.options.maxOriginFetches > 0;
  const picker = new RarestFirst(state.random.below(2 ** 31), state.options.runPieces);
  const transfer = new ContentTransfer({ content, geometry, have, options: state.options, picker });
  const has = (piece: number) => transfer.pieces.have.has(piece);
  const hasFiles = !geometry.isIdOnly && (!geometry.live || state.options.seedsLive);
  const gossips = state.options.gossip && !geometry.isPrivate;
  const withheld = new Set<number>();
  state.contents.set(content, {
    transfer,
    files: hasFiles
      ? new LocalFiles(geometry, () => (state.uploadAllowed ? transfer.pieces.have : undefined), withheld)
      : undefined,
    origin,
    fetchers: gossips ? new OriginFetchers({ content, self: state.self }) : undefined,
    optedOut: false,
    dialRamp: origin ? undefined : new DialRamp(),
    meetingSwarms: idOnly?.meetingSwarms ?? [],
    hasPeers: idOnly?.hasPeers ?? false,
    segments: { names: new Map(), queries: new Map() },
    playing: undefined,
    viewing: undefined,
    members: idOnly?.members,
    checks: new Map(),
    withheld,
    newPieces: [],
    haveAt: 0,
    sentWantsVersion: 0,
    lastInterest: [],
    sentFetching: [],
    planAt: Number.POSITIVE_INFINITY,
    planPeersAt: Number.POSITIVE_INFINITY,
    replanOrigin: false,
    originPlannedAt: Number.NEGATIVE_INFINITY,
    suggestions: { picker: undefined, dueAt: 0, doneAt: Number.NEGATIVE_INFINITY },
  });
  for (const piece of have) if (geometry.has(piece)) creditPiece(state, { geometry, piece, isStored: true });
  if (geometry.isPrivate) findStored(state, transfer, geometry.first);
  else {
    state.announcer.add(content, state.now);
    if (hasFiles && host) state.fileSwarms?.add(content, { host, geometry, has });
  }
  for (const peer of state.peers.values()) {
    const remote = peer.remote(content);
    if (remote) transfer.availability.changeAll(remote.have, 1);
    if (peer.bridge) peer.contentAddedAt = state.now;
    // Who may learn of it depends on its `meet`.
    if (geometry.isPrivate && geometry.end === 0) continue;
    sendProofs(state, peer);
    shareContents(state, peer);
  }
  state.replan = true;
}

/** A growing content has new pieces, and may evict its oldest. */
export function onContentGrew(state: EngineState, content: ContentId): void {
  const open = state.contents.get(content);
  if (!open) return;
  const { transfer, files } = open;
  const { end } = transfer.pieces.have;
  const haves = Array.from(state.peers.values(), (peer) => peer.remote(content)?.have);
  transfer.grew(haves.filter((have) => have !== undefined));
  state.replan = true;
  if (!files) return;
  if (transfer.geometry.isPrivate) findStored(state, transfer, end);
  const resources = files.grew();
  for (const peer of state.peers.values()) matchNewFiles(state, peer, { transfer, resources });
}

/** Asks the store for a private content's pieces from this one on. */
function findStored(state: EngineState, { content, geometry, pieces }: ContentTransfer, from: number): void {
  const first = Math.max(from, geometry.first);
  const run = { first, count: geometry.end - first };
  if (run.count === 0) return;
  pieces.beginLookup(run);
  state.effects.push({ type: "find-stored", content, run });
}

export function onContentRemoved(state: EngineState, content: ContentId): void {
  const open = state.contents.get(content);
  if (!open) return;
  for (const { fetch } of open.transfer.origin.active) state.effects.push({ type: "cancel-origin", fetch });
  state.contents.delete(content);
  state.announcer.remove(content);
  state.relayed.forget(content);
  state.membership.forget(content);
  state.gossip.forget(content);
  state.fileSwarms?.remove(content);
  if (!open.transfer.geometry.isPrivate) state.effects.push({ type: "leave", content });
  if (open.viewing) endViewing(state, open);
  state.rechoke = true;
  for (const peer of state.peers.values()) {
    closeContent(state, peer, content);
    sendProofs(state, peer);
    if (open.meetingSwarms.length > 0) shareContents(state, peer);
  }
}
