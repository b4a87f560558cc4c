import type { ContentId, PeerId } from "../../base/ids.ts";
import { second } from "../../base/time.ts";
import type { ExchangedPeer, PeersFrame } from "../../protocol/frames/peers.ts";
import type { RosterEntry, RosterFrame } from "../../protocol/frames/roster.ts";
import { MAX_EXCHANGED_PEERS } from "../../protocol/limits.ts";
import type { Peer } from "../peers/peer.ts";
import { type EngineState, type OpenContent, send } from "../state.ts";
import { OriginFetchers, WITHDRAWN } from "../swarm/origin-fetchers.ts";
import { strike } from "./connections.ts";

/* Gossip about the rest of the swarm: peer exchange (`peers` frames) and the origin fetchers (`roster` frames). */

/** Sends the neighbours what is due. Returns when something will be due next. */
export function sendGossip(state: EngineState): number {
  const { gossip, now, options } = state;
  if (now >= gossip.exchangeAt) exchangePeers(state);
  // Only the first exchange needs a timer. Later ones can wait for the next keep-alive.
  const exchangeAt = now < gossip.settledAt ? gossip.settledAt : Number.POSITIVE_INFINITY;
  if (!options.gossip) return exchangeAt;
  let hasFetchers = false;
  for (const [content, open] of state.contents) {
    updateMembership(state, content, open);
    hasFetchers ||= !!open.fetchers?.members(now).length;
    if (open.fetchers?.fresh && gossip.deltaAt === Number.POSITIVE_INFINITY)
      gossip.deltaAt = Math.max(now + DELTA_DELAY_MS, gossip.deltaSentAt + DELTA_EVERY_MS);
  }
  if (now >= Math.min(gossip.rosterAt, gossip.deltaAt)) sendRosters(state);
  return hasFetchers && state.peers.size > 0
    ? Math.min(exchangeAt, gossip.rosterAt, gossip.deltaAt)
    : exchangeAt;
}

/**
 * A newcomer delays its first `peers` frame until it has had time to connect, because the next one is a minute away.
 */
const SETTLING_MS = 5 * second;

/** Peer exchange (BEP 11): sends each neighbour, once per interval, how our other connections have changed. */
function exchangePeers(state: EngineState): void {
  const { gossip, now } = state;
  gossip.exchangeAt = Number.POSITIVE_INFINITY;
  const settledAt = Math.min(...Array.from(state.peers.values(), (peer) => peer.connectedAt + SETTLING_MS));
  gossip.settledAt = settledAt;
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

/** Our responsive connections that have opened the content. Peers known only from gossip are not forwarded. */
function livePeers(state: EngineState, content: ContentId, except: Peer): ExchangedPeer[] {
  const live: ExchangedPeer[] = [];
  for (const peer of state.peers.values()) {
    const have = peer.remote(content)?.have;
    if (
      !have ||
      peer === except ||
      peer.isBridged(content) ||
      state.now > peer.lastFrameAt + state.options.pingAfterMs
    )
      continue;
    live.push({ peer: peer.id, complete: have.count === have.length });
    if (live.length === MAX_EXCHANGED_PEERS) break;
  }
  return live;
}

export function onPeers(state: EngineState, peer: Peer, frame: PeersFrame): void {
  const { content } = peer.byHandle(frame.handle);
  const neighbour = state.gossip.of(peer.id, state.now);
  if (!neighbour.mayExchange(content, state.now))
    return strike(state, peer, "exceeded the gossip rate limit");
  neighbour.receive(content, frame);
  if (!state.contents.has(content) || state.options.guarded) return;
  // Gossip can only add candidates, or remove those that the same neighbour added.
  state.membership.learn(content, frame.added, peer.id);
  state.membership.dropped(content, frame.dropped, peer.id);
}

/** Joins a content's origin fetchers, refreshes our entry, or withdraws it. */
function updateMembership(state: EngineState, content: ContentId, open: OpenContent): void {
  const { gossip, now, self } = state;
  const { transfer, fetchers } = open;
  if (!fetchers) return;
  const isDue = now >= gossip.rosterAt;
  if (isDue) open.optedOut = shouldOptOut(state, open);
  const isAble = state.uploadAllowed && !transfer.complete;
  // Without a file to fetch, or after opting out, we let our entry expire, so that all peers drop it at the same time.
  if (isAble && transfer.wants.size > 0 && !transfer.wants.playing) {
    if ((isDue || !fetchers.has(self)) && !open.optedOut) fetchers.enlist(now);
  } else if (!isAble && fetchers.has(self)) {
    fetchers.withdraw(self, now);
    sendRoster(state, content, () => [{ peer: self, age: WITHDRAWN }]);
  }
}

/** An origin fetcher must be able to upload a block in this time, if enough others can. */
const BLOCK_UPLOAD_MS = 1.5 * second;

/** True if other peers are better suited as origin fetchers. */
function shouldOptOut({ uplink, options, now }: EngineState, { fetchers }: OpenContent): boolean {
  const isSlow = uplink.allowance * BLOCK_UPLOAD_MS < options.assignmentBlockBytes * second;
  const isFull = fetchers?.members(now).length === OriginFetchers.size;
  return isSlow && isFull;
}

/** New origin fetchers are batched for this time before they are gossiped. */
const DELTA_DELAY_MS = 150;
/** The minimum interval of these batches. */
const DELTA_EVERY_MS = 1 * second;

/** Sends the whole roster every few seconds, and new members sooner. */
function sendRosters(state: EngineState): void {
  const { gossip, now, options } = state;
  const isWhole = now >= gossip.rosterAt;
  for (const [content, { fetchers }] of state.contents) {
    if (!fetchers) continue;
    sendRoster(state, content, (to) => fetchers.toGossip(to, now, !isWhole));
    fetchers.sent();
  }
  // Jitter, so that peers that started together spread out.
  if (isWhole) gossip.rosterAt = now + options.rosterEveryMs * (0.75 + state.random.next() / 2);
  gossip.deltaSentAt = now;
  gossip.deltaAt = Number.POSITIVE_INFINITY;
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
  // A congested connection delivers rosters in bursts. Those over the limit are ignored; only a flood is an offence.
  const allowed = state.gossip.of(peer.id, state.now).mayRoster(state.now);
  if (allowed === "flood") return strike(state, peer, "exceeded the gossip rate limit");
  if (allowed === "yes") state.contents.get(content)?.fetchers?.receive(frame.entries, peer.id, state.now);
}
