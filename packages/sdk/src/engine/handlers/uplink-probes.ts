import { second } from "../../base/time.ts";
import type { Peer } from "../peers/peer.ts";
import { type EngineState, newId, paceUploads, send } from "../state.ts";

/* The pings that measure the uplink's queue for `UplinkEstimate`. */

/** Each costs both sides CPU time. Several receivers overflow a queue faster than one, so they are probed more often in all. */
const PROBE_EVERY_MS = 50;
const PROBE_PEER_EVERY_MS = second / 4;

/** On a longer path, loss keeps the congestion window small, and a ping waits round trips behind the connection's own chunks. */
const NEAR_MS = 40;
const FAR_ROUND_TRIPS = 2;
/** The base round trip may have been measured behind a queue. */
const MAX_TOLERATED_MS = 200;

/**
 * A receiver that loads a file from the origin too has a queue on its own downlink, which delays pings as ours would. If it is the
 * only receiver, its request window keeps our queue short anyway.
 */
const RECEIVER_QUEUE_MS = 50;

/** Call before a chunk is sent, so that the ping does not wait behind it. */
export function probeIfDue(state: EngineState, peer: Peer): void {
  const { now, probedAt } = state;
  const { request, at = Number.NEGATIVE_INFINITY } = peer.probe ?? {};
  if (!request && now >= probedAt + PROBE_EVERY_MS && now >= at + PROBE_PEER_EVERY_MS) probe(state, peer);
}

export function probe(state: EngineState, peer: Peer): void {
  if (!state.options.uplinkFreeBytesPerSecond) return;
  const request = newId(state);
  peer.probe = { request, at: state.now, bytes: state.uplink.sentBytes };
  state.probedAt = state.now;
  send(state, peer.id, { type: "ping", handle: 0, request });
}

/** Never on a viewer's page, whose own requests must not wait behind its uploads. */
function isOnlyReceiver({ peers, contents, now }: EngineState, peer: Peer): boolean {
  return (
    [...contents.values()].every(({ playing }) => !playing) &&
    [...peers.values()].every((other) => other === peer || other.sent.rate(now) === 0)
  );
}

export function onPong(state: EngineState, peer: Peer, request: number): void {
  const { now, uplink } = state;
  const { probe } = peer;
  if (request !== probe?.request) return;
  const roundTripMs = now - probe.at;
  probe.request = undefined;
  peer.baseRoundTripMs = uplink.isDelayForeign ? roundTripMs : Math.min(peer.baseRoundTripMs, roundTripMs);
  const toleratedMs = Math.min(
    MAX_TOLERATED_MS,
    FAR_ROUND_TRIPS * Math.max(0, peer.baseRoundTripMs - NEAR_MS),
  );
  const queueMs = roundTripMs - peer.baseRoundTripMs - toleratedMs;
  uplink.delayed(probe, Math.max(0, queueMs - (isOnlyReceiver(state, peer) ? RECEIVER_QUEUE_MS : 0)), now);
  paceUploads(state);
}
