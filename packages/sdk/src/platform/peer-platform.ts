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
  }): Transport;
  tracker(options: Omit<TrackerClientOptions, "random" | "onIceServers">): Tracker;
  /** The ICE servers that the signaling server sent last. */
  assignedIceServers?(): RTCIceServer[];
}

/** @throws RivuletError `insecure-context` where there is no Web Crypto. */
export function browserPlatform(): PeerPlatform {
  const random = mathRandom;
  const ice = assignedIceServers();
  return {
    now: () => performance.now(),
    random,
    randomBytes,
    hasher: webCryptoSha256(),
    transport: ({ iceServers, iceTransportPolicy }) =>
      new SimplePeerTransport({ iceServers: ice.after(iceServers), iceTransportPolicy }),
    tracker: (options) => new TrackerClient({ ...options, random, onIceServers: ice.onIceServers }),
    assignedIceServers: ice.after([]),
  };
}
