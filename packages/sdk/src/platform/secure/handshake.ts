import { concatBytes, equalBytes, fromHex } from "../../base/bytes.ts";
import type { ContentId, PeerId } from "../../base/ids.ts";
import { second } from "../../base/time.ts";
import { HANDSHAKE_VERSION, type HandshakeMessage, type RefusalReason } from "../../protocol/handshake.ts";
import { type StartTimer, startTimer } from "../tracker/connection.ts";
import { certificateFingerprint } from "../webrtc/fingerprint.ts";

/** The two ends of a connection. */
export type End = "dialler" | "answerer";

export function otherEnd(end: End): End {
  return end === "dialler" ? "answerer" : "dialler";
}

/** Why the other end is not trusted. `silent`: it proved nothing in time. `unruly`: it sent an unexpected message. */
export type Distrust = RefusalReason | "silent" | "unruly";

export interface HandshakeOptions {
  readonly own: End;
  readonly self: PeerId;
  readonly peer: PeerId;
  readonly content: ContentId;
  readonly nonce: Uint8Array;
  /** Makes a MAC with the key derived from the link. */
  readonly prove: (message: Uint8Array) => Promise<Uint8Array>;
  readonly fingerprints: Certificates["fingerprints"];
  readonly sendMessage: (message: HandshakeMessage) => void;
  readonly startTimer?: StartTimer;
  /** Called once. */
  readonly onVerdict: (verdict: "good" | Distrust) => void;
}

/** Counted from the opening of the channel. */
const HANDSHAKE_TIMEOUT_MS = 10 * second;

type HandshakeState =
  | { readonly name: "new" | "greeted" | "over" }
  /** Both nonces are known. `proofSent` settles when our own proof is sent. */
  | {
      readonly name: "proving" | "checking";
      readonly transcript: Transcript;
      readonly proofSent: Promise<void>;
    };

type Message<Type extends HandshakeMessage["type"]> = Extract<HandshakeMessage, { readonly type: Type }>;

/**
 * Both ends of a connection prove to each other that they know the link, and that there is no man in the middle. The messages and
 * the threats are described in docs/protocol/share.md.
 */
export class Handshake {
  readonly #options: HandshakeOptions;
  #state: HandshakeState = { name: "new" };
  #stopTimer: (() => void) | undefined;

  constructor(options: HandshakeOptions) {
    this.#options = options;
  }

  /** The other end has sent its proof, which is not checked yet. */
  get isChecking(): boolean {
    return this.#state.name === "checking";
  }

  /** To be called when the channel is open. */
  start(): void {
    if (this.#state.name !== "new") return;
    this.#state = { name: "greeted" };
    this.#stopTimer = (this.#options.startTimer ?? startTimer)(
      () => this.#finish("silent"),
      HANDSHAKE_TIMEOUT_MS,
    );
    const { sendMessage, nonce } = this.#options;
    sendMessage({ type: "greeting", version: HANDSHAKE_VERSION, nonce });
  }

  receiveGreeting({ version, nonce }: Message<"greeting">): void {
    const { own, self, peer, content, prove, sendMessage } = this.#options;
    if (this.#state.name !== "greeted") return this.#finish("unruly");
    if (version !== HANDSHAKE_VERSION) return this.#finish("version");
    const { dialler, answerer } = this.#options.fingerprints;
    // Without a certificate of each end, the proof cannot be bound to this connection.
    if (!dialler || !answerer) return this.#finish("intercepted");
    const byEnd = <T>(ours: T, theirs: T): Record<End, T> =>
      own === "dialler" ? { dialler: ours, answerer: theirs } : { dialler: theirs, answerer: ours };
    const transcript: Transcript = {
      content,
      peers: byEnd(self, peer),
      nonces: byEnd(this.#options.nonce, nonce),
      fingerprints: { dialler, answerer },
    };
    const proofSent = makeProof(own, transcript, prove).then((proof) => {
      if (this.#state.name !== "over") sendMessage({ type: "proof", ...proof });
    });
    this.#state = { name: "proving", transcript, proofSent };
  }

  async receiveProof(proof: Message<"proof">): Promise<void> {
    if (this.#state.name !== "proving") return this.#finish("unruly");
    const { transcript, proofSent } = this.#state;
    this.#state = { name: "checking", transcript, proofSent };
    const { own, prove } = this.#options;
    const verdict = await checkProof(proof, { by: otherEnd(own), transcript, prove });
    // The other end must have our proof before anything else arrives.
    await proofSent;
    this.#finish(verdict);
  }

  /** Ends it without a verdict. */
  stop(): void {
    this.#stopTimer?.();
    this.#state = { name: "over" };
  }

  #finish(verdict: "good" | Distrust): void {
    if (this.#state.name === "over") return;
    this.stop();
    this.#options.onVerdict(verdict);
  }
}

/** Everything that both ends must agree on. */
export interface Transcript {
  readonly content: ContentId;
  readonly peers: Readonly<Record<End, PeerId>>;
  readonly nonces: Readonly<Record<End, Uint8Array>>;
  /** SHA-256 of the DTLS certificates, as this end sees them. */
  readonly fingerprints: Readonly<Record<End, Uint8Array>>;
}

interface Proof {
  /** Shows that its maker knows the link and the password. */
  readonly knows: Uint8Array;
  /** Shows that both ends see the same certificates, so there is no man in the middle. */
  readonly bound: Uint8Array;
}

const END_CODES: Readonly<Record<End, number>> = { dialler: 1, answerer: 2 };

/** The proof names its maker, so that it cannot be sent back as the other end's. */
export async function makeProof(
  by: End,
  { content, peers, nonces, fingerprints }: Transcript,
  prove: HandshakeOptions["prove"],
): Promise<Proof> {
  const message = (kind: number, ...more: readonly Uint8Array[]) =>
    concatBytes([
      Uint8Array.of(kind, END_CODES[by]),
      fromHex(content),
      fromHex(peers.dialler),
      fromHex(peers.answerer),
      nonces.dialler,
      nonces.answerer,
      ...more,
    ]);
  const [knows, bound] = await Promise.all([
    prove(message(1)),
    prove(message(2, fingerprints.dialler, fingerprints.answerer)),
  ]);
  return { knows, bound };
}

export async function checkProof(
  proof: Proof,
  {
    by,
    transcript,
    prove,
  }: { readonly by: End; readonly transcript: Transcript; readonly prove: HandshakeOptions["prove"] },
): Promise<"good" | "unknown" | "intercepted"> {
  const expected = await makeProof(by, transcript, prove);
  // This need not take constant time: each connection allows one guess, and has nonces of its own.
  if (!equalBytes(proof.knows, expected.knows)) return "unknown";
  return equalBytes(proof.bound, expected.bound) ? "good" : "intercepted";
}

const DESCRIPTION_TYPES: Readonly<Record<End, string>> = { dialler: "offer", answerer: "answer" };

/** The certificates of both ends, as the session descriptions name them. */
export class Certificates {
  /** SHA-256 of each certificate; undefined while there is no description, or when it does not name exactly one. */
  readonly fingerprints: Record<End, Uint8Array | undefined> = { dialler: undefined, answerer: undefined };
  readonly #described = new Set<End>();

  /** Both ends have sent their descriptions. */
  get isComplete(): boolean {
    return this.#described.size === 2;
  }

  /** Takes the first description of each end, as WebRTC does, and ignores other signals. */
  add(end: End, signal: { readonly type?: unknown }): void {
    if (signal.type !== DESCRIPTION_TYPES[end] || this.#described.has(end)) return;
    this.#described.add(end);
    this.fingerprints[end] = certificateFingerprint(signal);
  }
}
