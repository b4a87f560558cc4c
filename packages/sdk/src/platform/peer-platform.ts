import type { Random } from "../base/random.ts";
import type { Hasher, Tracker, Transport } from "../engine/ports.ts";
import { mathRandom, randomBytes, webCryptoSha256 } from "./crypto.ts";
import { TrackerClient, type TrackerClientOptions } from "./tracker/client.ts";
import { assignedIceServers } from "./tracker/ice-servers.ts";
import { SimplePeerTransport } from "./webrtc/transport.ts";

/** What a share or a room needs from its platform to connect to peers. */
export interface PeerPlatform {
  /** A monotonic clock, ms. */
  readonly now: () => number;
  readonly random: Random;
  readonly randomBytes: (length: number) => Uint8Array;
  readonly hasher: Hasher;
  /** Its connections also use the ICE servers that the signaling server sends. */
  transport(options: {
    readonly iceServers: readonly RTCIceServer[];
    readonly iceTransportPolicy: "all" | "relay";
    /** Lets connections that need no relay leave TURN out. */
    readonly isBehindCone?: () => boolean;
  }): Transport;
  tracker(options: Omit<TrackerClientOptions, "random" | "onIceServers">): Tracker;
  /** The ICE servers that the signaling server sent last. */
  assignedIceServers?(): RTCIceServer[];
}

/** @throws RivuletError `insecure-context` where there is no Web Crypto. */
export function browserPlatform(): PeerPlatform {
  return { ...browserPlatformWithoutHasher(), hasher: webCryptoSha256() };
}

/**
 * Never throws, so it also serves an insecure page and server-side rendering.
 * @param sockets replaces the global `WebSocket` for signaling
 */
export function browserPlatformWithoutHasher(
  sockets?: Pick<TrackerClientOptions, "WebSocket">,
): Required<Omit<PeerPlatform, "hasher">> {
  const random = mathRandom;
  const ice = assignedIceServers();
  return {
    now: () => performance.now(),
    random,
    randomBytes,
    transport: ({ iceServers, iceTransportPolicy, isBehindCone }) =>
      new SimplePeerTransport({ iceServers: ice.after(iceServers), iceTransportPolicy, isBehindCone }),
    tracker: (options) =>
      new TrackerClient({ ...options, ...sockets, random, onIceServers: ice.onIceServers }),
    assignedIceServers: ice.after([]),
  };
}
