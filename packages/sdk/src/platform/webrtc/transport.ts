import type SimplePeer from "simple-peer";
import { KIB } from "../../base/bytes.ts";
import { RivuletError } from "../../base/errors.ts";
import { second } from "../../base/time.ts";
import type { Transport } from "../../engine/ports.ts";
import { MAX_FRAME_BYTES } from "../../protocol/limits.ts";
import { countConnection } from "./connection-limit.ts";
import { type ConnectionLimits, SimplePeerConnection } from "./peer-connection.ts";
import { createSimplePeer, type Wrtc } from "./simple-peer.ts";

export interface SimplePeerOptions extends Partial<ConnectionLimits> {
  /**
   * STUN and TURN servers. Called for each connection, because credentials expire. There are no defaults: the site
   * decides whose servers learn a visitor's address.
   */
  readonly iceServers: () => RTCIceServer[];
  readonly iceTransportPolicy: RTCIceTransportPolicy;
  readonly wrtc?: Wrtc;
}

export const DEFAULT_LIMITS: ConnectionLimits = {
  connectTimeoutMs: 15 * second,
  lingerMs: 1 * second,
  highWaterBytes: 64 * KIB,
  lowWaterBytes: 32 * KIB,
  maxFrameBytes: MAX_FRAME_BYTES,
};

export type ConnectOptions = Parameters<Transport["connect"]>[0];

/** Connects peers by WebRTC, with one reliable, ordered data channel each. */
export class SimplePeerTransport implements Transport {
  readonly #options: SimplePeerOptions & ConnectionLimits;

  /** @throws RivuletError `unsupported-browser` where `webRtcSupported()` is false and no `wrtc` was given. */
  constructor(options: SimplePeerOptions) {
    if (!options.wrtc && !webRtcSupported()) {
      throw new RivuletError("unsupported-browser", "This browser has no WebRTC, or it is turned off.");
    }
    this.#options = { ...DEFAULT_LIMITS, ...options };
  }

  /** Never throws, and no event comes before it has returned. */
  connect({ peer, initiator, events }: ConnectOptions): SimplePeerConnection {
    const simplePeer = this.createPeer(initiator);
    return new SimplePeerConnection({ peer, initiator, events, simplePeer, limits: this.#options });
  }

  /** The WebRTC side of a connection alone, for one whose channel goes to a worker. */
  createPeer(initiator: boolean): SimplePeer.Instance {
    const { iceServers, iceTransportPolicy, wrtc } = this.#options;
    countConnection();
    return createSimplePeer({ initiator, config: { iceServers: iceServers(), iceTransportPolicy }, wrtc });
  }
}

/** False in workers, and in browsers in which WebRTC is turned off. */
export function webRtcSupported(): boolean {
  return typeof RTCPeerConnection === "function" && typeof RTCDataChannel === "function";
}
