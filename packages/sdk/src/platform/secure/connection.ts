import { RivuletError } from "../../base/errors.ts";
import type { Connection, ConnectionEvents, Transport } from "../../engine/ports.ts";
import {
  type HandshakeMessage,
  readHandshakeMessage,
  writeHandshakeMessage,
} from "../../protocol/handshake.ts";
import {
  Certificates,
  type Distrust,
  type End,
  Handshake,
  type HandshakeOptions,
  otherEnd,
} from "./handshake.ts";

export interface SecureConnectionOptions
  extends Pick<HandshakeOptions, "self" | "peer" | "content" | "nonce" | "prove" | "startTimer"> {
  readonly transport: Transport;
  readonly initiator: boolean;
  /** `onOpen` and the first frame come after the handshake. */
  readonly events: ConnectionEvents;
  /** A connection that was trusted has ended, also by `close`. */
  readonly onTrustedEnd?: () => void;
  /** One end does not trust the other. Nothing was sent. */
  readonly onUntrusted: (reason: Distrust, by: "us" | "them") => void;
  /** Both session descriptions were exchanged, but no channel opened. */
  readonly onUnreachable: () => void;
}

type ConnectionState = "connecting" | "handshake" | "trusted" | "over";

/** Messages and frames that may arrive while the proof is being checked; an honest peer sends a few. */
const MAX_EARLY_FRAMES = 64;

/** A connection that passes nothing on, in either direction, before both ends have proved that they know the secret URL. */
export class SecureConnection implements Connection {
  readonly peer: Connection["peer"];
  readonly #options: SecureConnectionOptions;
  readonly #own: End;
  readonly #inner: ReturnType<Transport["connect"]>;
  readonly #certificates = new Certificates();
  readonly #handshake: Handshake;
  #state: ConnectionState = "connecting";
  #isDistrustReported = false;
  /** What arrived while the proof was being checked. */
  #early: Uint8Array[] = [];

  constructor(options: SecureConnectionOptions) {
    const { transport, peer, initiator, events } = options;
    this.#options = options;
    this.peer = peer;
    this.#own = initiator ? "dialler" : "answerer";
    this.#handshake = new Handshake({
      ...options,
      own: this.#own,
      fingerprints: this.#certificates.fingerprints,
      sendMessage: (message) => this.#inner.send(writeHandshakeMessage(message)),
      onVerdict: (verdict) => (verdict === "good" ? this.#trust() : this.#refuse(verdict)),
    });
    this.#inner = transport.connect({
      peer,
      initiator,
      events: {
        onOpen: () => {
          if (this.#state === "connecting") this.#state = "handshake";
          this.#handshake.start();
        },
        onFrame: (_, bytes) => this.#receive(bytes),
        onWritable: () => {
          if (this.#state === "trusted") events.onWritable(this);
        },
        onClose: (_, error) => this.#onClosed(error),
        onSignal: (_, signal) => {
          this.#certificates.add(this.#own, signal);
          events.onSignal(this, signal);
        },
      },
    });
  }

  get bufferedBytes(): number {
    return this.#inner.bufferedBytes;
  }

  /** SHA-256 of the certificates, this end's first. Known once the connection is open. */
  get fingerprints(): Uint8Array[] {
    return [this.#own, otherEnd(this.#own)].flatMap((end) => this.#certificates.fingerprints[end] ?? []);
  }

  signal(signal: object): void {
    this.#certificates.add(otherEnd(this.#own), signal);
    this.#inner.signal(signal);
  }

  send(frame: Uint8Array): boolean {
    return this.#state === "trusted" && this.#inner.send(frame);
  }

  close(): void {
    const before = this.#state;
    this.#end();
    this.#inner.close();
    this.#reportEnd(before);
  }

  /** Closes the connection because of what the other end did. */
  disconnect(cause: unknown): void {
    if (this.#state === "over") return;
    this.#inner.close();
    this.#onClosed(new RivuletError("peer-untrusted", "The other peer failed authentication.", { cause }));
  }

  #receive(bytes: Uint8Array): void {
    if (this.#state === "over") return;
    let message: HandshakeMessage | undefined;
    try {
      message = readHandshakeMessage(bytes);
    } catch (error) {
      return this.disconnect(error);
    }
    switch (message?.type) {
      case "greeting":
        return this.#handshake.receiveGreeting(message);
      case "proof":
        return void this.#handshake.receiveProof(message);
      case "refusal":
        this.#reportDistrust(message.reason, "them");
        return this.disconnect(undefined);
      default:
        return this.#passOn(bytes);
    }
  }

  /** Handles bytes that only a trusted end may send; keeps them while its proof is being checked. */
  #passOn(bytes: Uint8Array): void {
    if (this.#state === "trusted") return this.#options.events.onFrame(this, bytes);
    if (!this.#handshake.isChecking || this.#early.push(bytes) > MAX_EARLY_FRAMES) this.#refuse("unruly");
  }

  #trust(): void {
    this.#state = "trusted";
    this.#options.events.onOpen(this);
    for (const bytes of this.#early.splice(0)) this.#receive(bytes);
  }

  #refuse(reason: Distrust): void {
    if (this.#state === "over") return;
    if (this.#state === "handshake")
      this.#inner.send(
        writeHandshakeMessage({
          type: "refusal",
          reason: reason === "silent" || reason === "unruly" ? "unknown" : reason,
        }),
      );
    this.#reportDistrust(reason, "us");
    this.disconnect(undefined);
  }

  /** Reports the first reason only, and none for an end that was trusted. */
  #reportDistrust(reason: Distrust, by: "us" | "them"): void {
    if (this.#state !== "handshake" || this.#isDistrustReported) return;
    this.#isDistrustReported = true;
    this.#options.onUntrusted(reason, by);
  }

  #onClosed(error: RivuletError | undefined): void {
    const before = this.#state;
    if (before === "over") return;
    // A man in the middle can withhold the other end's refusal.
    this.#reportDistrust("silent", "us");
    this.#end();
    this.#reportEnd(before);
    this.#options.events.onClose(this, error);
  }

  #end(): void {
    this.#handshake.stop();
    this.#state = "over";
    this.#early = [];
  }

  #reportEnd(before: ConnectionState): void {
    if (before === "trusted") this.#options.onTrustedEnd?.();
    // Without its description, the other end may simply have left.
    if (before === "connecting" && this.#certificates.isComplete) this.#options.onUnreachable();
  }
}

const NO_PROOF =
  "A peer connected, but did not prove that it has the link before the connection ended. Nothing was sent.";

const DISTRUST_MESSAGES: Readonly<Record<Distrust, string>> = {
  version: "The other side runs another version of Rivulet. Reload both pages; nothing was sent.",
  intercepted:
    "The connection was intercepted: the peers see different certificates, which indicates a man in the middle, most likely the signaling server. Nothing was sent.",
  unknown: "A peer without the link tried to connect. Nothing was sent.",
  silent: NO_PROOF,
  unruly: NO_PROOF,
};

/** The message for the user when one end does not trust the other. */
export function untrusted(reason: Distrust): RivuletError {
  return new RivuletError("peer-untrusted", DISTRUST_MESSAGES[reason]);
}

/** The message for the user when a peer with the link cannot be reached. */
export function unreachable(): RivuletError {
  return new RivuletError(
    "connection-failed",
    "A peer with the link is online, but the connection failed: a NAT or firewall blocks it, or the signaling server alters the messages that it relays. A TURN server helps with NATs and firewalls.",
  );
}
