import type { PeerId } from "../../base/ids.ts";
import { second } from "../../base/time.ts";
import type { Geometry } from "../../content/geometry.ts";
import { inRun, type PieceRun } from "../../protocol/piece-run.ts";
import type { DuePiece } from "./deadlines.ts";
import { COALESCE_MS, originLeadMs } from "./origin-needs.ts";
import type { PlanContext, Supplier, TransferState } from "./piece-sources.ts";

/** A chunk to request from a peer. */
export interface ChunkRequest {
  readonly peer: PeerId;
  readonly piece: number;
  readonly chunk: number;
}

interface PeerPlanInput {
  readonly transfer: TransferState;
  readonly context: PlanContext;
  /** The earliest due first. */
  readonly due: readonly DuePiece[];
  /** What the same plan requests from the origin. */
  readonly starting: readonly PieceRun[];
  /** Nothing has been on its way for a while: request what peers have, whether they suggested it or not. */
  readonly idle: boolean;
  /** More is wanted than the windows include now. */
  readonly windowed: boolean;
}

/**
 * Chooses which chunks to request from which peers now, and marks them as requested. Each piece comes from one peer, so
 * that a wrong piece has one culprit, with two exceptions: several peers share a piece that is due soon, and in endgame
 * an overdue chunk is requested from a second peer.
 */
export function planPeers(input: PeerPlanInput): ChunkRequest[] {
  const { transfer, due } = input;
  const { suppliers, now } = input.context;
  const { pieces, picker } = transfer;
  const ready = suppliers.filter((supplier) => supplier.serving && supplier.room > 0);
  if (ready.length === 0 || due.length === 0) return [];
  const requests: ChunkRequest[] = [];
  const serving = (peer: PeerId) => suppliers.find((one) => one.peer === peer && one.serving);
  const unrequested = new UnrequestedPieces(input);
  const endgame = new Endgame(input, serving);
  const unfinished: number[] = [];
  pieces.downloads.forEach((download, piece) => {
    if (download.open) unfinished.push(piece);
  });
  const shared = new Set<number>();
  for (const one of due) {
    if (!picker.urgent(one, now)) break;
    // If a shared piece turns out to be wrong, it is fetched again from a single peer.
    if (!pieces.solo(one.piece)) shared.add(one.piece);
  }
  // The fastest peers choose first, because they deliver soonest.
  for (const supplier of ready.sort((a, b) => b.bytesPerSecond - a.bytesPerSecond)) {
    let { room } = supplier;
    const requestChunks = (piece: number) => {
      const download = pieces.begin(piece, supplier.chunkBytes);
      for (let chunk = 0; chunk < download.chunkCount && room > 0; chunk++) {
        if (download.has(chunk) || download.requests(chunk).length > 0) continue;
        download.request(chunk, supplier.peer, now);
        requests.push({ peer: supplier.peer, piece, chunk });
        // A faster peer may have begun the piece with larger chunks.
        room -= Math.ceil(download.chunkLength(chunk) / supplier.chunkBytes);
      }
    };
    for (const piece of unfinished) {
      if (room <= 0) break;
      const download = pieces.download(piece);
      if (!download?.open || !supplier.have.has(piece)) continue;
      // A piece whose sender no longer serves us is free for others.
      if (shared.has(piece) || !download.takenByAnother(supplier.peer, (other) => !!serving(other)))
        requestChunks(piece);
    }
    while (room > 0) {
      const piece = unrequested.best(supplier, (supplier.room - room) * supplier.chunkBytes);
      if (piece === undefined) break;
      requestChunks(piece);
      if (pieces.download(piece)?.open) unfinished.push(piece);
    }
    if (room > 0) requests.push(...endgame.requests(supplier, room));
  }
  return requests;
}

/** With fewer pieces than this we have nothing to give, so the next ones are random (libtorrent: 4). */
const BEGINNER_PIECES = 4;
/** At the front of a window the availability of a piece counts only this much, so that the front arrives sooner. */
const FRONT_SHARE = 1 / 4;
/** How many of its next pieces are left to a running origin fetch, unless that stalls. */
const ORIGIN_LEAD_PIECES = 2;
/** The rest of such a fetch is requested last, and from its end, so that peers and the origin meet in the middle. */
const COVERED_RANK = 1e15;
/** What is due soon is taken from it only by a peer that is this far ahead: a cancelled response goes on for a while. */
const COVERED_MARGIN_MS = second / 4;
/** Suggested pieces come before rare ones. */
const SUGGESTED_RANK = -1e6;

/** A list of due pieces in groups of eight, as bitfields have them, so that they are compared with one at a time. */
class DueIndex {
  static readonly #known = new WeakMap<readonly DuePiece[], DueIndex>();
  /** The first piece of each group, and which of its pieces are due. */
  readonly firsts: number[] = [];
  readonly bits: number[] = [];
  /** Where each piece of each group is in the list. */
  readonly places: number[] = [];
  /** For each piece of the list, the bytes before it. */
  readonly bytesBefore: number[] = [];

  /** A list serves many plans. */
  static of(due: readonly DuePiece[], geometry: Geometry): DueIndex {
    const index = DueIndex.#known.get(due) ?? new DueIndex(due, geometry);
    DueIndex.#known.set(due, index);
    return index;
  }

  constructor(due: readonly DuePiece[], geometry: Geometry) {
    const { firsts, bits, places } = this;
    let bytes = 0;
    for (let at = 0; at < due.length; at++) {
      const { piece } = due[at] as DuePiece;
      this.bytesBefore.push(bytes);
      bytes += geometry.length(piece);
      const bit = piece % 8;
      if (firsts[firsts.length - 1] !== piece - bit) {
        firsts.push(piece - bit);
        bits.push(0);
        places.push(0, 0, 0, 0, 0, 0, 0, 0);
      }
      const group = firsts.length - 1;
      bits[group] = (bits[group] as number) | (0x80 >> bit);
      places[8 * group + bit] = at;
    }
  }
}

/**
 * The missing pieces that were not requested from any peer. There may be thousands in each of fifty plans a second, and
 * a peer has few of them, so only those are ranked.
 */
class UnrequestedPieces {
  readonly #input: PeerPlanInput;
  readonly #index: DueIndex;
  /** The groups of the index with a piece that some peer has and nobody was asked for, and those pieces. */
  readonly #groups: number[] = [];
  readonly #bits: number[] = [];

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

  /** The piece of lowest rank that the peer has; undefined: there is none, or no further piece may be started. */
  best(supplier: Supplier, plannedBytes: number): number | undefined {
    const { have, suggested } = supplier;
    const { transfer, context, idle, due } = this.#input;
    const { picker, pieces, origin } = transfer;
    const { firsts, places } = this.#index;
    const { now } = context;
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
        const at = places[8 * group + bit] as number;
        const one = due[at] as DuePiece;
        // An urgent piece is requested from any peer, whether that one suggested it or not.
        // So is one to prefetch: the peer does not know that we want it.
        const isUrgent = picker.urgent(one, now) && !origin.covering(one.piece);
        const isChoosy = suggested && !isUrgent && one.window.kind !== "prefetch";
        const isSuggested = isChoosy && suggested.has(one.piece);
        if (isChoosy && !isSuggested && !idle) continue;
        const rank = this.#rank(one, at) + (isSuggested ? SUGGESTED_RANK : 0);
        if (rank >= bestRank) continue;
        const peerMs = supplier.deliveryMs(plannedBytes + transfer.geometry.length(one.piece));
        if (this.#isLeftToOrigin(one, at, peerMs)) continue;
        best = one.piece;
        bestRank = rank;
      }
    }
    return best !== undefined && transfer.mayBegin(best, context.otherContents.unverifiedBytes)
      ? best
      : undefined;
  }

  /** `at` is the piece's place among the due ones. */
  #rank(one: DuePiece, at: number): number {
    const { transfer, context, due, windowed } = this.#input;
    const { geometry, pieces, picker, availability } = transfer;
    const { piece } = one;
    if (this.#originNext(piece) !== undefined) return COVERED_RANK - piece;
    // A window that does not reach the end moves on only when its front arrives.
    const weighted = availability.of(piece) * (windowed ? FRONT_SHARE + at / due.length : 1);
    const started = pieces.have.count >= BEGINNER_PIECES;
    return picker.rank(one, { availability: weighted, started, live: geometry.live, now: context.now });
  }

  /** The next piece of the origin fetch that includes this one; undefined: there is none. */
  #originNext(piece: number): number | undefined {
    const { transfer, starting } = this.#input;
    const running = transfer.origin.count > 0 ? transfer.origin.covering(piece) : undefined;
    return running?.next ?? starting.find((run) => inRun(run, piece))?.first;
  }

  /** True when the origin would have sent the piece before a peer that needs `peerMs`, whose bytes would be wasted. */
  #isLeftToOrigin({ piece, dueAt, latestAt, window }: DuePiece, at: number, peerMs: number): boolean {
    const { transfer, context } = this.#input;
    const { geometry, options, origin } = transfer;
    const resource = geometry.resourceOf(piece);
    if (!context.hasOrigin || origin.view(resource).retryAt > context.now) return false;
    if (geometry.resource(resource).sizeBytes <= options.smallResourceBytes) return true;
    const originMs = origin.deliveryMs(this.#index.bytesBefore[at] as number, context);
    const next = this.#originNext(piece);
    if (next === undefined)
      return peerMs > Math.max(originMs, latestAt - originLeadMs(transfer, window) - context.now);
    // The origin's fetch is cancelled where peers deliver what is not due soon.
    const canWait = dueAt - COALESCE_MS > context.now && piece >= next + ORIGIN_LEAD_PIECES;
    return !canWait && peerMs + COVERED_MARGIN_MS > originMs;
  }
}

/** The second peer has to be this many times faster than the first, or it would only send the chunk twice. */
const FASTER = 2;
/** A chunk of a piece that is due this soon is requested from a second peer even before endgame. */
const RESCUE_MS = 2 * second;

/**
 * Requests overdue chunks from a second peer. That costs bytes when both answer, so it is done only when every due
 * piece was requested (BEP 3, and libtorrent's strict mode), or when the origin would have to send the piece otherwise.
 */
class Endgame {
  readonly #input: PeerPlanInput;
  readonly #serving: (peer: PeerId) => Supplier | undefined;
  #answer: boolean | undefined;

  constructor(input: PeerPlanInput, serving: (peer: PeerId) => Supplier | undefined) {
    this.#input = input;
    this.#serving = serving;
  }

  /** The chunks to request from this peer, at most `room`. */
  requests(supplier: Supplier, room: number): ChunkRequest[] {
    const { transfer, due, context } = this.#input;
    const { pieces, options } = transfer;
    const { now } = context;
    const requests: ChunkRequest[] = [];
    for (const { piece, latestAt, window } of due) {
      if (window.kind === "prefetch" || (latestAt - now > RESCUE_MS && !this.#allRequested)) break;
      const download = pieces.download(piece);
      if (!download || pieces.solo(piece) || !supplier.have.has(piece)) continue;
      for (let chunk = 0; chunk < download.chunkCount; chunk++) {
        const pending = download.requests(chunk);
        const [first] = pending;
        if (download.has(chunk) || pending.length !== 1 || !first) continue;
        if (first.peer === supplier.peer || now - first.at < options.endgameAfterMs) continue;
        const rate = this.#serving(first.peer)?.bytesPerSecond ?? 0;
        if (supplier.bytesPerSecond < FASTER * rate) continue;
        if (requests.length >= room) return requests;
        download.request(chunk, supplier.peer, now);
        requests.push({ peer: supplier.peer, piece, chunk });
      }
    }
    return requests;
  }

  /** True when every due piece is on its way, as of the first time that this is needed in a plan. */
  get #allRequested(): boolean {
    const { pieces, origin } = this.#input.transfer;
    this.#answer ??= this.#input.due.every(
      ({ piece }) => pieces.download(piece)?.pending || !pieces.missing(piece) || origin.covering(piece),
    );
    return this.#answer;
  }
}
