import { RivuletError } from "../../base/errors.ts";
import type { ContentId, PeerId } from "../../base/ids.ts";
import { second } from "../../base/time.ts";
import type { Connection, ConnectionEvents, Transport } from "../../engine/ports.ts";
import {
  type HandshakeMessage,
  readHandshakeMessage,
  writeHandshakeMessage,
} from "../../protocol/handshake.ts";
import { PROTOCOL_VERSION } from "../../protocol/limits.ts";
import { type StartTimer, startTimer } from "../tracker/connection.ts";
import {
  Certificates,
  checkProof,
  type Distrust,
  type End,
  makeProof,
  otherEnd,
  type Transcript,
} from "./handshake.ts";
import type { Sign } from "./keys.ts";

export interface SecureConnectionOptions {
  readonly self: PeerId;
  readonly peer: PeerId;
  readonly content: ContentId;
  readonly nonce: Uint8Array;
  /** Makes a MAC with the key derived from the link. */
  readonly prove: Sign;
  readonly startTimer?: StartTimer;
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

type State =
  /** `checking`: the other end's proof has arrived. */
  | { readonly name: "connecting" | "greeted" | "checking" | "trusted" | "over" }
  /** Both nonces are known. `proofSent` settles when our own proof is sent. */
  | { readonly name: "proving"; readonly transcript: Transcript; readonly proofSent: Promise<void> };

/** Counted from the opening of the channel. */
const HANDSHAKE_TIMEOUT_MS = 10 * second;
/** Messages and frames that may arrive while the proof is being checked; an honest peer sends a few. */
const MAX_EARLY_FRAMES = 64;

/**
 * A connection that passes nothing on, in either direction, before both ends have proved that they know the secret URL, and
 * that there is no man in the middle. The messages and the threats are described in contributing/protocol/share.md.
 */
export class SecureConnection implements Connection {
  readonly peer: Connection["peer"];
  readonly #options: SecureConnectionOptions;
  readonly #own: End;
  readonly #inner: ReturnType<Transport["connect"]>;
  readonly #certificates = new Certificates();
  #state: State = { name: "connecting" };
  #stopTimer: (() => void) | undefined;
  /** From the opening of the channel until the other end is trusted, or the reason against it is reported. */
  #awaitsVerdict = false;
  /** What arrived while the proof was being checked. */
  #early: Uint8Array[] = [];

  constructor(options: SecureConnectionOptions) {
    const { transport, peer, initiator, events } = options;
    this.#options = options;
    this.peer = peer;
    this.#own = initiator ? "dialler" : "answerer";
    this.#inner = transport.connect({
      peer,
      initiator,
      events: {
        onOpen: () => this.#greet(),
        onFrame: (_, bytes) => this.#receive(bytes),
        onWritable: () => {
          if (this.#state.name === "trusted") events.onWritable(this);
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
    return this.#state.name === "trusted" && this.#inner.send(frame);
  }

  close(): void {
    this.#inner.close();
    this.#end();
  }

  /** Closes the connection because of what the other end did. */
  disconnect(cause: unknown): void {
    if (this.#state.name === "over") return;
    this.#inner.close();
    this.#onClosed(new RivuletError("peer-untrusted", "The other peer failed authentication.", { cause }));
  }

  #greet(): void {
    if (this.#state.name !== "connecting") return;
    const { nonce, startTimer: start = startTimer } = this.#options;
    this.#state = { name: "greeted" };
    this.#awaitsVerdict = true;
    this.#stopTimer = start(() => this.#refuse("silent"), HANDSHAKE_TIMEOUT_MS);
    this.#inner.send(writeHandshakeMessage({ type: "greeting", version: PROTOCOL_VERSION, nonce }));
  }

  #receive(bytes: Uint8Array): void {
    if (this.#state.name === "over") return;
    let message: HandshakeMessage | undefined;
    try {
      message = readHandshakeMessage(bytes);
    } catch (error) {
      return this.disconnect(error);
    }
    switch (message?.type) {
      case "greeting":
        return this.#prove(message);
      case "proof":
        return void this.#verify(message);
      case "refusal":
        this.#reportDistrust(message.reason, "them");
        return this.disconnect(undefined);
      default:
        return this.#passOn(bytes);
    }
  }

  /** Handles bytes that only a trusted end may send; keeps them while its proof is being checked. */
  #passOn(bytes: Uint8Array): void {
    if (this.#state.name === "trusted") return this.#options.events.onFrame(this, bytes);
    if (this.#state.name !== "checking" || this.#early.push(bytes) > MAX_EARLY_FRAMES) this.#refuse("unruly");
  }

  #prove(greeting: HandshakeMessage & { type: "greeting" }): void {
    const { initiator, self, peer, content, nonce, prove } = this.#options;
    if (this.#state.name !== "greeted") return this.#refuse("unruly");
    if (greeting.version !== PROTOCOL_VERSION) return this.#refuse("version");
    const { dialler, answerer } = this.#certificates.fingerprints;
    // Without a certificate of each end, the proof cannot be bound to this connection.
    if (!dialler || !answerer) return this.#refuse("intercepted");
    const byEnd = <T>(ours: T, theirs: T): Record<End, T> =>
      initiator ? { dialler: ours, answerer: theirs } : { dialler: theirs, answerer: ours };
    const transcript: Transcript = {
      content,
      peers: byEnd(self, peer),
      nonces: byEnd(nonce, greeting.nonce),
      fingerprints: { dialler, answerer },
    };
    const proofSent = makeProof(this.#own, transcript, prove).then((proof) => {
      if (this.#state.name !== "over") this.#inner.send(writeHandshakeMessage({ type: "proof", ...proof }));
    });
    this.#state = { name: "proving", transcript, proofSent };
  }

  async #verify(proof: HandshakeMessage & { type: "proof" }): Promise<void> {
    if (this.#state.name !== "proving") return this.#refuse("unruly");
    const { transcript, proofSent } = this.#state;
    const { prove } = this.#options;
    this.#state = { name: "checking" };
    const verdict = await checkProof(proof, { by: otherEnd(this.#own), transcript, prove });
    // The other end must have our proof before anything else arrives.
    await proofSent;
    if (this.#state.name !== "checking") return;
    if (verdict !== "good") return this.#refuse(verdict);
    this.#stopTimer?.();
    this.#state = { name: "trusted" };
    this.#awaitsVerdict = false;
    this.#options.events.onOpen(this);
    for (const bytes of this.#early.splice(0)) this.#receive(bytes);
  }

  #refuse(reason: Distrust): void {
    if (this.#state.name === "over" || this.#state.name === "trusted") return;
    const sent = reason === "silent" || reason === "unruly" ? "unknown" : reason;
    if (this.#awaitsVerdict) this.#inner.send(writeHandshakeMessage({ type: "refusal", reason: sent }));
    this.#reportDistrust(reason, "us");
    this.disconnect(undefined);
  }

  /** Reports the first reason only, and none for an end that was trusted. */
  #reportDistrust(reason: Distrust, by: "us" | "them"): void {
    if (!this.#awaitsVerdict) return;
    this.#awaitsVerdict = false;
    this.#options.onUntrusted(reason, by);
  }

  #onClosed(error: RivuletError | undefined): void {
    if (this.#state.name === "over") return;
    // A man in the middle can withhold the other end's refusal.
    this.#reportDistrust("silent", "us");
    this.#end();
    this.#options.events.onClose(this, error);
  }

  #end(): void {
    const before = this.#state.name;
    this.#stopTimer?.();
    this.#state = { name: "over" };
    this.#early = [];
    if (before === "trusted") this.#options.onTrustedEnd?.();
    // Without its description, the other end may simply have left.
    if (before === "connecting" && this.#certificates.isComplete) this.#options.onUnreachable();
  }
}

const NO_PROOF =
  "A peer connected, but did not prove that it has the link before the connection ended. Nothing was sent.";

const DISTRUST_MESSAGES: Readonly<Record<Distrust, string>> = {
  version:
    "The other side runs another version of Rivulet. Update the older side: reload its page, or install the latest release. Nothing was sent.",
  intercepted:
    "The connection was intercepted: the peers see different certificates, which indicates a man in the middle, most likely the signaling server. Nothing was sent.",
  unknown: "A peer without the link tried to connect. Nothing was sent.",
  silent: NO_PROOF,
  unruly: NO_PROOF,
};

/** The message for the user when one end does not trust the other. */
export function untrusted(reason: Distrust): RivuletError {
  return new RivuletError(
    reason === "version" ? "protocol-version" : "peer-untrusted",
    DISTRUST_MESSAGES[reason],
  );
}

/** The message for the user when a peer with the link cannot be reached. */
export function unreachable(): RivuletError {
  return new RivuletError(
    "connection-failed",
    "A peer with the link is online, but the connection failed: a NAT or firewall blocks it, or the signaling server alters the messages that it relays. A TURN server helps with NATs and firewalls; clients need a token for it, or the server --turn-without-tokens.",
  );
}
