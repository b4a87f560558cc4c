import type { ContentId, PeerId } from "../../base/ids.ts";

/** Decides which peers take but do not give. */
export interface FreeRiderPolicy {
  isFreeRider(account: Account): boolean;
  /** True when the peer may get pieces that no other peer has: it passed on most of those it got before, or got few. */
  trusts(account: Pick<Account, "exclusiveBytes" | "forwardedBytes">): boolean;
}

/** What a peer and we have exchanged. */
export interface Account {
  readonly givenBytes: number;
  readonly receivedBytes: number;
  /** How long ago the peer was first served. */
  readonly servedForMs: number;
  /** The peer has pieces that we need, or that we needed last, and chokes us or sends nothing. */
  readonly withholds: boolean;
  /** We need nothing, so the peer cannot give us anything. */
  readonly seeding: boolean;
  /** Bytes that we sent to this peer alone, as far as we know, and how many of them other peers have received since. */
  readonly exclusiveBytes: number;
  readonly forwardedBytes: number;
}

/** A peer that returns this share of what it takes is no free rider: it may have a slow uplink and give all it can. */
const LEAST_RETURN = 1 / 32;
/** The share of entrusted bytes that a peer has to pass on. It is low because we see only some of that, and late. */
const LEAST_PASSED_ON = 1 / 8;
/** A peer may hold this many times a newcomer's allowance in bytes that it has not passed on yet. */
const TRUST = 4;
/** A seeder can judge only by what is passed on, so it waits for this many times the bytes. */
const SEEDER_TIMES = 4;

/**
 * Reciprocity with credit. A newcomer has nothing to give yet, so each peer has an allowance in bytes and time. Nobody
 * can give anything back to a seeder; it looks whether what it sent turns up at other peers, as in super-seeding (BEP
 * 16). The verdict can be wrong, so a free rider loses its turn and not its connection, and is cleared once it gives.
 */
export class CreditThenReciprocity implements FreeRiderPolicy {
  readonly #bytes: number;
  readonly #ms: number;

  constructor(options: { readonly newcomerBytes: number; readonly newcomerMs: number }) {
    this.#bytes = options.newcomerBytes;
    this.#ms = options.newcomerMs;
  }

  isFreeRider(account: Account): boolean {
    const { givenBytes, receivedBytes, exclusiveBytes, forwardedBytes } = account;
    if (givenBytes < this.#bytes || account.servedForMs < this.#ms) return false;
    if (receivedBytes >= givenBytes * LEAST_RETURN) return false;
    const passesOn = forwardedBytes > 0 && forwardedBytes >= exclusiveBytes * LEAST_PASSED_ON;
    if (account.withholds || !account.seeding) return account.withholds && !(account.seeding && passesOn);
    return exclusiveBytes >= SEEDER_TIMES * this.#bytes && forwardedBytes < exclusiveBytes * LEAST_PASSED_ON;
  }

  trusts({ exclusiveBytes, forwardedBytes }: Pick<Account, "exclusiveBytes" | "forwardedBytes">): boolean {
    return exclusiveBytes - TRUST * this.#bytes <= forwardedBytes / LEAST_PASSED_ON;
  }
}

/**
 * Follows the pieces that we sent to one peer only. When another peer announces such a piece later, the first one must
 * have passed it on, directly or not, unless there is a source that we do not know of. So a peer that gives is never
 * accused, but one that does not may be spared.
 */
export class RelayedPieces {
  /** The only peer that was sent the piece; null: several were, or another peer had it. */
  readonly #only = new Map<ContentId, Map<number, PeerId | null>>();

  /** We sent part of a piece to a peer. True when no other peer was sent any of it. */
  sent(content: ContentId, piece: number, peer: PeerId): boolean {
    let pieces = this.#only.get(content);
    if (!pieces) {
      pieces = new Map();
      this.#only.set(content, pieces);
    }
    const only = pieces.get(piece);
    if (only === undefined) pieces.set(piece, peer);
    else if (only !== peer) pieces.set(piece, null);
    return only === undefined || only === peer;
  }

  /** A peer announced the piece. Returns the peer that must have passed it on, once for each piece. */
  announced(content: ContentId, piece: number, peer: PeerId): PeerId | undefined {
    const only = this.#only.get(content)?.get(piece);
    if (!only || only === peer) return undefined;
    this.#only.get(content)?.set(piece, null);
    return only;
  }

  forget(content: ContentId): void {
    this.#only.delete(content);
  }
}
