import type { ContentId, PeerId } from "../../base/ids.ts";
import { identityOf, scramble } from "../../base/rendezvous.ts";
import type { Bitfield } from "../../content/bitfield.ts";
import type { Geometry } from "../../content/geometry.ts";
import type { Resource } from "../../content/manifest.ts";
import { fileLocator } from "../../protocol/knowledge.ts";
import type { OriginSpeed } from "../io.ts";
import type { EngineOptions } from "../options.ts";
import { blockOf, type ExpectedBlocks } from "./expected-blocks.ts";
import type { OriginFetches } from "./origin-fetches.ts";
import type { Availability, Picker } from "./picker.ts";
import type { Pieces } from "./pieces.ts";
import type { Wants } from "./wants.ts";

/** One content's transfer, as seen by the planners. */
export interface TransferState {
  readonly content: ContentId;
  readonly geometry: Geometry;
  readonly options: EngineOptions;
  readonly picker: Picker;
  readonly pieces: Pieces;
  readonly wants: Wants;
  readonly origin: OriginFetches;
  readonly availability: Availability;
  readonly expected: ExpectedBlocks;
  /** See `ContentTransfer`. */
  mayBegin(piece: number, otherBytes: number): boolean;
}

/** The planners' inputs from outside the transfer. */
export interface PlanContext {
  readonly now: number;
  readonly self: PeerId;
  readonly suppliers: readonly Supplier[];
  /**
   * The origin fetchers: the peers that fetch from the origin for the whole swarm, as known from gossip. If each peer
   * split the work only with its neighbours, a large swarm would fetch dozens of copies.
   */
  readonly fetchers: readonly PeerId[];
  /** The size of a full set of origin fetchers. */
  readonly maxFetchers: number;
  /** A live stream is being played, and its audience is not known to be small. */
  readonly mayBeLargeAudience: boolean;
  /** If false, plan only the requests to peers. */
  readonly withOrigin: boolean;
  /** Peers that are being dialled, or are connected and have not sent their interest yet. */
  readonly pendingPeers: readonly PeerId[];
  /** True while new peers may appear: a dial, a handshake or an announce is in progress. */
  readonly isDiscovering: boolean;
  /** When files stop waiting for them. */
  readonly discoveryTimeoutAt: number;
  readonly hasOrigin: boolean;
  /** This peer may upload. */
  readonly uploads: boolean;
  /** Undefined until it is measured. */
  readonly originSpeed: OriginSpeed | undefined;
  /** The other contents' usage of the limits that all contents share. */
  readonly otherContents: { readonly originFetches: number; readonly unverifiedBytes: number };
}

/** A connected peer that has opened the content, as seen by the planners. */
export interface Supplier {
  readonly peer: PeerId;
  readonly have: Bitfield;
  /** We can request from it: it has unchoked us, and is not snubbed. */
  readonly serving: boolean;
  /** It is not snubbed and has not refused us, so it may serve us now or soon. */
  readonly responsive: boolean;
  /** False if it takes no part in our origin assignment: we rank by a manifest's piece numbers, and it has others. */
  readonly isRanked: boolean;
  /** How many more chunks may be requested from it now. */
  readonly freeSlots: number;
  readonly chunkBytes: number;
  /** It compresses its chunks. */
  readonly usesGzip: boolean;
  /** Its measured throughput to us; 0 until measured. */
  readonly bytesPerSecond: number;
  /** The pieces that it suggests, if it is super-seeding. The rest is meant to reach us through other peers. */
  readonly suggested: ReadonlySet<number> | undefined;
  /** The plain size of its chunks of a file, which is larger if they compress. */
  chunkBytesOf(file: Resource): number;
  /** The expected time for it to send this many bytes after its pending requests. */
  deliveryMs(bytes: number): number;
  /** True if it wants the piece too, and may forward it to us later. */
  wants(piece: number): boolean;
  /** True if it is fetching the piece from the origin, and will forward it to us. */
  fetches(piece: number): boolean;
}

/**
 * Where a missing piece is expected to come from:
 *
 * - `downloading`: it is already requested from a peer.
 * - `on-peer`: a connected peer has it.
 * - `peer-fetching`: a peer is fetching it from the origin, or its block of a segment is left to other viewers.
 * - `peer-assigned`: another peer is assigned to fetch it from the origin.
 * - `undiscovered`: a peer that is not connected yet may have it.
 * - `origin-only`: there is no other source, or its download has fallen behind.
 */
export type ExpectedSource =
  "downloading" | "on-peer" | "peer-fetching" | "peer-assigned" | "undiscovered" | "origin-only";

/** True if a known peer may send the piece. */
export function isKnownPeer(source: ExpectedSource): boolean {
  return source !== "origin-only" && source !== "undiscovered";
}

/** Finds the expected source of each missing piece, which decides whether it waits for peers. */
export class PieceSources {
  readonly #transfer: TransferState;
  readonly #context: PlanContext;
  readonly #responsive: readonly Supplier[];
  #cachedAssignment: OriginAssignment | undefined;

  constructor(transfer: TransferState, context: PlanContext) {
    this.#transfer = transfer;
    this.#context = context;
    this.#responsive = context.suppliers.filter((supplier) => supplier.responsive);
  }

  sourceOf(piece: number): ExpectedSource {
    const { pieces, wants, origin } = this.#transfer;
    if (pieces.download(piece)?.pending) return "downloading";
    if (wants.isLeftToOrigin(piece) && !origin.hasErrors) return "origin-only";
    if (this.#isOnPeer(piece)) return "on-peer";
    if (
      this.#context.now < this.expectedUntil(piece) ||
      this.#responsive.some((supplier) => supplier.fetches(piece))
    )
      return "peer-fetching";
    if (this.rank(piece) > 0) return "peer-assigned";
    return this.#context.isDiscovering ? "undiscovered" : "origin-only";
  }

  /** Until when the piece's block is expected to spread through the swarm. */
  expectedUntil(piece: number): number {
    const { geometry, wants, expected } = this.#transfer;
    if (!(wants.playing || geometry.isBroadcast) || this.#responsive.length === 0) return 0;
    return expected.until(blockOf(geometry, piece));
  }

  /** True if a peer that has the piece is expected to deliver it within this time. */
  deliversWithin(piece: number, ms: number): boolean {
    const bytes = this.#transfer.geometry.length(piece);
    return this.#responsive.some((supplier) => supplier.have.has(piece) && supplier.deliveryMs(bytes) <= ms);
  }

  /** Our rank in the piece's origin assignment: how many peers come before us. At 0 it is ours to fetch. */
  rank(piece: number): number {
    const { geometry, wants } = this.#transfer;
    // Live viewers take turns by their uplinks instead.
    return this.#responsive.length === 0 || (geometry.isBroadcast && (wants.playing || wants.size === 0))
      ? 0
      : this.#assignment.rank(piece);
  }

  /** True if a peer that is fetching the same piece outranks us, so that we should cancel. */
  yields(piece: number): boolean {
    return this.#assignment.outranked(piece);
  }

  /** The total throughput from all peers; undefined until measured. */
  get bytesPerSecond(): number | undefined {
    let sum = 0;
    for (const { bytesPerSecond } of this.#responsive) sum += bytesPerSecond;
    return sum > 0 ? sum : undefined;
  }

  get #assignment(): OriginAssignment {
    this.#cachedAssignment ??= new OriginAssignment(
      this.#transfer,
      this.#context,
      this.#responsive.filter(({ isRanked }) => isRanked),
    );
    return this.#cachedAssignment;
  }

  #isOnPeer(piece: number): boolean {
    if (this.#transfer.availability.of(piece) === 0) return false;
    // Availability includes unresponsive peers, so check each peer only if there are any.
    if (this.#responsive.length === this.#context.suppliers.length) return true;
    return this.#responsive.some(({ have }) => have.has(piece));
  }
}

/**
 * Origin assignment: which peer fetches a piece that no peer has. It uses rendezvous hashing (Thaler and Ravishankar
 * 1998): every peer computes the same weight for each peer and block. The heaviest peer is assigned, and the next ones
 * are its backups. This needs no messages, and a peer that leaves affects only its own blocks.
 *
 * Peers of a manifest name a block by content id and piece number. Private contents have neither in common, and name it
 * by its file's Merkle root and its position there.
 */
class OriginAssignment {
  readonly #transfer: TransferState;
  readonly #identity: number;
  /** False if the set of origin fetchers is full without us. We then rank below all of them. */
  readonly #isMember: boolean;
  readonly #suppliers: readonly Supplier[];
  readonly #connectedFetchers: readonly { readonly supplier: Supplier; readonly identity: number }[];
  /** The identities of the origin fetchers that we are not connected to. */
  readonly #unconnectedFetchers: readonly number[];
  /** Cache by block: the connected peers that outrank us, and the number of unconnected ones. */
  readonly #blocks = new Map<
    number,
    { readonly connected: readonly Supplier[]; readonly unconnected: number }
  >();

  constructor(transfer: TransferState, context: PlanContext, suppliers: readonly Supplier[]) {
    const { self, fetchers } = context;
    this.#transfer = transfer;
    this.#identity = this.#identityOf(self);
    this.#suppliers = suppliers;
    const members = new Set(fetchers);
    // Until the set is full, every peer that wants the content is an origin fetcher.
    const full = members.size >= context.maxFetchers;
    this.#isMember = !full || members.has(self);
    const connectedFetchers = suppliers.filter(({ peer }) => !full || members.has(peer));
    this.#connectedFetchers = connectedFetchers.map((supplier) => ({
      supplier,
      identity: this.#identityOf(supplier.peer),
    }));
    for (const { peer } of context.suppliers) members.delete(peer);
    members.delete(self);
    this.#unconnectedFetchers = Array.from(members, (peer) => this.#identityOf(peer));
  }

  /** How many peers outrank us. A segment goes with its first block, so that it is one request. */
  rank(piece: number): number {
    const block = this.#blockOf(this.#transfer.wants.segmentStart(piece) ?? piece);
    const { connected, unconnected } = this.#before(block);
    let rank = unconnected;
    for (const supplier of connected) if (supplier.wants(piece)) rank++;
    return rank;
  }

  /**
   * True if a connected peer that is fetching the piece outranks us, whether or not it is an origin fetcher. All peers compare the
   * piece's own block here. Otherwise two peers could both cancel.
   */
  outranked(piece: number): boolean {
    const block = this.#blockOf(piece);
    const own = assignmentWeight(this.#identity, block);
    return this.#suppliers.some(
      (supplier) => supplier.fetches(piece) && assignmentWeight(this.#identityOf(supplier.peer), block) > own,
    );
  }

  #identityOf(peer: PeerId): number {
    const { geometry, content } = this.#transfer;
    return identityOf(peer, geometry.isPrivate ? undefined : content);
  }

  /** The name of the block that the piece is in. A file that the origin compresses, or sends only whole, is one block. */
  #blockOf(piece: number): number {
    const { geometry, options, origin, wants } = this.#transfer;
    const resource = geometry.resourceOf(piece);
    const { first } = geometry.piecesOf(resource);
    const file = geometry.resource(resource);
    const perBlock = Math.max(1, Math.floor(options.assignmentBlockBytes / file.pieceBytes));
    const isOneBlock = origin.status(resource).compressed || wants.isWholeOnly(resource);
    const at = isOneBlock ? 0 : Math.floor((piece - first) / perBlock) * perBlock;
    return (geometry.isPrivate ? fileLocator(file) : first) + at;
  }

  #before(block: number): { readonly connected: readonly Supplier[]; readonly unconnected: number } {
    let before = this.#blocks.get(block);
    if (!before) {
      const own = this.#isMember ? assignmentWeight(this.#identity, block) : -1;
      const heavier = (identity: number) => assignmentWeight(identity, block) > own;
      before = {
        connected: this.#connectedFetchers
          .filter(({ identity }) => heavier(identity))
          .map(({ supplier }) => supplier),
        unconnected: this.#unconnectedFetchers.filter(heavier).length,
      };
      this.#blocks.set(block, before);
    }
    return before;
  }
}

/**
 * A peer's weight for a block: the same on every peer, and uncorrelated between adjacent blocks. Two peers of equal
 * weight have the same identity, and are both assigned.
 */
export function assignmentWeight(identity: number, block: number): number {
  return scramble(Math.imul(identity ^ block, 0x9e3779b1));
}
