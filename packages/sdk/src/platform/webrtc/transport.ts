import SimplePeer from "simple-peer";
import { KIB } from "../../base/bytes.ts";
import { RivuletError } from "../../base/errors.ts";
import { second } from "../../base/time.ts";
import type { Transport } from "../../engine/ports.ts";
import { MAX_FRAME_BYTES } from "../../protocol/limits.ts";
import { countConnection } from "./connection-limit.ts";
import { type ConnectionLimits, connectionOf, SimplePeerConnection } from "./peer-connection.ts";

export interface SimplePeerOptions extends Partial<ConnectionLimits> {
  /**
   * STUN and TURN servers. Called for each connection, because credentials expire. There are no defaults: the site
   * decides whose servers learn a visitor's address.
   */
  readonly iceServers: () => RTCIceServer[];
  readonly iceTransportPolicy: RTCIceTransportPolicy;
  readonly wrtc?: Wrtc;
}

/** A WebRTC implementation that replaces the browser's own: Node has none. */
export interface Wrtc {
  readonly RTCPeerConnection: typeof RTCPeerConnection;
  readonly RTCSessionDescription: typeof RTCSessionDescription;
  readonly RTCIceCandidate: typeof RTCIceCandidate;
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
    const simplePeer = new SimplePeer({
      initiator,
      trickle: true,
      objectMode: true,
      channelConfig: { ordered: true },
      // Given even when empty, because simple-peer's default is two public STUN servers.
      config: { iceServers: iceServers(), iceTransportPolicy },
      ...(wrtc && { wrtc }),
    });
    if (!wrtc) endWithoutAddress(simplePeer);
    return simplePeer;
  }
}

/** False in workers, and in browsers in which WebRTC is turned off. */
export function webRtcSupported(): boolean {
  return typeof RTCPeerConnection === "function" && typeof RTCDataChannel === "function";
}

/** A setting or an extension may keep the browser from using any address of its own. No peer can be reached then. */
export function endWithoutAddress(simplePeer: SimplePeer.Instance): void {
  let hasAddress = false;
  connectionOf(simplePeer)?.addEventListener("icecandidate", ({ candidate }) => {
    hasAddress ||= Boolean(candidate?.candidate);
    // An event without a candidate follows the last one.
    if (candidate || hasAddress) return;
    simplePeer.destroy(new RivuletError("connection-failed", "The browser names no address for WebRTC."));
  });
}
