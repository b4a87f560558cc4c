import { KIB } from "../../base/bytes.ts";
import { RivuletError } from "../../base/errors.ts";
import type { PeerId } from "../../base/ids.ts";
import { second } from "../../base/time.ts";
import type { Connection, ConnectionEvents, Transport } from "../../engine/ports.ts";
import { MAX_FRAME_BYTES } from "../../protocol/limits.ts";
import { type PeerSignal, readPeerSignal } from "./signal.ts";

export interface ConnectionLimits {
  /** A connection that has not opened after this many milliseconds has failed. */
  readonly connectTimeoutMs: number;
  /** How long a closed connection may take to send what is still queued, such as a `bye`, ms. */
  readonly lingerMs: number;
  /** `send` returns false when more than this many bytes are queued in the channel. */
  readonly highWaterBytes: number;
  /** `onWritable` comes when no more than this many bytes are left. */
  readonly lowWaterBytes: number;
  /** A longer message ends the connection. */
  readonly maxFrameBytes: number;
}

export const DEFAULT_LIMITS: ConnectionLimits = {
  connectTimeoutMs: 15 * second,
  lingerMs: 1 * second,
  highWaterBytes: 64 * KIB,
  lowWaterBytes: 32 * KIB,
  maxFrameBytes: MAX_FRAME_BYTES,
};

/** What a connection needs of simple-peer. */
export interface PeerLink extends Partial<Internals> {
  on(event: "signal", listener: (signal: object) => void): unknown;
  on(event: "data" | "error", listener: (value: unknown) => void): unknown;
  on(event: "connect" | "close", listener: () => void): unknown;
  signal(signal: object | string): void;
  send(frame: Uint8Array): void;
  destroy(error?: Error): unknown;
}

/** Creates the WebRTC side of a connection, which stays in the page wherever the engine runs. */
export type CreatePeer = (initiator: boolean, isFirstTry: boolean) => PeerLink;

export type ConnectOptions = Parameters<Transport["connect"]>[0];

/** The `connect` of a transport. It never throws, and no event comes before it has returned. */
export function connector(createPeer: CreatePeer, limits = DEFAULT_LIMITS) {
  return (options: ConnectOptions) =>
    new SimplePeerConnection(createPeer(options.initiator, options.isFirstTry ?? false), options, limits);
}

type Timer = ReturnType<typeof setTimeout>;

type State =
  | { readonly state: "connecting"; readonly timer: Timer }
  | { readonly state: "open"; readonly channel: RTCDataChannel }
  /** Nothing is reported any more. */
  | { readonly state: "closed" };

/**
 * This browser sends packets to each ICE candidate of the other side. Without a limit an untrusted peer could make all
 * visitors of a site scan a network or flood a host.
 */
const MAX_CANDIDATES = 64;

/**
 * Chromium may report a channel that the other side made as open a moment before it can send, and silently loses what
 * is sent then. It can send once a message has arrived. So the answering side is open with the first message from the
 * dialler, or this many milliseconds after its channel.
 */
const SETTLE_MS = 100;

/**
 * A connection to one peer. Every failure goes through simple-peer's `destroy`, which reports it in a microtask: the
 * end is reported once, and never during a call to this class.
 */
export class SimplePeerConnection implements Connection {
  readonly peer: PeerId;
  readonly #initiator: boolean;
  readonly #events: ConnectionEvents;
  readonly #limits: ConnectionLimits;
  readonly #simplePeer: PeerLink;
  #state: State;
  /** `send` returned false, and `onWritable` is still to come. */
  #isFull = false;
  #hasDescription = false;
  #candidates = 0;

  constructor(simplePeer: PeerLink, options: ConnectOptions, limits = DEFAULT_LIMITS) {
    this.peer = options.peer;
    this.#initiator = options.initiator;
    this.#events = options.events;
    this.#limits = limits;
    this.#simplePeer = simplePeer;
    this.#state = { state: "connecting", timer: this.#startTimeout() };
    this.#simplePeer.on("signal", (signal) => {
      if (this.#state.state !== "closed") this.#events.onSignal(this, signal);
    });
    this.#simplePeer.on("connect", () => {
      if (this.#initiator) this.#open();
      else setTimeout(() => this.#open(), SETTLE_MS);
    });
    this.#simplePeer.on("data", (data: unknown) => this.#receive(data));
    this.#simplePeer.on("error", (error) => this.#end(asRivuletError(error)));
    this.#simplePeer.on("close", () => this.#end(undefined));
    refuseMoreChannels(this.#simplePeer, this.#initiator);
  }

  get bufferedBytes(): number {
    return this.#state.state === "open" ? this.#state.channel.bufferedAmount : 0;
  }

  signal(signal: object): void {
    if (this.#state.state === "closed") return;
    try {
      const read = readPeerSignal(signal);
      // simple-peer's types require a candidate of the browser's class, its code does not.
      if (this.#accepts(read)) this.#simplePeer.signal(read);
    } catch (error) {
      this.#simplePeer.destroy(asRivuletError(error));
    }
  }

  /**
   * Drops the frame when the connection is not open.
   * @throws RivuletError `frame-too-large` for a frame that no peer would accept.
   */
  send(frame: Uint8Array): boolean {
    const { highWaterBytes, maxFrameBytes } = this.#limits;
    if (frame.byteLength > maxFrameBytes) throw tooLarge(frame.byteLength, maxFrameBytes);
    if (this.#state.state !== "open") return false;
    const { channel } = this.#state;
    try {
      this.#simplePeer.send(frame);
    } catch (error) {
      this.#simplePeer.destroy(asRivuletError(error));
      return false;
    }
    this.#isFull ||= channel.bufferedAmount > highWaterBytes;
    return !this.#isFull;
  }

  close(): void {
    const before = this.#setClosed();
    if (before.state === "connecting") this.#simplePeer.destroy();
    if (before.state !== "open") return;
    // A channel sends what is queued before it closes, a peer connection does not. simple-peer ends with its channel.
    before.channel.close();
    const timer = setTimeout(() => this.#simplePeer.destroy(), this.#limits.lingerMs);
    this.#simplePeer.on("close", () => clearTimeout(timer));
  }

  #startTimeout(): Timer {
    const { connectTimeoutMs } = this.#limits;
    return setTimeout(() => {
      const message = `The connection did not open within ${connectTimeoutMs} ms.`;
      this.#simplePeer.destroy(new RivuletError("connection-failed", message));
    }, connectTimeoutMs);
  }

  #open(): void {
    const channel = channelOf(this.#simplePeer);
    if (this.#state.state !== "connecting" || !channel) return;
    clearTimeout(this.#state.timer);
    this.#state = { state: "open", channel };
    channel.bufferedAmountLowThreshold = this.#limits.lowWaterBytes;
    channel.addEventListener("bufferedamountlow", () => {
      if (this.#state.state !== "open" || !this.#isFull) return;
      this.#isFull = false;
      this.#events.onWritable(this);
    });
    // The other side is closing, and everything it sent has arrived. Without this its connection may end before our
    // channel does, which simple-peer reports as an error.
    channel.addEventListener("closing", () => {
      if (this.#state.state === "open") this.#simplePeer.destroy();
    });
    this.#events.onOpen(this);
  }

  #receive(data: unknown): void {
    // The first frame opens the answering side: see SETTLE_MS.
    this.#open();
    if (this.#state.state !== "open") return;
    const { maxFrameBytes } = this.#limits;
    if (!(data instanceof Uint8Array))
      this.#simplePeer.destroy(
        new RivuletError("frame-malformed", "Received a text message instead of a binary frame."),
      );
    else if (data.byteLength > maxFrameBytes)
      this.#simplePeer.destroy(tooLarge(data.byteLength, maxFrameBytes));
    else this.#events.onFrame(this, data);
  }

  #end(error: RivuletError | undefined): void {
    if (this.#setClosed().state !== "closed") this.#events.onClose(this, error);
  }

  /** Returns the state before. */
  #setClosed(): State {
    const before = this.#state;
    this.#state = { state: "closed" };
    if (before.state === "connecting") clearTimeout(before.timer);
    return before;
  }

  /** Each side sends one description. Rivulet never renegotiates, so a second one can only be a repetition. */
  #accepts(signal: PeerSignal): boolean {
    if (signal.type === "candidate") return ++this.#candidates <= MAX_CANDIDATES;
    if (signal.type !== (this.#initiator ? "answer" : "offer")) {
      throw new RivuletError("protocol-violation", `The other side sent an unexpected ${signal.type}.`);
    }
    const isFirst = !this.#hasDescription;
    this.#hasDescription = true;
    return isFirst;
  }
}

/** In simple-peer a second channel would replace the first one and leave a timer running for ever. */
export function refuseMoreChannels(peer: PeerLink, initiator: boolean): void {
  const connection = connectionOf(peer);
  let expected = initiator ? 0 : 1;
  connection?.addEventListener("datachannel", () => {
    connection.ondatachannel = null;
    if (--expected >= 0) return;
    peer.destroy(new RivuletError("protocol-violation", "The other side opened a second data channel."));
  });
}

/** Wraps what simple-peer or the browser threw. */
function asRivuletError(error: unknown): RivuletError {
  if (error instanceof RivuletError) return error;
  const detail = error instanceof Error ? error.message : String(error);
  return new RivuletError("connection-failed", `The connection failed: ${detail}`, { cause: error });
}

function tooLarge(bytes: number, limit: number): RivuletError {
  return new RivuletError("frame-too-large", `A frame of ${bytes} bytes is over the limit of ${limit}.`);
}

/**
 * The private fields of simple-peer 9.11.1 that Rivulet reads. Its public API is not enough: `send` reports no
 * backpressure, the threshold of `bufferedamountlow` is fixed at 64 KiB, and a second channel replaces the first one.
 */
interface Internals {
  /** Null before there is one, and after the peer was destroyed. */
  readonly _channel: RTCDataChannel | null;
  /** Null after the peer was destroyed, undefined when the browser refused to create one. */
  readonly _pc: RTCPeerConnection | null | undefined;
  readonly _closingInterval: Timer | null;
}

export function channelOf(peer: PeerLink): RTCDataChannel | undefined {
  return peer._channel ?? undefined;
}

export function connectionOf(peer: PeerLink): RTCPeerConnection | undefined {
  return peer._pc ?? undefined;
}
