import { concatBytes, equalBytes, fromHex } from "../../base/bytes.ts";
import type { ContentId, PeerId } from "../../base/ids.ts";
import type { RefusalReason } from "../../protocol/handshake.ts";
import { certificateFingerprint } from "../webrtc/fingerprint.ts";
import type { Sign } from "./keys.ts";

/** The two ends of a connection. */
export type End = "dialler" | "answerer";

export function otherEnd(end: End): End {
  return end === "dialler" ? "answerer" : "dialler";
}

/** Why the other end is not trusted. `silent`: it proved nothing in time. `unruly`: it sent an unexpected message. */
export type Distrust = RefusalReason | "silent" | "unruly";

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
  prove: Sign,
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
  { by, transcript, prove }: { readonly by: End; readonly transcript: Transcript; readonly prove: Sign },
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
