import type { ContentId, PeerId } from "../../base/ids.ts";
import { second } from "../../base/time.ts";
import type { IntroduceFrame } from "../../protocol/frames/introduce.ts";
import { MAX_INTRODUCTION_BYTES } from "../../protocol/limits.ts";
import type { Input, SignalingMessage } from "../io.ts";
import type { Peer } from "../peers/peer.ts";
import { claimsIn, fromBytes, isAnswer, isOffer, REFUSE, toBytes, withClaims } from "../signals.ts";
import { type EngineState, report, send } from "../state.ts";
import type { Route } from "../swarm/membership.ts";
import { disconnect, strike } from "./connections.ts";

/*
 * How connections come about. Two peers exchange WebRTC signals (offer, answer, candidates) by way of the tracker or of
 * a neighbour that is connected to both. All signals pass the engine, which picks the way, so that browsers and the
 * simulator run the same code; the signals of one dial all take the way of its offer.
 */

/** Gives up dials that took too long. */
export function endOverdueDials(state: EngineState): void {
  for (const id of state.membership.overdue(state.now)) {
    state.effects.push({ type: "disconnect", peer: id, reason: "silent" });
    state.replan = true;
  }
}

/** Our connections in the swarm of a content: they were made for it, or their peers have some of it. */
function degreeFor(state: EngineState, content: ContentId): number {
  return [...state.peers.values()].filter(
    (peer) => state.membership.content(peer.id) === content || peer.remote(content)?.have.count,
  ).length;
}

/**
 * Up to how many connections in all we dial for a content. Each may have a quarter of the target on top of those of the
 * others, or the first would take all connections and the next find no peers.
 */
export function targetFor(state: EngineState, content: ContentId): number {
  const others = state.peers.size - degreeFor(state, content);
  return Math.max(state.options.targetConnections, others + (state.options.targetConnections >> 2));
}

/** Ends the rounds of dialling that are over. */
export function endDialRounds(state: EngineState): void {
  for (const [content, { transfer, widening }] of state.contents) {
    if (!widening || state.now < widening.wakeAt) continue;
    const lacks = !transfer.complete && state.membership.engaged < targetFor(state, content);
    if (widening.endRound(lacks, state.now)) state.announcer.hurry(content, state.now);
    state.replan = true;
  }
}

export function dialCandidates(state: EngineState): void {
  const { now, membership } = state;
  for (const [content, { transfer, widening }] of state.contents) {
    // A complete peer waits for newcomers to dial it, unless it has slept: they may not know that it is back.
    if (transfer.complete && now >= state.awakeUntil) continue;
    // Whatever raises the target or brings candidates asks for a new plan too.
    let target =
      state.replan && transfer.wants.size > 0 ? targetFor(state, content) : state.options.targetConnections;
    if (widening && widening.limit < target)
      target = Math.min(target, state.peers.size - degreeFor(state, content) + widening.limit);
    if (state.peers.size >= state.options.maxConnections && target > state.peers.size) makeRoom(state);
    for (const id of membership.dial(content, now, Math.min(target, state.options.maxConnections))) {
      state.effects.push({ type: "dial", peer: id, content });
      if (state.peers.size === 0) state.trial.dialled(now);
    }
  }
  if (state.trial.fails(now, membership.engaged > state.peers.size)) {
    report(state, { type: "peers-unreachable" });
    state.replan = true;
  }
}

/** Our side of a dial has a signal for the other side. */
export function onSignal(state: EngineState, input: Extract<Input, { type: "signal" }>): void {
  const { peer: id, content, dial } = input;
  let route = state.routes.get(id, dial);
  if (!route) {
    const via = state.membership.introducer(content, id);
    if (via === "nobody") return refuseForUnreachable(state, input);
    route = via ? { by: "neighbour", via } : { by: "tracker" };
    state.routes.set(id, dial, route);
    state.membership.dialsVia(id, via);
  }
  const signal = withClaims(input.signal, {
    degree: degreeFor(state, content),
    near: state.membership.isNear(id),
  });
  if (route.by === "tracker") {
    state.effects.push({ type: "introduce", to: id, content, dial, signal });
    return;
  }
  const handle = state.peers.get(route.via)?.handle(content);
  const bytes = toBytes(signal);
  if (handle === undefined || bytes.byteLength > MAX_INTRODUCTION_BYTES)
    return refuseForUnreachable(state, input);
  send(state, route.via, { type: "introduce", handle, request: 0, way: "to", peer: id, dial, signal: bytes });
}

/** Nobody can relay the signal: the dial ends as if the other side had refused it. */
function refuseForUnreachable(
  state: EngineState,
  { peer: id, content, dial }: Extract<Input, { type: "signal" }>,
): void {
  state.effects.push({ type: "introduced", from: id, content, dial, signal: REFUSE });
}

/** The tracker brought a signal of another peer. */
export function onIntroduced(state: EngineState, input: Extract<Input, { type: "introduced" }>): void {
  receiveSignal(state, input.from, input, { by: "tracker" });
}

/** A neighbour asks us to relay a signal, or relays one to us. */
export function onIntroduce(state: EngineState, peer: Peer, frame: IntroduceFrame): void {
  const { content } = peer.byHandle(frame.handle);
  const allowed = state.gossip.mayIntroduce(peer.id, frame.signal.byteLength, state.now);
  if (allowed === "flood") return strike(state, peer, "floods with introductions");
  if (allowed === "no") return;
  if (frame.way === "to") return relay(state, peer, frame);
  const from = frame.peer;
  const signal = fromBytes(frame.signal);
  if (!signal || from === state.self || from === peer.id || !state.contents.has(content)) return;
  // A relayed signal never touches a connection that exists: its sender may pretend to be somebody else.
  if (state.peers.has(from)) {
    if (isOffer(signal)) refuse(state, peer, frame);
    return;
  }
  receiveSignal(state, from, { content, dial: frame.dial, signal }, { by: "neighbour", via: peer.id });
}

/**
 * Relays a signal over one hop, between two of our own connections that opened the content. The id that it comes from
 * is filled in here and never taken from the sender. It is sent however much media waits on that connection: a dial
 * that misses one signal fails, and is not tried again soon.
 */
function relay(state: EngineState, peer: Peer, frame: IntroduceFrame): void {
  const { content } = peer.byHandle(frame.handle);
  const target = state.peers.get(frame.peer);
  const handle = target?.handle(content);
  if (!target?.greeted || target === peer || handle === undefined || !target.remote(content))
    return refuse(state, peer, frame);
  const { dial, signal } = frame;
  send(state, target.id, {
    type: "introduce",
    handle,
    request: 0,
    way: "from",
    peer: peer.id,
    dial,
    signal,
  });
}

/** Answers a relayed signal with a refusal, in the name of the peer that the frame is about. */
function refuse(state: EngineState, peer: Peer, { dial, peer: about, handle: theirs }: IntroduceFrame): void {
  const handle = peer.handle(peer.byHandle(theirs).content);
  if (handle === undefined) return;
  const signal = toBytes(REFUSE);
  send(state, peer.id, { type: "introduce", handle, request: 0, way: "from", peer: about, dial, signal });
}

/** Hands a signal to our side of the dial. An offer is new there, and comes back as the input `offered`. */
function receiveSignal(
  state: EngineState,
  from: PeerId,
  { content, dial, signal }: SignalingMessage,
  route: Route,
): void {
  if (isOffer(signal)) state.routes.set(from, dial, route, claimsIn(signal));
  else if (!isSameRoute(state.routes.get(from, dial), route)) return;
  if (isAnswer(signal)) {
    state.trial.answered(state.now);
    state.replan = true;
  }
  state.effects.push({ type: "introduced", from, content, dial, signal });
}

/** Signals that come another way than their dial are ignored, so that no other neighbour can interfere with it. */
function isSameRoute(known: Route | undefined, route: Route): boolean {
  if (!known || known.by === "tracker") return route.by === "tracker";
  return route.by === "neighbour" && route.via === known.via;
}

/** Two peers that dial each other at once notice it within this time. */
const CROSSING_MS = 5 * second;

/** A peer offers a connection. We take it if there is room, or can be made for a newcomer or a near peer. */
export function onOffered(state: EngineState, input: Extract<Input, { type: "offered" }>): void {
  const { peer: id, content, dial } = input;
  const route = dial && state.routes.get(id, dial);
  const via = route?.by === "neighbour" ? route.via : undefined;
  const peer = state.peers.get(id);
  // The peer has lost the connection that we still believe in, unless its offer has crossed ours.
  if (peer && !via && state.now >= peer.connectedAt + CROSSING_MS)
    disconnect(state, peer, "silent", "it dials anew");
  const offer = { peer: id, content, via, ...(dial && state.routes.claims(id, dial)) };
  let taken = state.membership.offered(offer, state.now);
  if (taken === "full") {
    makeRoom(state);
    taken = state.membership.offered(offer, state.now);
  }
  if (taken === "yes" && state.peers.size === 0) state.trial.dialled(state.now);
  state.effects.push({ type: taken === "yes" ? "accept" : "refuse", peer: id });
}

/** Gives up a connection, if one is redundant and none was given up lately. */
function makeRoom(state: EngineState): void {
  const redundant = redundantPeer(state);
  if (redundant && state.gossip.mayDisplace(state.now))
    disconnect(state, redundant, "full", "made room for a newcomer");
}

/** A connection is redundant only if its peer has this many others. */
const SAFE_DEGREE = 3;

/** The peer whose connection both sides miss least: it is idle and not near, and the peer has enough others. */
export function redundantPeer(state: EngineState): Peer | undefined {
  let chosen: Peer | undefined;
  const worth = (peer: Peer) => peer.pipeline.meter.rate(state.now) + peer.sent.rate(state.now);
  for (const peer of state.peers.values()) {
    if (state.gossip.degree(peer.id) < SAFE_DEGREE || peer.pipeline.size > 0) continue;
    if (state.membership.isNear(peer.id)) continue;
    const order = chosen ? worth(peer) - worth(chosen) || (peer.id < chosen.id ? -1 : 1) : -1;
    if (order < 0) chosen = peer;
  }
  return chosen;
}
