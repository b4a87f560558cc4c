import type { Connection, ConnectionEvents } from "../../engine/ports.ts";
import { isHost, MAX_PORT } from "../../overlay/address.ts";
import type { NodeId, SuperPeerAddress } from "../../overlay/ports.ts";
import type { ConnectOptions } from "../webrtc/peer-connection.ts";
import type { PeerSignal } from "../webrtc/signal.ts";
import type { Wrtc } from "../webrtc/simple-peer.ts";
import { ScreenedConnection } from "./connection.ts";
import { candidateAt, readDescription, writeDescription } from "./description.ts";
import { isPrivate } from "./private-hosts.ts";

interface SignaledOptions extends ConnectOptions {
  /** Whose certificate the other end must have; any when undefined. */
  readonly nodeId: NodeId | undefined;
  readonly address: SuperPeerAddress;
  readonly onListeningPort: Wrtc;
  readonly onOwnPort: Wrtc;
}

/**
 * Marks the offer of a super peer. A listening port tells its connections apart by the other end's address, so two such
 * ports could have only one between them. The super peer that answers takes another port, as a page does.
 */
const LISTENS = "a=rivulet-listens\r\n";
const MAX_CANDIDATES = 8;

/**
 * A super peer's connection that is set up by a signaling exchange. On the listening port it sends to no address that a signal names:
 * it names its own, and waits for the other end's packets.
 */
export class SignaledConnection implements Connection {
  readonly peer: NodeId;
  readonly #options: SignaledOptions;
  #inner: ScreenedConnection;
  #hasDescription = false;
  #waits = true;
  #isOver = false;
  #candidates = 0;

  constructor(options: SignaledOptions) {
    this.peer = options.peer;
    this.#options = options;
    this.#inner = this.#open(options.onListeningPort);
  }

  get bufferedBytes(): number {
    return this.#inner.bufferedBytes;
  }

  signal(signal: object): void {
    this.#inner.signal(signal);
  }

  send(frame: Uint8Array): boolean {
    return this.#inner.send(frame);
  }

  close(): void {
    this.#isOver = true;
    this.#inner.close();
  }

  #open(wrtc: Wrtc): ScreenedConnection {
    const { peer, initiator, events: outer } = this.#options;
    const events: ConnectionEvents = {
      onOpen: () => outer.onOpen(this),
      onFrame: (_, frame) => outer.onFrame(this, frame),
      onWritable: () => outer.onWritable(this),
      onClose: (_, error) => {
        this.#isOver = true;
        outer.onClose(this, error);
      },
      onSignal: (_, signal: PeerSignal) => {
        outer.onSignal(this, signal.type === "offer" ? { ...signal, sdp: signal.sdp + LISTENS } : signal);
        if (signal.type === "answer" && this.#waits) this.#sendOwnCandidate();
      },
    };
    const screen = (signal: PeerSignal) => this.#screen(signal);
    return new ScreenedConnection({ peer, initiator, events, wrtc, config: { iceServers: [] }, screen });
  }

  #screen(signal: PeerSignal): PeerSignal | undefined {
    if (signal.type === "candidate") return this.#waits ? undefined : this.#screenCandidate(signal.candidate);
    if (this.#hasDescription || this.#isOver) return undefined;
    const { initiator, nodeId, onOwnPort } = this.#options;
    // Rebuilt, so that native code never parses untrusted SDP.
    const sdp = writeDescription(readDescription(signal.sdp, nodeId));
    if (!initiator && this.#waits && signal.sdp.includes(LISTENS)) {
      this.#waits = false;
      this.#inner.close();
      this.#inner = this.#open(onOwnPort);
      this.#inner.signal(signal);
      return undefined;
    }
    this.#hasDescription = true;
    // Not before the answer is set: a handshake that begins earlier fails permanently.
    if (initiator) setImmediate(() => this.#sendOwnCandidate());
    return { type: signal.type, sdp };
  }

  /** Anybody can claim to listen, and must not make a public super peer send into the network behind it. */
  #screenCandidate({ candidate = "" }: RTCIceCandidateInit): PeerSignal | undefined {
    const [, host = "", digits] = / UDP \d+ (\S+) ([1-9]\d*) typ /i.exec(candidate) ?? [];
    const port = Number(digits);
    if (!isHost(host) || port > MAX_PORT || (isPrivate(host) && !isPrivate(this.#options.address.host)))
      return undefined;
    if (++this.#candidates > MAX_CANDIDATES) return undefined;
    return candidateSignal({ host, port });
  }

  /** The binding knows only this machine's own addresses, not a router's. */
  #sendOwnCandidate(): void {
    const { address, events } = this.#options;
    if (!this.#isOver) events.onSignal(this, candidateSignal(address));
  }
}

function candidateSignal(address: Pick<SuperPeerAddress, "host" | "port">): PeerSignal {
  return { type: "candidate", candidate: { candidate: candidateAt(address), sdpMid: "0", sdpMLineIndex: 0 } };
}
