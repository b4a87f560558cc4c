import type { ContentId, PeerId } from "../../base/ids.ts";
import { second } from "../../base/time.ts";
import type { IntroduceFrame } from "../../protocol/frames/introduce.ts";
import { MAX_INTRODUCTION_BYTES } from "../../protocol/limits.ts";
import type { Input, SignalingMessage } from "../io.ts";
import type { Peer } from "../peers/peer.ts";
import { claimsIn, fromBytes, isAnswer, isOffer, REFUSE, toBytes, withClaims } from "../signals.ts";
import { contentOfSwarm, type EngineState, type OpenContent, report, send, swarmsOf } from "../state.ts";
import { CROSSING_MS } from "../swarm/membership.ts";
import { liveAudienceSize } from "./audience.ts";
import { disconnect, onDialFailed, strike } from "./connections.ts";
import { dialFileSwarms, refusesFilePeer } from "./file-swarms.ts";
import { isInSwarm, meetingTimeoutAt } from "./meeting.ts";
import { startupEndsAt } from "./segments.ts";
import { isSource, missingSources, sourceCount } from "./sources.ts";
import { freeGuestSlots, guestSlots, idleGuest, leastActiveGuest } from "./watched.ts";

/*
 * Dialling and signaling. Two peers exchange SDP offer, answer and ICE candidates through the tracker or a shared
 * neighbour. The engine picks the route, so that browsers and the simulator run the same code. All signals of a dial
 * take the route of its offer.
 */

/** Ends the dials that have timed out. */
export function endOverdueDials(state: EngineState): void {
  for (const id of state.membership.overdue(state.now)) {
    state.effects.push({ type: "disconnect", peer: id, reason: "silent" });
    onDialFailed(state);
    state.replan = true;
  }
}

/** Our connections in a swarm. In a content's own: those opened for it, and those to peers that have some of it. */
function degreeFor(state: EngineState, swarm: ContentId): number {
  return [...state.peers.values()].filter((peer) =>
    state.meetingSwarms.has(swarm)
      ? isInSwarm(state, peer, swarm)
      : state.membership.content(peer.id) === swarm || peer.remote(swarm)?.have.count,
  ).length;
}

/**
 * Live viewers keep their connections. If each dialled more than half of its slots, only the latest to join would have free
 * ones. The audience would become a chain, with dozens of hops from one end to the other.
 */
const LIVE_DIAL_SHARE = 0.4;

function dialTarget(state: EngineState, open: OpenContent | undefined): number {
  const { targetConnections, maxConnections } = state.options;
  return open && liveAudienceSize(state, open) === "large"
    ? Math.min(targetConnections, Math.ceil(LIVE_DIAL_SHARE * maxConnections))
    : targetConnections;
}

/**
 * The total number of connections up to which we dial in a swarm. Each swarm may add a quarter of the target to
 * the others' connections. Otherwise the first would use all slots, and the next would get no peers.
 */
export function targetFor(state: EngineState, content: ContentId): number {
  const others = state.peers.size - degreeFor(state, content);
  return Math.max(
    dialTarget(state, contentOfSwarm(state, content)) + guestSlots(state),
    others + (state.options.targetConnections >> 2),
  );
}

/** Ends the `DialRamp` rounds that are over. */
export function endDialRounds(state: EngineState): void {
  for (const [content, { transfer, dialRamp }] of state.contents) {
    if (!dialRamp || state.now < dialRamp.wakeAt) continue;
    const lacks = !transfer.complete && state.membership.usedSlots < targetFor(state, content);
    if (dialRamp.endRound(lacks, state.now)) state.announcer.announceBy(content, state.now);
    state.replan = true;
  }
}

/** With a tracker that names sources, a viewer dials random peers only to keep the swarm connected. */
const RANDOM_SLOTS = 3;

export function dialCandidates(state: EngineState): void {
  if (!state.peersAllowed || startupEndsAt(state) !== undefined) return state.probe.pause();
  const { now, membership } = state;
  for (const [content, open] of state.contents) {
    const { transfer, dialRamp } = open;
    // A seeder waits to be dialled, except after a sleep: the others may not know that it is back.
    if (open.watched || (transfer.complete && now >= state.awakeUntil)) continue;
    if (open.viewing) dialSources(state, open);
    dialMeetingSwarms(state, open);
    if (transfer.geometry.isPrivate) continue;
    // Every input that raises the target or adds candidates also sets `replan`.
    let target =
      state.replan && transfer.wants.size > 0 ? targetFor(state, content) : dialTarget(state, open);
    if (open.viewing?.hasMatches && !transfer.wants.hasFiles) target = Math.min(target, RANDOM_SLOTS);
    if (dialRamp && dialRamp.limit < target)
      target = Math.min(target, state.peers.size - degreeFor(state, content) + dialRamp.limit);
    if (state.peers.size >= state.options.maxConnections && target > state.peers.size) evictPeer(state);
    for (const id of membership.dial(content, now, Math.min(target, state.options.maxConnections)))
      startDial(state, id, content);
  }
  dialFileSwarms(state);
  if (state.probe.fails(now, membership.usedSlots > state.peers.size)) {
    report(state, { type: "peers-unreachable" });
    state.replan = true;
  }
}

function startDial(state: EngineState, peer: PeerId, swarm: ContentId): void {
  state.effects.push({ type: "dial", peer, content: swarm });
  if (state.peers.size === 0) state.probe.dialled(state.now);
}

/** A dial that works has done so by then. One that fails takes much longer, so another is started beside it. */
const PROMISING_DIAL_MS = 2 * second;
/** After this time it gives up its slot if that is needed. Behind a symmetric NAT, most dials fail. */
const FAILING_DIAL_MS = 3 * second;

/** Dials until a viewer has enough sources, and makes room for that. */
function dialSources(state: EngineState, open: OpenContent): void {
  const { now, membership, options } = state;
  let missing = missingSources(state) - membership.sourceDials(now - PROMISING_DIAL_MS);
  for (const swarm of swarmsOf(open))
    for (; missing > 0 && membership.mayHaveCandidates(swarm, now); missing--) {
      if (membership.usedSlots >= options.maxConnections && membership.sources(swarm, now).length > 0) {
        const peer = membership.abandonDial(now - FAILING_DIAL_MS, now);
        if (peer) state.effects.push({ type: "disconnect", peer, reason: "silent" });
        else evictPeer(state);
      }
      const peer = membership.dialSource(swarm, now);
      if (!peer) break;
      startDial(state, peer, swarm);
    }
}

/**
 * Dials in the swarm with the fewest dials first. While an announce is pending, the swarms that have responded take only
 * their share of the dials: the first one would fill all slots with viewers of other renditions.
 */
function dialMeetingSwarms(state: EngineState, open: OpenContent): void {
  const { now, membership, options } = state;
  const swarms = open.meetingSwarms.filter((swarm) => membership.mayHaveCandidates(swarm, now));
  // A large audience has enough viewers of each track, and the title's swarm has those of all renditions.
  const skipsTitle =
    liveAudienceSize(state, open) === "large" && swarms.length > 1 && swarms[0] === open.meetingSwarms[0];
  if (skipsTitle) swarms.shift();
  if (swarms.length === 0) return;
  const isAnnouncing = !skipsTitle && now < meetingTimeoutAt(state, open);
  const share = isAnnouncing ? Math.ceil(options.maxDials / open.meetingSwarms.length) : options.maxDials;
  const dials = (swarm: ContentId) => membership.dialsFor(swarm).length;
  for (;;) {
    const [swarm] = swarms.sort((a, b) => dials(a) - dials(b) || degreeFor(state, a) - degreeFor(state, b));
    if (!swarm || dials(swarm) >= share) return;
    const target = open.viewing?.hasMatches ? RANDOM_SLOTS + guestSlots(state) : targetFor(state, swarm);
    const isFull = state.peers.size >= options.maxConnections;
    if (isFull && target > state.peers.size && membership.dialable(swarm, now).length > 0) evictPeer(state);
    const [peer] = membership.dial(swarm, now, Math.min(target, options.maxConnections), 1);
    if (!peer) swarms.shift();
    else {
      startDial(state, peer, swarm);
      state.replan = true;
    }
  }
}

/** Our side of a dial has a signal for the remote side. */
export function onSignal(state: EngineState, input: Extract<Input, { type: "signal" }>): void {
  const { peer: id, content, dial } = input;
  let route = state.routes.get(id, dial);
  if (!route) {
    const via = state.membership.signalingRelay(content, id);
    if (via === "nobody") return refuseForUnreachable(state, input);
    route = { via };
    state.routes.set(id, dial, route);
    state.membership.dialsVia(id, via);
  }
  const isMainSwarm = state.contents.has(content) || state.meetingSwarms.has(content);
  const plays = state.membership.role(id) === "source";
  const degree = plays ? sourceCount(state) : isMainSwarm ? degreeFor(state, content) : state.peers.size;
  const signal = withClaims(input.signal, { degree, near: state.membership.isNear(id), plays });
  if (!route.via) {
    state.effects.push({ type: "introduce", to: id, content, dial, signal });
    return;
  }
  const handle = state.peers.get(route.via)?.handle(content);
  const bytes = toBytes(signal);
  if (handle === undefined || bytes.byteLength > MAX_INTRODUCTION_BYTES)
    return refuseForUnreachable(state, input);
  send(state, route.via, { type: "introduce", handle, request: 0, way: "to", peer: id, dial, signal: bytes });
}

/** There is no route for the signal, so the dial fails as if the remote side had refused it. */
function refuseForUnreachable(
  state: EngineState,
  { peer: id, content, dial }: Extract<Input, { type: "signal" }>,
): void {
  state.effects.push({ type: "introduced", from: id, content, dial, signal: REFUSE });
}

/** The tracker relayed a signal from another peer. */
export function onIntroduced(state: EngineState, input: Extract<Input, { type: "introduced" }>): void {
  receiveSignal(state, input.from, input);
}

/** A neighbour asks us to relay a signal, or relays one to us. */
export function onIntroduce(state: EngineState, peer: Peer, frame: IntroduceFrame): void {
  const { content } = peer.byHandle(frame.handle);
  const allowed = state.gossip.of(peer.id, state.now).mayIntroduce(frame.signal.byteLength, state.now);
  if (allowed === "flood") return strike(state, peer, "exceeded the signaling rate limit");
  if (allowed === "no") return;
  // A relay can claim any id, and with it another peer's admission.
  if (state.options.guarded) return;
  if (frame.way === "to") return relay(state, peer, frame);
  const from = frame.peer;
  const signal = fromBytes(frame.signal);
  if (!signal || from === state.self || from === peer.id || !state.contents.has(content)) return;
  // A relayed signal never affects an established connection, because its sender may be spoofed.
  if (state.peers.has(from)) {
    if (isOffer(signal)) refuse(state, peer, frame);
    return;
  }
  receiveSignal(state, from, { content, dial: frame.dial, signal }, peer.id);
}

/**
 * Relays a signal over one hop, between two of our connections that have opened the content. We fill in the sender's
 * id, and never take it from the frame. Congestion does not drop it: a dial that misses a signal fails, and is not
 * retried soon.
 */
function relay(state: EngineState, peer: Peer, frame: IntroduceFrame): void {
  const { content } = peer.byHandle(frame.handle);
  const target = state.peers.get(frame.peer);
  const handle = target?.handle(content);
  const hasOpened = target?.remote(content) && !target.isBridged(content);
  if (!target?.hasHello || target === peer || handle === undefined || !hasOpened)
    return refuse(state, peer, frame);
  send(state, target.id, { ...frame, handle, request: 0, way: "from", peer: peer.id });
}

/** Responds to a relayed signal with a refusal, on behalf of the peer that the frame names. */
function refuse(state: EngineState, peer: Peer, { dial, peer: about, handle: theirs }: IntroduceFrame): void {
  const handle = peer.handle(peer.byHandle(theirs).content);
  if (handle === undefined) return;
  const signal = toBytes(REFUSE);
  send(state, peer.id, { type: "introduce", handle, request: 0, way: "from", peer: about, dial, signal });
}

/** Passes a signal to our side of the dial. A new offer comes back as the input `offered`. */
function receiveSignal(
  state: EngineState,
  from: PeerId,
  { content, dial, signal }: SignalingMessage,
  via?: PeerId,
): void {
  if (isOffer(signal)) state.routes.set(from, dial, { via, ...claimsIn(signal) });
  // A signal is ignored unless it takes its dial's route, so that no other neighbour can interfere.
  else if (state.routes.get(from, dial)?.via !== via) return;
  if (isAnswer(signal)) {
    state.probe.answered(state.now);
    state.replan = true;
  }
  state.effects.push({ type: "introduced", from, content, dial, signal });
}

/** A peer offers a connection. We accept if a slot is free, or can be freed for a newcomer or a nearby peer. */
export function onOffered(state: EngineState, input: Extract<Input, { type: "offered" }>): void {
  const { peer: id, content, dial } = input;
  const route = dial && state.routes.get(id, dial);
  const via = route?.via;
  const peer = state.peers.get(id);
  // Unless this is glare, the peer has lost the connection that we still consider open.
  if (peer && !via && state.now >= peer.connectedAt + CROSSING_MS)
    disconnect(state, peer, "silent", "the peer reconnected");
  const offer = { peer: id, content, ...route };
  const viewing = contentOfSwarm(state, content)?.viewing;
  if (viewing && offer.plays && !via) viewing.hasMatches = true;
  const isGuest = !!contentOfSwarm(state, content)?.watched;
  const isRefused =
    startupEndsAt(state) !== undefined ||
    refusesFilePeer(state, offer) ||
    (isGuest && !makeRoomForGuest(state));
  let taken = isRefused ? "no" : state.membership.offered(offer, state.now);
  if (taken === "full" && !isGuest) {
    evictPeer(state);
    taken = state.membership.offered(offer, state.now);
  }
  if (taken === "yes" && !isGuest && state.peers.size === 0) state.probe.dialled(state.now);
  state.effects.push({ type: taken === "yes" ? "accept" : "refuse", peer: id });
}

/** A guest gets a free slot of the guests' share, or an idle guest's. False if there is neither. */
function makeRoomForGuest(state: EngineState): boolean {
  const idle = freeGuestSlots(state) === 0 && idleGuest(state);
  if (idle) disconnect(state, idle, "full", "evicted for a new peer");
  return freeGuestSlots(state) > 0;
}

/** Closes a guest's connection; or else a redundant one, unless another was evicted recently. */
function evictPeer(state: EngineState): void {
  const guest = leastActiveGuest(state);
  if (guest) return disconnect(state, guest, "full", "evicted for a new peer");
  const redundant = redundantPeer(state);
  if (redundant && state.gossip.mayEvict(state.now))
    disconnect(state, redundant, "full", "evicted for a new peer");
}

/** A connection is redundant only if its peer has this many others. */
const SAFE_DEGREE = 3;
/** Peers of meeting swarms do not gossip their connections. In a swarm that fills our slots, they have others by then. */
const SETTLED_MS = 5 * second;

function hasOtherConnections({ gossip, now }: EngineState, peer: Peer): boolean {
  return gossip.degree(peer.id) >= SAFE_DEGREE || (peer.wasMet && now >= peer.connectedAt + SETTLED_MS);
}

/** The least useful connection: its peer is idle, is neither nearby nor a source, and has enough other connections. */
export function redundantPeer(state: EngineState, isSpared = (_: Peer) => false): Peer | undefined {
  let chosen: Peer | undefined;
  // Of idle peers, those that have left our meeting swarms go first.
  const worth = (peer: Peer) =>
    peer.pipeline.meter.rate(state.now) + peer.sent.rate(state.now) + peer.meetingSwarms.size;
  for (const peer of state.peers.values()) {
    if (!hasOtherConnections(state, peer) || peer.pipeline.size > 0) continue;
    if (state.membership.isNear(peer.id) || isSource(peer, state.now) || isSpared(peer)) continue;
    const order = chosen ? worth(peer) - worth(chosen) || (peer.id < chosen.id ? -1 : 1) : -1;
    if (order < 0) chosen = peer;
  }
  return chosen;
}
