import type { ContentId, PeerId } from "../../base/ids.ts";

/** Decides which peers download but do not upload. */
export interface FreeRiderPolicy {
  isFreeRider(ledger: Ledger): boolean;
}

/** What a peer and we have exchanged. */
export interface Ledger {
  readonly uploadedBytes: number;
  readonly downloadedBytes: number;
  /** Time since the peer was first unchoked. */
  readonly servedForMs: number;
  /** The peer has pieces that we need, or that we needed last, and chokes us or sends nothing. */
  readonly withholds: boolean;
  /** We need nothing, so the peer cannot reciprocate. */
  readonly seeding: boolean;
  /** Bytes that we sent to only this peer, as far as we know, and how many of them other peers have received since. */
  readonly exclusiveBytes: number;
  readonly forwardedBytes: number;
}

/** A peer that returns this share of its downloads is no free rider: it may just have a slow uplink. */
const MIN_RETURN_SHARE = 1 / 32;
/** The share of exclusive bytes that a peer must forward. It is low because we see only some forwarding, and late. */
const MIN_FORWARDED_SHARE = 1 / 8;
/** A seeder can judge only by forwarding, so it waits for this many times `newcomerBytes`. */
const SEEDER_FACTOR = 4;

/**
 * Reciprocity with initial credit. A newcomer has nothing to upload yet, so each peer has an allowance of bytes and
 * time. Nobody can upload to a seeder, so it checks whether its pieces appear at other peers, as in super-seeding (BEP
 * 16). The classification can be wrong, so a free rider loses priority but not its connection, and is cleared once it
 * uploads.
 */
export class CreditThenReciprocity implements FreeRiderPolicy {
  readonly #bytes: number;
  readonly #ms: number;

  constructor(options: { readonly newcomerBytes: number; readonly newcomerMs: number }) {
    this.#bytes = options.newcomerBytes;
    this.#ms = options.newcomerMs;
  }

  isFreeRider(ledger: Ledger): boolean {
    const { uploadedBytes, downloadedBytes, exclusiveBytes, forwardedBytes } = ledger;
    if (uploadedBytes < this.#bytes || ledger.servedForMs < this.#ms) return false;
    if (downloadedBytes >= uploadedBytes * MIN_RETURN_SHARE) return false;
    const forwards = forwardedBytes > 0 && forwardedBytes >= exclusiveBytes * MIN_FORWARDED_SHARE;
    if (ledger.withholds || !ledger.seeding) return ledger.withholds && !(ledger.seeding && forwards);
    return (
      exclusiveBytes >= SEEDER_FACTOR * this.#bytes && forwardedBytes < exclusiveBytes * MIN_FORWARDED_SHARE
    );
  }
}

/**
 * Tracks the pieces that we sent to only one peer. If another peer later has such a piece, the first must have
 * forwarded it, unless there is a source that we do not know. So a contributor is never misjudged, but a free rider may
 * be missed.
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

  /** A peer sent `have` for the piece. Returns the peer that must have forwarded it, once per piece. */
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
