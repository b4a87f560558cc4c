import { setTimeout as sleep } from "node:timers/promises";
import type { RtcConfig } from "node-datachannel";
import type { RTCPeerConnection as PolyfillConnection } from "node-datachannel/polyfill";
import { KIB } from "../../base/bytes.ts";
import { RivuletError } from "../../base/errors.ts";
import { second } from "../../base/time.ts";
import type { Wrtc } from "../webrtc/simple-peer.ts";
import { type IsGone, localAddressFor } from "./networks.ts";
import { type NativeConnection, withOrderedMessages } from "./ordered-messages.ts";
import { LOOPBACK, RelayedPath } from "./relayed-path.ts";
import { type TurnServer, turnServersOf } from "./turn.ts";

type MakeNative = (config: RtcConfig) => NativeConnection;

/** WebRTC for Node. */
export interface NodeWebRtc {
  readonly wrtc: Wrtc;
  /** The same on top of connections of the binding that the caller makes. */
  wrtcWith(makeNative: MakeNative): Wrtc;
  /** Why no TURN server relays for a connection that may use relays only; undefined while there was no such failure. */
  readonly relayFailure: string | undefined;
  /** Fails the connections of a network that is gone, which would notice much later. */
  drop(isGone: IsGone): void;
  /**
   * Closes all connections; those that are still sending their `bye` get a little time. Then the program can end. By
   * itself it would end only ten seconds later, when the binding's threads notice. The binding's `cleanup` crashes one
   * program in fifty.
   */
  close(): Promise<void>;
}

/**
 * How many bytes of a channel the binding takes without counting them as buffered, until the other side has confirmed
 * them. Rivulet does not see this queue, and one round trip carries no more: at 100 ms that is 2.5 MB/s.
 */
const SEND_BUFFER_BYTES = 256 * KIB;

/** A connection has one second to send its `bye`. */
const CLOSE_TIMEOUT_MS = 1.2 * second;
const POLL_EVERY_MS = 20;

/**
 * Loads libdatachannel's binding.
 * @throws RivuletError `unsupported-browser` where it is not installed, or has no build for this machine.
 */
export async function loadWebRtc(load = importBinding): Promise<NodeWebRtc> {
  try {
    const [polyfill, { setSctpSettings, PeerConnection }] = await load();
    const { RTCSessionDescription, RTCIceCandidate } = polyfill;
    setSctpSettings({ sendBufferSize: SEND_BUFFER_BYTES });
    const shared: Shared = { open: new Set(), relayFailure: undefined };
    const wrtcWith = (makeNative: MakeNative): Wrtc => {
      const RTCPeerConnection = standardConnection(polyfill.RTCPeerConnection, makeNative, shared);
      return { RTCPeerConnection, RTCSessionDescription, RTCIceCandidate } as unknown as Wrtc;
    };
    return {
      get relayFailure() {
        return shared.relayFailure;
      },
      wrtc: wrtcWith((config) => new PeerConnection("rivulet", config)),
      wrtcWith,
      drop: (isGone) => {
        for (const connection of shared.open)
          void connection.localAddress?.then((address) => address && isGone(address) && connection.fail());
      },
      async close() {
        const until = performance.now() + CLOSE_TIMEOUT_MS;
        while (shared.open.size > 0 && performance.now() < until) await sleep(POLL_EVERY_MS);
        for (const connection of shared.open) connection.close();
      },
    };
  } catch (cause) {
    throw new RivuletError(
      "unsupported-browser",
      `WebRTC is not installed. Add it to the project that has Rivulet: npm install node-datachannel (${firstLine(cause)})`,
      { cause },
    );
  }
}

function importBinding() {
  return Promise.all([import("node-datachannel/polyfill"), import("node-datachannel")]);
}

function firstLine(cause: unknown): string {
  return cause instanceof Error ? (cause.message.split("\n", 1)[0] as string) : String(cause);
}

/** What all connections of a program have in common. */
interface Shared {
  /** Every connection until it is closed. */
  readonly open: Set<{
    /** The address from which it sends; undefined until it is connected. */
    readonly localAddress: Promise<string | undefined> | undefined;
    close(): void;
    /** Reports that the connection has failed. */
    fail(): void;
  }>;
  relayFailure: string | undefined;
}

type Description = RTCSessionDescriptionInit;

/** The part of an RTCPeerConnection that is used, without its older forms. */
interface StandardConnection extends EventTarget {
  readonly localDescription: RTCSessionDescription | null;
  readonly connectionState: RTCPeerConnectionState;
  createDataChannel(label: string, options?: RTCDataChannelInit): RTCDataChannel;
  createOffer(): Promise<Description>;
  createAnswer(): Promise<Description>;
  setRemoteDescription(description: Description): Promise<void>;
  addIceCandidate(candidate: RTCIceCandidateInit): Promise<void>;
  close(): void;
}

/** A direct connection rarely takes longer. */
const DIRECT_MS = 1 * second;
const CANDIDATES = /a=(candidate:|end-of-candidates).*\r\n/g;

/**
 * Corrects where libdatachannel's binding differs from what simple-peer and Rivulet expect of a connection:
 *
 * - It copies a TURN server's name and password into a URL without encoding them. A colon, which every name that
 *   expires has, would end the name.
 * - Its descriptions cannot be changed.
 * - Its channels report that they are closed while they still hold messages, and `bufferedamountlow` when it is no
 *   longer true.
 * - A dialler learns the fingerprint of the other side's certificate a moment after it can be reached, and a handshake
 *   that begins before that fails permanently. So the dialler's candidates are held back until it has the answer.
 * - With `relay` it still sends to the other peer directly, and it cannot use TURN servers over TCP. See `RelayedPath`.
 */
function standardConnection(
  polyfill: typeof PolyfillConnection,
  makeNative: MakeNative,
  shared: Shared,
): new (
  config?: RTCConfiguration,
) => StandardConnection {
  // The class below gives it the standard's shape where it differs.
  const Polyfill = polyfill as unknown as new (config: object) => StandardConnection;
  return class extends Polyfill {
    localAddress: Promise<string | undefined> | undefined;
    readonly #isRelayOnly: boolean;
    readonly #turnServers: readonly TurnServer[];
    #path: RelayedPath | undefined;
    /** The other peer's candidates, kept for a relayed path that may be opened later. */
    readonly #remoteCandidates: string[] = [];
    #hasRemoteDescription = false;
    readonly #heldBackCandidates: Event[] = [];
    #hasFailed = false;

    constructor({ iceServers = [], iceTransportPolicy = "all" }: RTCConfiguration = {}) {
      const isRelayOnly = iceTransportPolicy === "relay";
      const native = makeNative(
        isRelayOnly
          ? { iceServers: [], bindAddress: LOOPBACK }
          : { iceServers: iceServers.flatMap(encodedUrls) },
      );
      super({ iceTransportPolicy, peerConnection: withOrderedMessages(native) } as RTCConfiguration);
      this.#isRelayOnly = isRelayOnly;
      this.#turnServers = turnServersOf(iceServers).filter(
        ({ transport }) => isRelayOnly || transport !== "udp",
      );
      shared.open.add(this);
      this.addEventListener("connectionstatechange", () => {
        if (this.connectionState !== "connected" || !shared.open.has(this)) return;
        // The pair's local candidate may be a NAT's address, and a relayed path's remote one is a forwarder here.
        const remote = native.getSelectedCandidatePair()?.remote.address;
        if (this.#path && remote === LOOPBACK) this.localAddress = this.#path.localAddress();
        else if (remote) this.localAddress = localAddressFor(remote);
      });
      if (isRelayOnly) this.#openPath();
    }

    override get connectionState(): RTCPeerConnectionState {
      return this.#hasFailed ? "failed" : super.connectionState;
    }

    fail(): void {
      if (!shared.open.has(this)) return;
      this.#hasFailed = true;
      super.dispatchEvent(new Event("connectionstatechange"));
    }

    override close(): void {
      shared.open.delete(this);
      this.#path?.close();
      super.close();
    }

    override createDataChannel(label: string, options?: RTCDataChannelInit): RTCDataChannel {
      return standardChannel(super.createDataChannel(label, options));
    }

    override async createOffer(): Promise<Description> {
      return writable(await super.createOffer());
    }

    override async createAnswer(): Promise<Description> {
      return writable(await super.createAnswer());
    }

    /** simple-peer sends this to the other side. */
    override get localDescription(): RTCSessionDescription {
      const { type, sdp } = super.localDescription ?? {};
      const isUnanswered = type === "offer" && !this.#hasRemoteDescription;
      return {
        type,
        sdp: isUnanswered || this.#isRelayOnly ? sdp?.replace(CANDIDATES, "") : sdp,
      } as RTCSessionDescription;
    }

    override async setRemoteDescription(description: Description): Promise<void> {
      const { type, sdp = "" } = description;
      const candidates = Array.from(sdp.matchAll(CANDIDATES), ([line]) => line.trim());
      await super.setRemoteDescription(
        this.#isRelayOnly ? { type, sdp: sdp.replace(CANDIDATES, "") } : description,
      );
      for (const candidate of candidates) this.#addRelayed(candidate);
      this.#hasRemoteDescription = true;
      for (const event of this.#heldBackCandidates.splice(0)) super.dispatchEvent(event);
      if (!this.#path && this.#turnServers.length > 0) setTimeout(() => this.#tryPath(), DIRECT_MS).unref();
    }

    override async addIceCandidate(candidate: RTCIceCandidateInit): Promise<void> {
      if (candidate.candidate) this.#addRelayed(candidate.candidate);
      if (!this.#isRelayOnly) await super.addIceCandidate(candidate);
    }

    /** A firewall may allow TCP only. */
    #tryPath(): void {
      if (shared.open.has(this) && this.connectionState !== "connected") this.#openPath();
    }

    #openPath(): void {
      this.#path = new RelayedPath(this.#turnServers, {
        onCandidate: (candidate) => this.dispatchEvent(new RelayedCandidateEvent(candidate)),
        onFailure: (error) => {
          if (this.#isRelayOnly) shared.relayFailure = error?.message;
        },
        // There is no other path, and a timeout would notice later.
        onLost: () => this.#isRelayOnly && this.fail(),
      });
      for (const candidate of this.#remoteCandidates.splice(0)) this.#addRelayed(candidate);
    }

    /** Lets the connection reach a candidate of the other peer through the relay. */
    #addRelayed(remote: string): void {
      if (!this.#path) return void this.#remoteCandidates.push(remote);
      const add = async (path: RelayedPath) => {
        const candidate = await path.localCandidate(remote);
        if (candidate && shared.open.has(this)) await super.addIceCandidate({ candidate, sdpMid: "0" });
      };
      // Other candidates may work.
      add(this.#path).catch(() => undefined);
    }

    override dispatchEvent(event: Event): boolean {
      if (event.type === "icecandidate") {
        if (this.#isRelayOnly && !(event instanceof RelayedCandidateEvent)) return true;
        if (!this.#hasRemoteDescription) return this.#heldBackCandidates.push(event) > 0;
      }
      if ("channel" in event) standardChannel(event.channel as RTCDataChannel);
      return super.dispatchEvent(event);
    }
  };
}

/** The relay's address. A connection that may use relays only reports no other candidate. */
class RelayedCandidateEvent extends Event {
  readonly candidate: RTCIceCandidateInit;

  constructor(candidate: string) {
    super("icecandidate");
    this.candidate = { candidate, sdpMid: "0", sdpMLineIndex: 0 };
  }
}

/** As libdatachannel takes them: `turn:name:password@host`. */
function encodedUrls({ urls, username, credential }: RTCIceServer): string[] {
  const [name, password] = [username, credential].map((part) => encodeURIComponent(part ?? ""));
  return [urls]
    .flat()
    .map((url) => (username && credential ? url.replace(":", `:${name}:${password}@`) : url));
}

function writable({ type, sdp }: Description): Description {
  return { type, ...(sdp !== undefined && { sdp }) };
}

const CHECK_AGAIN_MS = 5;

/** Corrects when a channel reports `bufferedamountlow` and `close`. */
function standardChannel(channel: RTCDataChannel): RTCDataChannel {
  let isClosing = false;
  const close = channel.close.bind(channel);
  const dispatch = channel.dispatchEvent.bind(channel);
  const dispatchWhenLow = (event: Event): void => {
    if (channel.bufferedAmount <= channel.bufferedAmountLowThreshold) dispatch(event);
    else if (channel.readyState === "open") setTimeout(() => dispatchWhenLow(event), CHECK_AGAIN_MS);
  };
  channel.close = () => {
    isClosing = true;
    close();
  };
  channel.dispatchEvent = (event) => {
    if (event.type === "bufferedamountlow") dispatchWhenLow(event);
    // After `close()` the event is dropped: the other side ends the connection when it has received everything.
    else if (event.type !== "close" || !isClosing) return dispatch(event);
    return true;
  };
  return channel;
}
