import SimplePeer from "simple-peer";
import { RivuletError } from "../../base/errors.ts";
import { channelOf, connectionOf, type PeerLink } from "./peer-connection.ts";

/*
 * Creates simple-peer instances. In browsers stand-ins/ replaces its dependencies.
 * Where its defaults cost time or print warnings, this file adjusts its options, its RTCPeerConnection or its channel.
 */

/** A WebRTC implementation that replaces the browser's own: Node has none. */
export interface Wrtc {
  readonly RTCPeerConnection: typeof RTCPeerConnection;
  readonly RTCSessionDescription: typeof RTCSessionDescription;
  readonly RTCIceCandidate: typeof RTCIceCandidate;
}

export interface PeerOptions {
  readonly initiator: boolean;
  /** `iceServers` is required even when empty, because simple-peer's default is two public STUN servers. */
  readonly config: RTCConfiguration & { readonly iceServers: RTCIceServer[] };
  readonly wrtc?: Wrtc | undefined;
}

/** A peer with one reliable, ordered data channel and trickle ICE. Never throws: a failure is an `error` event. */
export function createSimplePeer({ initiator, config, wrtc }: PeerOptions): SimplePeer.Instance {
  const peer = new SimplePeer({
    initiator,
    config,
    channelName: "rivulet",
    objectMode: true,
    // Trickle ICE does not need this timer, and `destroy` does not clear it: its default of 5 s would delay Node's exit.
    iceCompleteTimeout: 1,
    ...(wrtc && { wrtc }),
  });
  const connection = connectionOf(peer);
  if (!connection) return peer;
  if (initiator) watchChannel(peer);
  else connection.addEventListener("datachannel", () => watchChannel(peer), { once: true });
  ignoreUnusableCandidates(connection);
  if (!wrtc) {
    describeInOneStep(connection);
    failWithoutCandidates(peer, connection);
  }
  return peer;
}

function watchChannel(peer: SimplePeer.Instance & PeerLink): void {
  const channel = channelOf(peer);
  if (!channel) return;
  // simple-peer's own handler delays `connect` until `getStats` names a candidate pair, which it polls every 100 ms.
  channel.onopen = () => peer.emit("connect");
  // It also polls for a channel that is stuck in "closing". `SimplePeerConnection` listens for that event instead.
  clearInterval(peer._closingInterval ?? undefined);
}

/** simple-peer ignores a rejected candidate that has no IP address too, but with a warning in the page's console. */
function ignoreUnusableCandidates(connection: RTCPeerConnection): void {
  const add = connection.addIceCandidate.bind(connection);
  connection.addIceCandidate = (candidate: RTCIceCandidate) =>
    add(candidate).catch((error: unknown) => {
      if (candidate.address?.endsWith(".local") === false) throw error;
    });
}

/**
 * simple-peer awaits `createOffer` or `createAnswer`, then `setLocalDescription`, and sends `localDescription`. Without
 * an argument `setLocalDescription` does both steps, which saves one wait for the main thread of a page that is loading.
 */
function describeInOneStep(connection: RTCPeerConnection): void {
  const describe = connection.setLocalDescription.bind(connection);
  const skip = async () => ({});
  Object.assign(connection, { createOffer: skip, createAnswer: skip, setLocalDescription: () => describe() });
}

/** A setting or an extension may keep the browser from gathering any ICE candidate. No peer can be reached then. */
function failWithoutCandidates(peer: SimplePeer.Instance, connection: RTCPeerConnection): void {
  let hasCandidate = false;
  connection.addEventListener("icecandidate", ({ candidate }) => {
    hasCandidate ||= Boolean(candidate?.candidate);
    // An event without a candidate follows the last one.
    if (candidate || hasCandidate) return;
    peer.destroy(new RivuletError("connection-failed", "The browser gathered no ICE candidates."));
  });
}
