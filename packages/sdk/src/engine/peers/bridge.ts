import { violation } from "../../base/errors.ts";
import type { ContentId, PeerId } from "../../base/ids.ts";
import { limiter, type TokenBucket, tryTake } from "../../base/rates.ts";
import { second } from "../../base/time.ts";
import { contentProof, type ProofScope, type SyncHasher } from "../../protocol/knowledge.ts";
import { OwnFileList } from "./own-file-list.ts";
import { PeerFileList } from "./peer-file-list.ts";
import { SegmentQueries } from "./segment-queries.ts";

/**
 * What a connection needs to share files between different manifests: which contents the peer has proved to know, and
 * both file lists. It never sends anything.
 */
export class Bridge {
  readonly ours: OwnFileList;
  readonly theirs: PeerFileList;
  readonly queries = new SegmentQueries();
  /** The file lists are in use, since both sides have had a content that the other lacks. */
  isOpen = false;
  /** Our proofs have changed, or our list needs a restart, and the peer was not told yet. */
  areProofsDue = false;
  isRestartDue = false;
  /** What our last proofs were of. */
  provedIds: string | undefined;
  readonly #outgoing: ProofScope;
  readonly #incoming: ProofScope;
  readonly #changes: TokenBucket;
  readonly #ownChanges: TokenBucket;
  #proofs: ReadonlySet<string> | undefined;

  constructor(
    parts: { readonly hash: SyncHasher; readonly self: PeerId; readonly peer: PeerId },
    now: number,
  ) {
    const { hash, self, peer } = parts;
    this.#outgoing = { hash, from: self, to: peer };
    this.#incoming = { hash, from: peer, to: self };
    this.ours = new OwnFileList(this.#outgoing);
    this.theirs = new PeerFileList(this.#incoming);
    this.#changes = limiter(256, second / 4, now);
    // Each may be two frames, which have to stay within the peer's limit above.
    this.#ownChanges = limiter(112, 0.6 * second, now);
  }

  prove(content: ContentId): string {
    return contentProof(this.#outgoing, content);
  }

  /** How many contents and meeting swarms the peer has; undefined before its first `proofs` frame. */
  get proofCount(): number | undefined {
    return this.#proofs?.size;
  }

  receiveProofs(proofs: readonly string[]): void {
    this.#proofs = new Set(proofs);
  }

  hasProved(content: ContentId): boolean {
    return this.#proofs?.has(contentProof(this.#incoming, content)) ?? false;
  }

  /**
   * The peer wants these pieces of its list. If we have listed the file of one and evicted it since, our list is due for a
   * restart: the peer would wait for it until its deadline, and go on to the next evicted one. Returns whether it is due.
   */
  withdrawEvicted(pieces: readonly number[]): boolean {
    this.isRestartDue ||= this.theirs.locatorsOf(pieces).some((locator) => this.ours.listsEvicted(locator));
    return this.isRestartDue;
  }

  /** Takes the turn to send our proofs and restart our list, and returns 0; or returns the time until then. */
  takeTurn(now: number): number {
    return tryTake(this.#ownChanges, 1, now) ? 0 : this.#ownChanges.waitMs(1, now);
  }

  /**
   * New proofs or a restarted list take few bytes, and cost us whole bitfields.
   * @throws RivuletError `protocol-violation` for a flood of them.
   */
  countChange(now: number): void {
    if (!tryTake(this.#changes, 1, now)) throw violation("too many changes of its contents");
  }
}
