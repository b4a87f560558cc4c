import type SimplePeer from "simple-peer";
import { RivuletError } from "../../base/errors.ts";
import type { Transport } from "../../engine/ports.ts";
import { countConnection } from "./connection-limit.ts";
import { type ConnectionLimits, DEFAULT_LIMITS, SimplePeerConnection } from "./peer-connection.ts";
import { RelaySaver } from "./relay-saver.ts";
import { createSimplePeer, type Wrtc } from "./simple-peer.ts";

export interface SimplePeerOptions extends Partial<ConnectionLimits> {
  /**
   * STUN and TURN servers. Called for each connection, because credentials expire. There are no defaults: the site
   * decides whose servers learn a visitor's address.
   */
  readonly iceServers: () => RTCIceServer[];
  readonly iceTransportPolicy: RTCIceTransportPolicy;
  /** Without it, every connection uses the TURN servers. */
  readonly isBehindCone?: (() => boolean) | undefined;
  readonly wrtc?: Wrtc;
}

export type ConnectOptions = Parameters<Transport["connect"]>[0];

/** Connects peers by WebRTC, with one reliable, ordered data channel each. */
export class SimplePeerTransport implements Transport {
  readonly #options: SimplePeerOptions & ConnectionLimits;
  readonly #relays: RelaySaver | undefined;

  /** @throws RivuletError `unsupported-browser` where `webRtcSupported()` is false and no `wrtc` was given. */
  constructor(options: SimplePeerOptions) {
    if (!options.wrtc && !webRtcSupported()) {
      throw new RivuletError("unsupported-browser", "This browser has no WebRTC, or it is turned off.");
    }
    this.#options = { ...DEFAULT_LIMITS, ...options };
    this.#relays = options.isBehindCone && new RelaySaver(options.isBehindCone);
  }

  /** Never throws, and no event comes before it has returned. */
  connect({ peer, initiator, isFirstTry, events }: ConnectOptions): SimplePeerConnection {
    const simplePeer = this.createPeer(initiator, isFirstTry);
    return new SimplePeerConnection({ peer, initiator, events, simplePeer, limits: this.#options });
  }

  /** The WebRTC side of a connection alone, for one whose channel goes to a worker. */
  createPeer(initiator: boolean, isFirstTry = false): SimplePeer.Instance {
    const { iceServers, iceTransportPolicy, wrtc } = this.#options;
    countConnection();
    const create = (servers: RTCIceServer[]) =>
      createSimplePeer({ initiator, config: { iceServers: servers, iceTransportPolicy }, wrtc });
    return isFirstTry && this.#relays
      ? this.#relays.createPeer(initiator, iceServers(), create)
      : create(iceServers());
  }
}

/** False in workers, and in browsers in which WebRTC is turned off. */
export function webRtcSupported(): boolean {
  return typeof RTCPeerConnection === "function" && typeof RTCDataChannel === "function";
}
