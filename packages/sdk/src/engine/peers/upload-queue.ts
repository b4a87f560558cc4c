import type { ContentId } from "../../base/ids.ts";

/** A request of the peer that is to be served. */
export interface UploadRequest {
  readonly request: number;
  readonly content: ContentId;
  readonly piece: number;
  readonly offset: number;
  readonly length: number;
  /** When it arrived. */
  readonly at: number;
}

/** What the peer requested of one piece, in the order of arrival. */
interface PieceRequests {
  readonly content: ContentId;
  readonly piece: number;
  requests: UploadRequest[];
}

/** The requests of one peer: those that wait, grouped by piece, and those that are being read from the store. */
export class UploadQueue {
  readonly #limit: number;
  #pieces: PieceRequests[] = [];
  /** The last piece that something was read of. */
  #started: PieceRequests | undefined;
  #waiting = 0;
  readonly #reading = new Map<number, UploadRequest>();
  /** Those whose file is being checked. */
  #held: UploadRequest[] = [];

  constructor(limit: number) {
    this.#limit = limit;
  }

  get size(): number {
    return this.#waiting + this.#reading.size + this.#held.length;
  }

  get waiting(): number {
    return this.#waiting;
  }

  get waitingBytes(): number {
    let bytes = 0;
    for (const { requests } of this.#pieces) for (const { length } of requests) bytes += length;
    return bytes;
  }

  get reading(): number {
    return this.#reading.size;
  }

  /** The request that `next` would return. */
  get front(): UploadRequest | undefined {
    return this.#pieces[0]?.requests[0];
  }

  /** False when the queue is full. */
  push(request: UploadRequest): boolean {
    if (this.size >= this.#limit) return false;
    const { content, piece } = request;
    const same = this.#pieces.find((one) => one.piece === piece && one.content === content);
    if (same) same.requests.push(request);
    else this.#pieces.push({ content, piece, requests: [request] });
    this.#waiting++;
    return true;
  }

  /** Sets a request aside until `release`. False when the queue is full. */
  hold(request: UploadRequest): boolean {
    return this.size < this.#limit && this.#held.push(request) > 0;
  }

  /** Removes and returns the requests that were set aside. */
  release(): UploadRequest[] {
    return this.#held.splice(0);
  }

  /** Takes the next request, which is to be read from the store. */
  next(): UploadRequest | undefined {
    const [front] = this.#pieces;
    const request = front?.requests.shift();
    if (!front || !request) return undefined;
    this.#started = front;
    this.#waiting--;
    this.#reading.set(request.request, request);
    if (front.requests.length === 0) this.#pieces.shift();
    return request;
  }

  /** The read is done. Returns its request; undefined when the peer has cancelled it. */
  finishRead(request: number): UploadRequest | undefined {
    const found = this.#reading.get(request);
    this.#reading.delete(request);
    return found;
  }

  cancel(request: number): void {
    this.#keep((waiting) => waiting.request !== request);
    this.#reading.delete(request);
  }

  /**
   * Removes and returns the requests for the chosen contents that arrived before this time, except those of the piece
   * that was started.
   */
  shed(before: number, chosen: (content: ContentId) => boolean = () => true): UploadRequest[] {
    const old: UploadRequest[] = [];
    for (const one of this.#pieces) {
      if (one === this.#started) continue;
      for (const request of one.requests) if (request.at < before && chosen(one.content)) old.push(request);
    }
    if (old.length > 0) this.#keep((request) => !old.includes(request));
    return old;
  }

  /** Removes all requests for a content. They need no response, because the peer is sent `close`. */
  drop(content: ContentId): void {
    this.#keep((waiting) => waiting.content !== content);
    for (const [request, reading] of this.#reading) {
      if (reading.content === content) this.#reading.delete(request);
    }
  }

  /** Removes and returns all requests. */
  drain(): UploadRequest[] {
    const all = [...this.#reading.values(), ...this.#pieces.flatMap(({ requests }) => requests)];
    this.#reading.clear();
    this.#pieces = [];
    this.#waiting = 0;
    return [...all, ...this.release()];
  }

  #keep(kept: (request: UploadRequest) => boolean): void {
    this.#held = this.#held.filter(kept);
    this.#waiting = 0;
    for (const one of this.#pieces) {
      one.requests = one.requests.filter(kept);
      this.#waiting += one.requests.length;
    }
    this.#pieces = this.#pieces.filter(({ requests }) => requests.length > 0);
  }
}

/** Decides whose request is read next. */
export interface UploadScheduler {
  next<One extends ServedPeer>(waiting: Iterable<One>, now: number): One | undefined;
}

/** What the scheduler looks at in a peer. */
export interface ServedPeer {
  readonly uploads: UploadQueue;
  /** The channel is above its high watermark. */
  readonly congested: boolean;
  /** The peer downloads but does not upload. */
  readonly freeRider: boolean;
  /** The peer chokes us, and has never sent us data. */
  readonly nonReciprocating: boolean;
  /** The peer only prefetches. */
  readonly usesSpare?: boolean;
  /** The peer wants a title that we do not play. */
  readonly isGuest?: boolean;
  /** When something was last read for the peer, or when it began to wait. */
  readonly lastReadAt: number;
  /** How many pieces of a content the peer had before us. */
  piecesAhead(content: ContentId): number;
}

/**
 * Contributors come first, and free riders get only spare capacity. Among contributors, those furthest behind go first,
 * because they have the fewest pieces to forward; then round-robin. A peer that has waited for
 * `uploadTurnMs` precedes them all, or it would snub us.
 */
export class ContributorsFirst implements UploadScheduler {
  readonly #readsPerPeer: number;
  readonly #turnMs: number;

  constructor(options: { readonly maxReadsPerPeer: number; readonly uploadTurnMs: number }) {
    this.#readsPerPeer = options.maxReadsPerPeer;
    this.#turnMs = options.uploadTurnMs;
  }

  next<One extends ServedPeer>(waiting: Iterable<One>, now: number): One | undefined {
    let best: One | undefined;
    let bestRank = 0;
    let contributorsWait = false;
    for (const one of waiting) {
      if (one.uploads.waiting === 0) continue;
      // This includes contributors whose channel is full: a free rider's chunks would slow them down on our uplink.
      contributorsWait ||= !one.freeRider;
      if (one.congested || one.uploads.reading >= this.#readsPerPeer) continue;
      if (contributorsWait && one.freeRider) continue;
      const overdue = now - one.lastReadAt >= this.#turnMs * (yields(one) ? YIELDING_TURNS : 1);
      const rank = overdue ? -1 : rankOf(one);
      const sooner = best && (rank - bestRank || one.lastReadAt - best.lastReadAt) < 0;
      if (best && one.freeRider === best.freeRider && !sooner) continue;
      best = one;
      bestRank = rank;
    }
    return contributorsWait && best?.freeRider ? undefined : best;
  }
}

/** True for a peer that lets other contributors go first. */
export function yields({ nonReciprocating, usesSpare, isGuest }: ServedPeer): boolean {
  return nonReciprocating || usesSpare === true || isGuest === true;
}

/** A yielding peer ranks last among contributors, and a guest after that. It may wait this many turns, just short of snubbing us. */
const YIELDING_RANK = 1e9;
const YIELDING_TURNS = 4;

/** The peer of lowest rank is served first. */
function rankOf(peer: ServedPeer): number {
  const { front } = peer.uploads;
  const piecesAhead = front ? peer.piecesAhead(front.content) : 0;
  return (peer.isGuest ? YIELDING_RANK : 0) + (yields(peer) ? YIELDING_RANK : 0) + piecesAhead;
}
