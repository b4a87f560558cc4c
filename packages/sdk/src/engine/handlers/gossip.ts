import type { ContentId, PeerId } from "../../base/ids.ts";
import { second } from "../../base/time.ts";
import type { ExchangedPeer, PeersFrame } from "../../protocol/frames/peers.ts";
import type { RosterEntry, RosterFrame } from "../../protocol/frames/roster.ts";
import { MAX_EXCHANGED_PEERS } from "../../protocol/limits.ts";
import type { Peer } from "../peers/peer.ts";
import { type EngineState, type OpenContent, send } from "../state.ts";
import { OriginFetchers } from "../swarm/origin-fetchers.ts";
import type { ContentTransfer } from "../transfer/transfer.ts";
import { strike } from "./connections.ts";

/*
 * What neighbours tell each other of the rest of the swarm: whom they are connected to (peers), and who shares the
 * origin's work (roster).
 */

/** Sends the neighbours what is due. Returns when something will be due next. */
export function sendGossip(state: EngineState): number {
  const { gossip, now, options } = state;
  if (now >= gossip.exchangeAt) exchangePeers(state);
  if (!options.gossip) return gossip.exchangeAt;
  for (const [content, open] of state.contents) updateMembership(state, content, open);
  sendRosters(state);
  // Alone there is nobody to send anything to.
  if (state.peers.size === 0) return Number.POSITIVE_INFINITY;
  return Math.min(gossip.exchangeAt, gossip.rosterAt, gossip.promptAt);
}

/** A newcomer sends no peers frame until it has had time to connect: the next one is a minute away. */
const SETTLING_MS = 5 * second;

/** Sends each neighbour whose minute is over how our other connections have changed (BEP 11). */
function exchangePeers(state: EngineState): void {
  const { gossip, now } = state;
  gossip.exchangeAt = Number.POSITIVE_INFINITY;
  let settledAt = Number.POSITIVE_INFINITY;
  for (const { connectedAt } of state.peers.values())
    settledAt = Math.min(settledAt, connectedAt + SETTLING_MS);
  for (const peer of state.peers.values()) {
    const neighbour = gossip.of(peer.id, now);
    for (const content of state.contents.keys()) {
      const handle = peer.handle(content);
      if (handle === undefined || !peer.remote(content)) continue;
      const dueAt = Math.max(settledAt, neighbour.exchangeDueAt(content));
      if (now >= dueAt) {
        const { added, dropped } = neighbour.changes(content, livePeers(state, content, peer), now);
        if (added.length + dropped.length > 0)
          send(state, peer.id, { type: "peers", handle, request: 0, added, dropped });
      }
      const nextAt = Math.max(settledAt, neighbour.exchangeDueAt(content));
      gossip.exchangeAt = Math.min(gossip.exchangeAt, nextAt);
    }
  }
}

/** Our own connections that opened the content and are not silent. What we only know from others is not passed on. */
function livePeers(state: EngineState, content: ContentId, except: Peer): ExchangedPeer[] {
  const live: ExchangedPeer[] = [];
  for (const peer of state.peers.values()) {
    const have = peer.remote(content)?.have;
    if (!have || peer === except || state.now > peer.lastFrameAt + state.options.pingAfterMs) continue;
    live.push({ peer: peer.id, complete: have.count === have.length });
    if (live.length === MAX_EXCHANGED_PEERS) break;
  }
  return live;
}

export function onPeers(state: EngineState, peer: Peer, frame: PeersFrame): void {
  const { content } = peer.byHandle(frame.handle);
  const neighbour = state.gossip.of(peer.id, state.now);
  if (!neighbour.mayExchange(content, state.now)) return strike(state, peer, "gossips too often");
  neighbour.receive(content, frame);
  if (!state.contents.has(content)) return;
  // This adds candidates, or removes those that the same neighbour had added, and does nothing else.
  state.membership.learn(content, frame.added, peer.id);
  state.membership.dropped(content, frame.dropped, peer.id);
}

/** Puts us on the committee of a content, renews our place there, or withdraws us. */
function updateMembership(state: EngineState, content: ContentId, open: OpenContent): void {
  const { gossip, now, roster } = state;
  const { transfer } = open;
  const isDue = now >= gossip.rosterAt;
  if (isDue) open.unfit = isUnfit(state, open);
  const isAble = state.uploadAllowed && !transfer.complete;
  // Without a want, or when others are fitter, we stay a member until our last sign of life expires: then all peers
  // forget us at the same time.
  if (isAble && transfer.wants.size > 0) {
    if ((isDue || !roster.enlisted(content)) && !open.unfit) roster.enlist(content, now);
  } else if (!isAble && roster.enlisted(content) && roster.withdraw(content, now))
    sendRoster(state, content, () => roster.withdrawal());
}

/** A member must be able to upload a block in this time, if others can, ms. */
const BLOCK_UPLOAD_MS = 1.5 * second;

/** True when others are better fit to share the origin's work. */
function isUnfit(state: EngineState, { transfer }: OpenContent): boolean {
  const { uplink, options, roster, now } = state;
  const isSlow = uplink.allowance * BLOCK_UPLOAD_MS < options.assignmentBlockBytes * second;
  const isFull = roster.members(transfer.content, now).length >= OriginFetchers.size;
  return (isSlow && isFull) || lags(state, transfer);
}

/** The last part of a window. */
const TAIL_SHARE = 1 / 4;

/**
 * True when most neighbours have most of the end of our window, and theirs reach further: what they need next lies
 * beyond ours. When all windows end at the same piece nobody lags: all wait for one that is missing everywhere.
 */
function lags({ peers, options }: EngineState, { content, geometry, wants }: ContentTransfer): boolean {
  const tail = Math.ceil((options.windowBytes * TAIL_SHARE) / geometry.pieceBytes);
  return wants.edges().some(({ piece: edge, nextStep: next }) => {
    if (next === undefined) return false;
    let [others, ahead] = [0, 0];
    for (const peer of peers.values()) {
      const have = peer.remote(content)?.have;
      if (!have || have.complete) continue;
      others++;
      if (!have.has(next) && !peer.wants(content, next, true)) continue;
      let count = 0;
      for (let piece = Math.max(0, edge - tail); piece < edge; piece++) if (have.has(piece)) count++;
      if (2 * count > tail) ahead++;
    }
    return 2 * ahead > others;
  });
}

/** New members of a committee are sent after this time, several together … */
const PROMPT_MS = 150;
/** … and at most this often. */
const PROMPT_EVERY_MS = 1 * second;

/** Sends the whole roster every few seconds, and new members sooner. */
function sendRosters(state: EngineState): void {
  const { gossip, now, roster, options } = state;
  if (now >= gossip.rosterAt || now >= gossip.promptAt) {
    const isWhole = now >= gossip.rosterAt;
    for (const content of state.contents.keys())
      sendRoster(state, content, (to) => roster.entries(content, to, now, !isWhole));
    roster.markSent();
    // Peers that started together spread out.
    if (isWhole) gossip.rosterAt = now + options.rosterEveryMs * (0.75 + state.random.next() / 2);
    gossip.promptedAt = now;
    gossip.promptAt = Number.POSITIVE_INFINITY;
  } else if (gossip.promptAt === Number.POSITIVE_INFINITY && roster.fresh)
    gossip.promptAt = Math.max(now + PROMPT_MS, gossip.promptedAt + PROMPT_EVERY_MS);
}

function sendRoster(state: EngineState, content: ContentId, entriesFor: (to: PeerId) => RosterEntry[]): void {
  for (const peer of state.peers.values()) {
    const handle = peer.handle(content);
    if (handle === undefined || !peer.remote(content)) continue;
    const entries = entriesFor(peer.id);
    if (entries.length > 0) send(state, peer.id, { type: "roster", handle, request: 0, entries });
  }
}

export function onRoster(state: EngineState, peer: Peer, frame: RosterFrame): void {
  const { content } = peer.byHandle(frame.handle);
  // A busy connection delivers several rosters at once. Those above the limit are ignored; only a flood is an offence.
  const allowed = state.gossip.of(peer.id, state.now).mayRoster(state.now);
  if (allowed === "flood") return strike(state, peer, "gossips too often");
  if (allowed === "yes" && state.options.gossip)
    state.roster.receive(content, frame.entries, peer.id, state.now);
}
