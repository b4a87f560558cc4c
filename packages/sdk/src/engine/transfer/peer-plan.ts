import type { PeerId } from "../../base/ids.ts";
import { second } from "../../base/time.ts";
import type { Geometry } from "../../content/geometry.ts";
import { inRun, type PieceRun } from "../../protocol/piece-run.ts";
import { compressionRatio, tailOnPeers } from "./compressed-origin.ts";
import type { DuePiece } from "./deadlines.ts";
import { liveOrder } from "./live-order.ts";
import { COALESCE_MS, isSmall, originLeadMs } from "./origin-needs.ts";
import type { PlanContext, Supplier, TransferState } from "./piece-sources.ts";
import { MAX_LEAD_MS } from "./segment-deadline.ts";

/** A chunk to request from a peer. */
export interface ChunkRequest {
  readonly peer: PeerId;
  readonly piece: number;
  readonly chunk: number;
}

interface PeerPlanInput {
  readonly transfer: TransferState;
  readonly context: PlanContext;
  /** Earliest deadline first. */
  readonly due: readonly DuePiece[];
  /** What the same plan requests from the origin. */
  readonly starting: readonly PieceRun[];
  /** Nothing has been in flight for a while, so request even pieces that were not suggested. */
  readonly idle: boolean;
}

/**
 * Chooses which chunks to request from which peers, and marks them as requested. Each piece comes from one peer, so
 * that a corrupt piece identifies its sender. The exception: several peers share an urgent piece.
 */
export function planPeers(input: PeerPlanInput): ChunkRequest[] {
  const { transfer, due } = input;
  const { suppliers, now } = input.context;
  const { geometry, pieces, picker } = transfer;
  const ready = suppliers.filter((supplier) => supplier.serving && supplier.freeSlots > 0);
  if (ready.length === 0 || due.length === 0) return [];
  const requests: ChunkRequest[] = [];
  const serving = (peer: PeerId) => suppliers.some((one) => one.peer === peer && one.serving);
  const unrequested = new UnrequestedPieces(input);
  const unfinished: number[] = [];
  pieces.downloads.forEach((download, piece) => {
    if (download.open) unfinished.push(piece);
  });
  const shared = new Set<number>();
  for (const one of due) {
    if (!picker.urgent(one, now)) break;
    // If a shared piece turns out corrupt, it is refetched from a single peer.
    if (!pieces.needsSingleSender(one.piece)) shared.add(one.piece);
  }
  // The fastest peers choose first, because they deliver soonest.
  for (const supplier of ready.sort((a, b) => b.bytesPerSecond - a.bytesPerSecond)) {
    let { freeSlots } = supplier;
    const requestChunks = (piece: number) => {
      const chunkBytes = supplier.chunkBytesOf(geometry.resource(geometry.resourceOf(piece)));
      const download = pieces.begin(piece, chunkBytes);
      for (let chunk = 0; chunk < download.chunkCount && freeSlots > 0; chunk++) {
        if (download.has(chunk) || download.isRequested(chunk)) continue;
        download.request(chunk, supplier.peer);
        requests.push({ peer: supplier.peer, piece, chunk });
        // A faster peer may have started the piece with larger chunks.
        freeSlots -= Math.ceil(download.chunkLength(chunk) / chunkBytes);
      }
    };
    for (const piece of unfinished) {
      if (freeSlots <= 0) break;
      const download = pieces.download(piece);
      if (!download?.open || !supplier.have.has(piece)) continue;
      if (unrequested.isOvertaken(piece, supplier.deliveryMs(download.openBytes))) continue;
      // A piece whose sender no longer serves us is free for others.
      if (shared.has(piece) || !download.takenByAnother(supplier.peer, serving)) requestChunks(piece);
    }
    while (freeSlots > 0) {
      const piece = unrequested.best(supplier, (supplier.freeSlots - freeSlots) * supplier.chunkBytes);
      if (piece === undefined) break;
      requestChunks(piece);
      if (pieces.download(piece)?.open) unfinished.push(piece);
    }
  }
  return requests;
}

/** How many of its next pieces are reserved for a running origin request, unless it stalls. */
const ORIGIN_RESERVED_PIECES = 2;
/** The rest of that request ranks last and in reverse, so that peers and the origin meet in the middle. */
const COVERED_RANK = 1e15;
/** A peer takes a piece that is due soon from the origin only if it is this much faster: cancelling takes time. */
const COVERED_MARGIN_MS = second / 4;
/** Suggested pieces come before rare ones. */
const SUGGESTED_RANK = -1e6;

/** The due pieces in groups of eight, like a bitfield, so that they can be matched a byte at a time. */
class DueIndex {
  static readonly #known = new WeakMap<readonly DuePiece[], DueIndex>();
  /** The first piece of each group, and which of its pieces are due. */
  readonly firsts: number[] = [];
  readonly bits: number[] = [];
  /** For each piece of each group, its position in the due list. */
  readonly positions: number[] = [];
  /** For each piece of the list, the bytes before it. */
  readonly bytesBefore: number[] = [];

  /** Cached, because one list serves many plans. */
  static of(due: readonly DuePiece[], geometry: Geometry): DueIndex {
    const index = DueIndex.#known.get(due) ?? new DueIndex(due, geometry);
    DueIndex.#known.set(due, index);
    return index;
  }

  constructor(due: readonly DuePiece[], geometry: Geometry) {
    const { firsts, bits, positions } = this;
    let bytes = 0;
    for (let at = 0; at < due.length; at++) {
      const { piece } = due[at] as DuePiece;
      this.bytesBefore.push(bytes);
      bytes += geometry.length(piece);
      const bit = piece % 8;
      if (firsts[firsts.length - 1] !== piece - bit) {
        firsts.push(piece - bit);
        bits.push(0);
        positions.push(0, 0, 0, 0, 0, 0, 0, 0);
      }
      const group = firsts.length - 1;
      bits[group] = (bits[group] as number) | (0x80 >> bit);
      positions[8 * group + bit] = at;
    }
  }
}

/**
 * The missing pieces that no peer has a request for. There may be thousands, in each of fifty plans a second. A peer
 * usually has few of them, so only those are ranked.
 */
class UnrequestedPieces {
  readonly #input: PeerPlanInput;
  readonly #index: DueIndex;
  /** The groups with an unrequested piece that some peer has, and the bits of those pieces. */
  readonly #groups: number[] = [];
  readonly #bits: number[] = [];
  /** Caches `tailOnPeers` by resource. */
  readonly #tails = new Map<number, number>();

  constructor(input: PeerPlanInput) {
    this.#input = input;
    this.#index = DueIndex.of(input.due, input.transfer.geometry);
    const { pieces, availability } = input.transfer;
    const { firsts, bits } = this.#index;
    for (let group = 0; group < firsts.length; group++) {
      const first = firsts[group] as number;
      const open = (bits[group] as number) & availability.any.eight(first) & ~pieces.begun.eight(first);
      if (open === 0) continue;
      this.#groups.push(group);
      this.#bits.push(open);
    }
  }

  /** The peer's best-ranked piece; undefined if it has none, or no further piece may be started. */
  best(supplier: Supplier, plannedBytes: number): number | undefined {
    const { have, suggested } = supplier;
    const { transfer, context, idle, due } = this.#input;
    const { picker, pieces, origin } = transfer;
    const { firsts, positions } = this.#index;
    const { now } = context;
    const order = transfer.geometry.isBroadcast ? liveOrder(transfer, context, supplier) : undefined;
    let best: number | undefined;
    let bestRank = Number.POSITIVE_INFINITY;
    for (let i = 0; i < this.#groups.length; i++) {
      const group = this.#groups[i] as number;
      const first = firsts[group] as number;
      let bits = (this.#bits[i] as number) & have.eight(first);
      if (bits !== 0) bits &= ~pieces.begun.eight(first);
      while (bits !== 0) {
        const bit = Math.clz32(bits) - 24;
        bits ^= 0x80 >> bit;
        const at = positions[8 * group + bit] as number;
        const one = due[at] as DuePiece;
        // Urgent pieces ignore suggestions. So do prefetched ones, because the peer does not know that we want them.
        const isUrgent = picker.urgent(one, now) && !origin.covering(one.piece);
        const followsSuggestions = suggested && !isUrgent && one.window.kind !== "prefetch";
        const isSuggested = followsSuggestions && suggested.has(one.piece);
        if (followsSuggestions && !isSuggested && !idle) continue;
        const rank = this.#rank(one, order) + (isSuggested ? SUGGESTED_RANK : 0);
        if (rank >= bestRank) continue;
        const peerMs = supplier.deliveryMs(plannedBytes + transfer.geometry.length(one.piece));
        if (this.#isLeftToStream(one, supplier, peerMs) ?? this.#isLeftToOrigin(one, at, peerMs)) continue;
        best = one.piece;
        bestRank = rank;
      }
    }
    return best !== undefined && transfer.mayBegin(best, context.otherContents.unverifiedBytes)
      ? best
      : undefined;
  }

  /** True for a begun piece of a segment that the origin will send first. On a slow link its rest would delay the segment. */
  isOvertaken(piece: number, peerMs: number): boolean {
    const { transfer, context } = this.#input;
    const next = transfer.wants.playing && !context.mayBeLargeAudience ? this.#originNext(piece) : undefined;
    if (next === undefined) return false;
    const originMs = transfer.origin.deliveryMs((piece + 1 - next) * transfer.geometry.length(next), context);
    return peerMs + COVERED_MARGIN_MS > originMs;
  }

  #rank(one: DuePiece, order: ((one: DuePiece) => number) | undefined): number {
    const { transfer, context } = this.#input;
    const { picker, availability } = transfer;
    const { piece } = one;
    if (this.#originNext(piece) !== undefined) return COVERED_RANK - piece;
    return picker.rank(one, { availability: order?.(one) ?? availability.of(piece), now: context.now });
  }

  /** The next piece of the origin request that includes this piece; undefined if there is none. */
  #originNext(piece: number): number | undefined {
    const { transfer, starting } = this.#input;
    const running = transfer.origin.count > 0 ? transfer.origin.covering(piece) : undefined;
    return running?.next ?? starting.find((run) => inRun(run, piece))?.first;
  }

  /**
   * Undefined unless a compressed stream is bringing the piece. A peer would then only take bandwidth from it, unless
   * it compresses too, and lets the stream end sooner. Beside a stalled stream, any piece helps.
   */
  #isLeftToStream({ piece, window }: DuePiece, supplier: Supplier, peerMs: number): boolean | undefined {
    const next = window.stream && this.#originNext(piece);
    if (next === undefined) return undefined;
    const { transfer, context } = this.#input;
    const { geometry, origin } = transfer;
    if (origin.deliveryMs(0, context) >= MAX_LEAD_MS) return false;
    const resource = geometry.resourceOf(piece);
    const tail = this.#tails.get(resource) ?? tailOnPeers(transfer, resource);
    this.#tails.set(resource, tail);
    if (!supplier.usesGzip || !window.stream?.hasTail || piece < tail) return true;
    const bytes = (piece - next) * geometry.length(next) * (compressionRatio(transfer, resource) ?? 1);
    return piece < next + ORIGIN_RESERVED_PIECES || peerMs > origin.deliveryMs(bytes, context);
  }

  /** True if the origin would send the piece before a peer that needs `peerMs`, which would waste the peer's upload. */
  #isLeftToOrigin(one: DuePiece, at: number, peerMs: number): boolean {
    const { piece, dueAt, window } = one;
    const { transfer, context } = this.#input;
    const { geometry, origin } = transfer;
    const resource = geometry.resourceOf(piece);
    if (window.kind === "prefetch") return this.#originNext(piece) !== undefined;
    if (!context.hasOrigin) return false;
    const { stale, retryAt } = origin.status(resource);
    if (stale || retryAt > context.now) return false;
    if (isSmall(transfer, piece)) return true;
    if (window.peersFirstMs) return false;
    if (transfer.wants.isLeftToOrigin(piece) && origin.deliveryMs(0, context) < MAX_LEAD_MS) return true;
    const originMs = origin.deliveryMs(this.#index.bytesBefore[at] as number, context);
    const next = this.#originNext(piece);
    if (next === undefined) return peerMs > Math.max(originMs, this.#fallbackAt(one) - context.now);
    // Peers may take pieces that are not due soon; the origin request is then cancelled there.
    const canWait = dueAt - COALESCE_MS > context.now && piece >= next + ORIGIN_RESERVED_PIECES;
    return !canWait && peerMs + COVERED_MARGIN_MS > originMs;
  }

  /** When the origin takes a piece over from a peer. A segment's unfinished pieces fall back together, which takes longer than one. */
  #fallbackAt({ piece, latestAt, window }: DuePiece): number {
    const { transfer } = this.#input;
    const others = window.kind === "playing" ? transfer.pieces.downloads.size : 0;
    const othersMs = (others * transfer.geometry.length(piece) * second) / window.bytesPerSecond;
    return latestAt - originLeadMs(transfer, window) - othersMs;
  }
}
