import { RivuletError, violation } from "../../base/errors.ts";
import type { PeerId } from "../../base/ids.ts";
import { second } from "../../base/time.ts";
import { CAN_CHAIN } from "../../protocol/capabilities.ts";
import type { ByeFrame, ByeReason } from "../../protocol/frames/bye.ts";
import type { HelloFrame } from "../../protocol/frames/hello.ts";
import { PROTOCOL_VERSION } from "../../protocol/limits.ts";
import { Peer } from "../peers/peer.ts";
import { cancelRequests, type EngineState, newId, report, send } from "../state.ts";
import { openContent } from "./contents.ts";

/*
 * The life of a connection: hello, pings while it is silent, and its end, whoever wants it.
 */

export function onConnected(state: EngineState, id: PeerId): void {
  state.replan = true;
  if (state.peers.has(id)) return;
  state.membership.connected(id);
  state.trial.reset();
  for (const { widening } of state.contents.values()) widening?.connected(state.now);
  const peer = new Peer(id, state.options, state.now);
  state.peers.set(id, peer);
  checkConnectionsSoon(state);
  send(state, id, {
    type: "hello",
    handle: 0,
    request: CAN_CHAIN,
    version: PROTOCOL_VERSION,
    peer: state.self,
  });
  if (state.peers.size > state.options.maxConnections) {
    disconnect(state, peer, "full", "over the connection cap");
    return;
  }
  report(state, { type: "peer-connected", peer: id });
  for (const content of state.contents.keys()) openContent(state, peer, content);
}

export function onHello(state: EngineState, peer: Peer, frame: HelloFrame): void {
  if (peer.greeted) throw violation("two hellos");
  if (frame.version !== PROTOCOL_VERSION) {
    throw new RivuletError(
      "protocol-version",
      `The peer speaks version ${frame.version}, we speak ${PROTOCOL_VERSION}.`,
    );
  }
  if (frame.peer !== peer.id) throw violation("another peer id");
  peer.greeted = true;
  peer.capabilities = frame.request;
  if (frame.request & CAN_CHAIN) report(state, { type: "chain", peer: peer.id });
}

export function onBye(state: EngineState, peer: Peer, { reason }: ByeFrame): void {
  state.effects.push({ type: "disconnect", peer: peer.id, reason: "leaving" });
  onDisconnected(state, peer.id, `the peer said ${reason}`);
}

const SILENT = "silent";
/** The peer closed its page. */
const LEFT = "the peer said leaving";
/** Ends that neither side wanted: such a connection is worth making again. */
const LOST: ReadonlySet<string> = new Set([SILENT, "the peer said silent", "the connection ended"]);

/** A connection is over, whoever ended it: others are asked for what the peer still owed. */
export function onDisconnected(state: EngineState, id: PeerId, why: string): void {
  const peer = state.peers.get(id);
  const left = why === LEFT;
  const lost = peer !== undefined && LOST.has(why);
  // After a connection that had worked for long, the peer may be dialled again at once, unless it has left.
  state.membership.disconnected(id, { since: (!left && peer?.connectedAt) || state.now, lost });
  state.gossip.ended(id);
  state.replan = true;
  state.rechoke = true;
  state.suggestSoon = true;
  if (!peer) return;
  state.roster.lost(id, left, state.now);
  state.peers.delete(id);
  state.waiting.delete(peer);
  for (const { content, have } of peer.remotes)
    state.contents.get(content)?.transfer.availability.changeAll(have, -1);
  for (const { transfer } of state.contents.values()) transfer.cancelRequests(id);
  report(state, { type: "peer-disconnected", peer: id, reason: why });
  if (lost && state.now < state.awakeUntil)
    for (const { content, have } of peer.remotes)
      state.membership.learn(content, [{ peer: id, complete: have.complete }]);
  if (state.membership.engaged < state.options.targetConnections / 2) {
    for (const content of state.contents.keys()) state.announcer.hurry(content, state.now + second);
  }
}

/** Ends a connection from our side. */
export function disconnect(state: EngineState, peer: Peer, reason: ByeReason, why: string): void {
  send(state, peer.id, { type: "bye", handle: 0, request: 0, reason });
  state.effects.push({ type: "disconnect", peer: peer.id, reason });
  onDisconnected(state, peer.id, why);
}

/** The peer broke the protocol, or speaks another version of it. */
export function onViolation(state: EngineState, id: PeerId, error: unknown): void {
  const peer = state.peers.get(id);
  const { code, message } = error as Partial<RivuletError>;
  if (peer) disconnect(state, peer, code === "protocol-version" ? "version" : "violation", `${message}`);
}

/** Counts an offence that could be a mistake; a peer with too many of them is banned. */
export function strike(state: EngineState, peer: Peer, reason: string): void {
  peer.strikes++;
  if (peer.strikes >= state.options.maxStrikes) ban(state, peer.id, reason);
}

/** The peer is proved to lie: its connection ends, and it may not come back for `banMs`. */
export function ban(state: EngineState, id: PeerId, reason: string): void {
  state.membership.ban(id, state.now + state.options.banMs);
  report(state, { type: "peer-banned", peer: id, reason });
  const peer = state.peers.get(id);
  if (peer) disconnect(state, peer, "banned", reason);
}

/** Pings silent peers, hangs up on those that stay silent, and snubs those that owe us chunks and send none. */
export function checkConnections(state: EngineState): void {
  if (state.now < state.checkConnectionsAt) return;
  const { pingAfterMs } = state.options;
  for (const peer of state.peers.values()) {
    const { lastFrameAt, pipeline } = peer;
    if (state.now >= lastFrameAt + 2 * pingAfterMs) {
      disconnect(state, peer, "silent", SILENT);
      continue;
    }
    if (state.now >= lastFrameAt + pingAfterMs && !peer.pinged) ping(state, peer);
    if (pipeline.revive(state.now)) state.replan = true;
    else if (state.now >= pipeline.wakeAt) {
      cancelRequests(state, peer);
      pipeline.snub(state.now);
      for (const { transfer } of state.contents.values()) transfer.cancelRequests(peer.id);
      state.replan = true;
    }
  }
  state.checkConnectionsAt = Number.POSITIVE_INFINITY;
  for (const { lastFrameAt, pinged, pipeline } of state.peers.values())
    state.checkConnectionsAt = Math.min(
      state.checkConnectionsAt,
      lastFrameAt + (pinged ? 2 : 1) * pingAfterMs,
      pipeline.wakeAt,
    );
}

/** To be called when a connection is new or a peer was sent a request: either may go unanswered. */
export function checkConnectionsSoon(state: EngineState): void {
  const { snubAfterMs, pingAfterMs } = state.options;
  state.checkConnectionsAt = Math.min(
    state.checkConnectionsAt,
    state.now + Math.min(snubAfterMs, pingAfterMs),
  );
}

function ping(state: EngineState, peer: Peer): void {
  peer.pinged = true;
  send(state, peer.id, { type: "ping", handle: 0, request: newId(state) });
}

/** After a sleep, peers that are still there answer within this time; people hardly notice it. */
const ANSWER_MS = 1 * second;
/** A network may take a moment to come back. */
const AWAKE_MS = 20 * second;

/** This machine has slept: peers that do not answer at once are gone, and the tracker may be gone too. */
export function onWoke(state: EngineState): void {
  const { now, options } = state;
  state.effects.push({ type: "check-tracker" });
  // Browsers delay the timers of idle hidden pages by up to a minute. That must not cause an announce each time.
  if (state.peers.size === 0) return;
  state.awakeUntil = now + AWAKE_MS;
  // Until the tracker has answered nobody is dialled by way of it: the offer would be lost, and waited for.
  state.membership.tracker(false);
  for (const content of state.contents.keys()) state.announcer.hurry(content, now);
  for (const peer of state.peers.values()) {
    peer.lastFrameAt = now + ANSWER_MS - 2 * options.pingAfterMs;
    peer.pipeline.woke(now);
    ping(state, peer);
  }
  state.checkConnectionsAt = now;
}
