import type { ContentId, PeerId } from "../../base/ids.ts";
import { identityOf, scramble } from "../../base/rendezvous.ts";
import type { Bitfield } from "../../content/bitfield.ts";
import type { Geometry } from "../../content/geometry.ts";
import type { OriginSpeed } from "../io.ts";
import type { EngineOptions } from "../options.ts";
import type { OriginFetches } from "./origin-fetches.ts";
import type { Availability, Picker } from "./picker.ts";
import type { Pieces } from "./pieces.ts";
import type { Wants } from "./wants.ts";

/** The transfer of one content, as its plans see it. */
export interface TransferState {
  readonly content: ContentId;
  readonly geometry: Geometry;
  readonly options: EngineOptions;
  readonly picker: Picker;
  readonly pieces: Pieces;
  readonly wants: Wants;
  readonly origin: OriginFetches;
  readonly availability: Availability;
  /** See `ContentTransfer`. */
  mayBegin(piece: number, otherBytes: number): boolean;
}

/** What a plan depends on beside the transfer itself. */
export interface PlanContext {
  readonly now: number;
  readonly self: PeerId;
  readonly suppliers: readonly Supplier[];
  /**
   * The peers that fetch from the origin for the whole swarm, as far as gossip has spread them. If each peer shared the
   * work only with those that it is connected to, a large swarm would need dozens of copies.
   */
  readonly committee: readonly PeerId[];
  /** The number of members in a full committee. */
  readonly maxFetchers: number;
  /** False: plan only what to request from peers. */
  readonly withOrigin: boolean;
  /** Peers that are about to connect, or to send what they have and want. */
  readonly expected: readonly PeerId[];
  /** True while unknown peers may turn up too: a dial, a handshake or an announce is in progress. */
  readonly isDiscovering: boolean;
  /** Until when files wait for these peers at most. */
  readonly discoveryTimeoutAt: number;
  readonly hasOrigin: boolean;
  /** Undefined until it is measured. */
  readonly originSpeed: OriginSpeed | undefined;
  /** What the other contents use of the limits that all contents share. */
  readonly otherContents: { readonly originFetches: number; readonly unverifiedBytes: number };
}

/** A connected peer that has the content open: what it has, and how much may be requested from it now. */
export interface Supplier {
  readonly peer: PeerId;
  readonly have: Bitfield;
  /** It serves us and answers: it neither chokes us nor is snubbed. */
  readonly serving: boolean;
  /** It may serve us, now or later: it is not snubbed. */
  readonly promising: boolean;
  /** How many more chunks may be requested from it now. */
  readonly room: number;
  readonly chunkBytes: number;
  /** What it delivers to us; 0 before anything was measured. */
  readonly bytesPerSecond: number;
  /** The pieces that it prefers to send us, if it has a preference: other peers get the rest, and pass it on to us. */
  readonly suggested: ReadonlySet<number> | undefined;
  /** How long it is expected to take for this many bytes after those that it owes. */
  deliveryMs(bytes: number): number;
  /** True when it wants the piece itself, and may pass it on to us afterwards. */
  wants(piece: number): boolean;
  /** True when it is fetching the piece from the origin, and will pass it on to us. */
  fetches(piece: number): boolean;
}

/**
 * Where a missing piece may come from. `coming`: a peer is sending it. `held`: a peer has it. `fetched`: a peer is
 * fetching it from the origin. `duty`: another peer is on duty to do so. `unknown`: a peer that is not connected yet
 * may have it. `none`: only the origin.
 */
export type ExpectedSource = "coming" | "held" | "fetched" | "duty" | "unknown" | "none";

/** True when a known peer may send the piece. */
export function isKnownPeer(prospect: ExpectedSource): boolean {
  return prospect !== "none" && prospect !== "unknown";
}

/** Tells whether it is worth waiting for peers to send a missing piece. */
export class PieceSources {
  readonly #transfer: TransferState;
  readonly #context: PlanContext;
  readonly #promising: readonly Supplier[];
  #cachedAssignment: OriginAssignment | undefined;

  constructor(transfer: TransferState, context: PlanContext) {
    this.#transfer = transfer;
    this.#context = context;
    this.#promising = context.suppliers.filter((supplier) => supplier.promising);
  }

  prospect(piece: number): ExpectedSource {
    if (this.#transfer.pieces.download(piece)?.pending) return "coming";
    if (this.#held(piece)) return "held";
    if (this.#promising.some((supplier) => supplier.fetches(piece))) return "fetched";
    if (this.rank(piece) > 0) return "duty";
    return this.#context.isDiscovering ? "unknown" : "none";
  }

  /** True when a peer that has the piece is expected to deliver it within this time. */
  deliversWithin(piece: number, ms: number): boolean {
    const bytes = this.#transfer.geometry.length(piece);
    return this.#promising.some((supplier) => supplier.have.has(piece) && supplier.deliveryMs(bytes) <= ms);
  }

  /** How many peers are on duty for the piece before us; 0: it is ours to fetch. */
  rank(piece: number): number {
    return this.#promising.length === 0 ? 0 : this.#duty.rank(piece);
  }

  /** True when an expected peer will be on duty for the piece before us. */
  expects(piece: number): boolean {
    return this.#context.expected.length > 0 && this.#duty.expects(piece);
  }

  /** True when a peer that is fetching the same piece now is to continue, and we are to stop. */
  yields(piece: number): boolean {
    return this.#duty.outranked(piece);
  }

  /** What all peers together deliver to us; undefined before anything was measured. */
  get bytesPerSecond(): number | undefined {
    let sum = 0;
    for (const { bytesPerSecond } of this.#promising) sum += bytesPerSecond;
    return sum > 0 ? sum : undefined;
  }

  get #duty(): OriginAssignment {
    this.#cachedAssignment ??= new OriginAssignment(this.#transfer, this.#context, this.#promising);
    return this.#cachedAssignment;
  }

  #held(piece: number): boolean {
    if (this.#transfer.availability.of(piece) === 0) return false;
    // The count includes snubbed peers: only if there are any, each peer has to be looked at.
    if (this.#promising.length === this.#context.suppliers.length) return true;
    return this.#promising.some(({ have }) => have.has(piece));
  }
}

/**
 * Who fetches a piece from the origin when no peer has it: rendezvous hashing (Thaler and Ravishankar 1998). Every peer
 * computes the same weight for each peer and block of pieces. The peer of the highest weight is on duty, and the next
 * ones are its backups, in that order. This needs no messages, and a peer that leaves affects only its own blocks.
 */
class OriginAssignment {
  readonly #transfer: TransferState;
  readonly #identity: number;
  /** False when a full committee does the work without us: then we come after all its members. */
  readonly #isMember: boolean;
  readonly #suppliers: readonly Supplier[];
  /** Those of them that share the work. */
  readonly #rivals: readonly { readonly supplier: Supplier; readonly identity: number }[];
  /** The identities of committee members that we are not connected to. */
  readonly #distant: readonly number[];
  /** The identities of peers that are about to connect. */
  readonly #expected: readonly number[];
  /** For each block that was looked up: which connected peers, and how many distant ones, come before us. */
  readonly #blocks = new Map<number, { readonly near: readonly Supplier[]; readonly far: number }>();

  constructor(transfer: TransferState, context: PlanContext, suppliers: readonly Supplier[]) {
    const { content } = transfer;
    const { self, committee } = context;
    this.#transfer = transfer;
    this.#identity = identityOf(self, content);
    this.#suppliers = suppliers;
    const members = new Set(committee);
    // Until the committee is full, all peers that want the content are members.
    const full = members.size >= context.maxFetchers;
    this.#isMember = !full || members.has(self);
    const rivals = suppliers.filter(({ peer }) => !full || members.has(peer));
    this.#rivals = rivals.map((supplier) => ({ supplier, identity: identityOf(supplier.peer, content) }));
    for (const { peer } of context.suppliers) members.delete(peer);
    members.delete(self);
    this.#distant = Array.from(members, (peer) => identityOf(peer, content));
    this.#expected = context.expected.map((peer) => identityOf(peer, content));
  }

  /** How many peers come before us. */
  rank(piece: number): number {
    const { near, far } = this.#before(this.#blockOf(piece));
    let rank = far;
    for (const supplier of near) if (supplier.wants(piece)) rank++;
    return rank;
  }

  /** True when a peer that is about to connect will come before us. */
  expects(piece: number): boolean {
    const block = this.#blockOf(piece);
    const own = assignmentWeight(this.#identity, block);
    return this.#expected.some((identity) => assignmentWeight(identity, block) > own);
  }

  /** True when a connected peer that is fetching the piece comes before us, whether or not it is a member. */
  outranked(piece: number): boolean {
    const block = this.#blockOf(piece);
    const own = assignmentWeight(this.#identity, block);
    return this.#suppliers.some(
      (supplier) =>
        supplier.fetches(piece) &&
        assignmentWeight(identityOf(supplier.peer, this.#transfer.content), block) > own,
    );
  }

  /** The first piece of the block that the piece is in. */
  #blockOf(piece: number): number {
    const { geometry, options } = this.#transfer;
    const resource = geometry.resourceOf(piece);
    const { first } = geometry.piecesOf(resource);
    const { pieceBytes } = geometry.resource(resource);
    const perBlock = Math.max(1, Math.floor(options.assignmentBlockBytes / pieceBytes));
    return first + Math.floor((piece - first) / perBlock) * perBlock;
  }

  #before(block: number): { readonly near: readonly Supplier[]; readonly far: number } {
    let before = this.#blocks.get(block);
    if (!before) {
      const own = this.#isMember ? assignmentWeight(this.#identity, block) : -1;
      const heavier = (identity: number) => assignmentWeight(identity, block) > own;
      before = {
        near: this.#rivals.filter(({ identity }) => heavier(identity)).map(({ supplier }) => supplier),
        far: this.#distant.filter(heavier).length,
      };
      this.#blocks.set(block, before);
    }
    return before;
  }
}

/**
 * The weight of a peer for a block: the same number on every peer, and unrelated for neighbouring blocks. Two peers of
 * the same weight have the same identity, and are both on duty.
 */
export function assignmentWeight(identity: number, block: number): number {
  return scramble(Math.imul(identity ^ block, 0x9e3779b1));
}
