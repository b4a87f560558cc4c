import { KIB } from "../../base/bytes.ts";
import { dropOldest } from "../../base/drop-oldest.ts";
import type { PeerId } from "../../base/ids.ts";
import type { Geometry } from "../../content/geometry.ts";
import type { PieceRun } from "../../protocol/piece-run.ts";

/** Part of the protocol. More blocks would cost more origin requests, and more `expecting` frames. */
const BLOCK_BYTES = 128 * KIB;
const MAX_BLOCKS = 10;
/** A smaller segment crosses an uplink quickly enough in one block. */
const MIN_BLOCKS = 4;

/**
 * The first piece of the block that a piece is in. Different viewers may fetch the blocks of a live segment. Any other segment
 * is one block: its viewers are too far apart to share the work.
 */
export function blockOf(geometry: Geometry, piece: number): number {
  const resource = geometry.resourceOf(piece);
  const { first, count } = geometry.piecesOf(resource);
  const fitting = Math.ceil(geometry.resource(resource).sizeBytes / BLOCK_BYTES);
  const blocks = geometry.isBroadcast && fitting >= MIN_BLOCKS ? Math.min(MAX_BLOCKS, fitting) : 1;
  return piece - ((piece - first) % Math.ceil(count / blocks));
}

export function blocksOf(geometry: Geometry, { first, count }: PieceRun): number[] {
  return [...new Set(Array.from({ length: count }, (_, at) => blockOf(geometry, first + at)))];
}

interface Expectation {
  /** The last sign that the block is spreading. */
  at: number;
  /** We began to fetch it from the origin before we heard of it, so what others say may echo our own frame. */
  readonly isOurs: boolean;
  /** The neighbours that gave such a sign. */
  readonly from: Set<PeerId>;
  /** All others were told. */
  isPassedOn: boolean;
}

/** Those of all tracks that twelve neighbours load within a few seconds. */
const MAX_EXPECTED = 256;
/** A block is remembered beyond its timeout, so that a late frame about it is not passed on again. */
const FORGET_TIMEOUTS = 3;

/**
 * The blocks of video segments that are on their way through the swarm, by their first piece. One viewer fetches a block from
 * the origin. Its `expecting` frame travels much faster than the block, and keeps the others from fetching it.
 */
export class ExpectedBlocks {
  readonly #timeoutMs: number;
  readonly #blocks = new Map<number, Expectation>();
  readonly #turns = new Map<number, number>();
  /** There may be a block to tell the neighbours of. */
  hasNews = false;

  /** A block is expected until `timeoutMs` after its last sign. */
  constructor(timeoutMs: number) {
    this.#timeoutMs = timeoutMs;
  }

  /** A neighbour expects the block. Saying so again does not prolong the wait. */
  promised(block: number, from: PeerId, now: number): void {
    if (!this.#blocks.get(block)?.from.has(from)) this.progressed(block, from, now);
  }

  /** A neighbour got a piece of the block. */
  progressed(block: number, from: PeerId, now: number): void {
    const known = this.#blocks.get(block) ?? this.#add(block, false);
    known.at = now;
    known.from.add(from);
  }

  /** The neighbour has left or choked us. What only it had promised is no longer expected. */
  withdraw(peer: PeerId): void {
    for (const [block, { from, isOurs }] of this.#blocks)
      if (from.delete(peer) && from.size === 0 && !isOurs) this.#blocks.delete(block);
  }

  /** Undefined if the block is not expected from others. */
  promisedBy(block: number): ReadonlySet<PeerId> | undefined {
    const known = this.#blocks.get(block);
    return known?.isOurs ? undefined : known?.from;
  }

  /** We requested the block from the origin before any neighbour had promised it. */
  isOurs(block: number): boolean {
    return this.#blocks.get(block)?.isOurs === true;
  }

  /** We request the block from the origin. */
  fetching(block: number, now: number): void {
    if (!this.#blocks.has(block)) this.#add(block, true).at = now;
  }

  /** Until this time the block is left to other viewers, even if none has promised it. */
  setTurn(block: number, at: number): void {
    dropOldest(this.#turns.set(block, at), MAX_EXPECTED);
  }

  hasTurn(block: number): boolean {
    return this.#turns.has(block);
  }

  /** Until when peers are expected to bring the block; in the past if they are not. */
  until(block: number): number {
    const known = this.#blocks.get(block);
    if (!known) return this.#turns.get(block) ?? 0;
    return known.isOurs ? 0 : known.at + this.#timeoutMs;
  }

  /** Takes the expected blocks that we want ourselves, each with the neighbours that know already. */
  *news(isWanted: (block: number) => boolean, now: number): Iterable<[number, ReadonlySet<PeerId>]> {
    this.hasNews = false;
    for (const [block, known] of this.#blocks) {
      const { at, from, isPassedOn } = known;
      if (now >= at + FORGET_TIMEOUTS * this.#timeoutMs) this.#blocks.delete(block);
      if (isPassedOn || now >= at + this.#timeoutMs || !isWanted(block)) continue;
      known.isPassedOn = true;
      yield [block, from];
    }
  }

  #add(block: number, isOurs: boolean): Expectation {
    const expectation = { at: 0, isOurs, from: new Set<PeerId>(), isPassedOn: false };
    dropOldest(this.#blocks.set(block, expectation), MAX_EXPECTED);
    this.hasNews = true;
    return expectation;
  }
}
