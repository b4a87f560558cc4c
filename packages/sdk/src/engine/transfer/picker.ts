import { second } from "../../base/time.ts";
import { type Bitfield, emptyBitfield } from "../../content/bitfield.ts";
import type { Geometry } from "../../content/geometry.ts";
import type { DuePiece, DueWindow } from "./deadlines.ts";

/** The piece selection policy for requests to peers. */
export interface Picker {
  /** Of the pieces that a peer has, the one with the lowest rank is requested first. */
  rank(one: DuePiece, context: RankContext): number;
  /** True if the piece is due so soon that its deadline overrides rarity. */
  urgent(one: DuePiece, now: number): boolean;
}

interface RankContext {
  /** How many peers have the piece, or its `liveOrder`. */
  readonly availability: number;
  readonly now: number;
}

/** A deadline this close overrides rarity. */
const URGENT_MS = 4 * second;
/** Urgent pieces rank below all others. */
const URGENT_RANK = -1e9;

/**
 * Rarest first, as far as deadlines allow: urgent pieces go by deadline, and the rest by availability, so that no piece
 * dies out (Cohen 2003). Each peer breaks ties differently, so that neighbours start with different pieces and can
 * exchange them.
 */
export class RarestFirst implements Picker {
  readonly #salt: number;
  readonly #runPieces: number;

  /** `salt` is random, and below 2³¹. Runs of `runPieces` adjacent pieces stay in order. */
  constructor(salt: number, runPieces = 1) {
    this.#salt = salt;
    this.#runPieces = runPieces;
  }

  rank(one: DuePiece, { availability, now }: RankContext): number {
    const { kind, endsAt, stream } = one.window;
    if (stream?.hasTail) return URGENT_RANK + tailFirstAt(one, stream, now) - now;
    if (kind === "file" && this.urgent(one, now)) return URGENT_RANK + one.dueAt - now;
    // The high bits of a product are the well-mixed ones.
    const mixed = Math.imul(Math.floor(one.piece / this.#runPieces) ^ this.#salt, 0x9e3779b1);
    const tie = ((mixed ^ (mixed >>> 15)) >>> 0) / 2 ** 32;
    if (kind === "file") return availability + tie;
    return (kind === "playing" ? URGENT_RANK : 0) + endsAt - now + availability;
  }

  urgent(one: DuePiece, now: number): boolean {
    return one.window.kind === "playing" || one.window.stream !== undefined || one.dueAt - now < URGENT_MS;
  }
}

/** How long before its own deadline a piece of a compressed file is requested out of turn. */
const FRONT_LEAD_MS = 1.5 * second;

/**
 * A file that the origin compresses is requested from its end, because only that shortens the origin's stream. The first
 * piece starts the response, and further ones are taken from the front as their own deadlines require.
 */
function tailFirstAt(
  { piece, dueAt, latestAt, window: { endsAt } }: DuePiece,
  { startsAt, firstPiece }: NonNullable<DueWindow["stream"]>,
  now: number,
): number {
  const isFront = piece === firstPiece || (latestAt < endsAt && latestAt - now < FRONT_LEAD_MS);
  return isFront ? dueAt - (endsAt - startsAt) - 1 : startsAt + endsAt - dueAt;
}

/** How many connected peers have each piece of one content. */
export class Availability {
  /** The pieces that at least one peer has. */
  any: Bitfield;
  readonly #geometry: Geometry;
  #first: number;
  #counts: Uint16Array;

  constructor(geometry: Geometry) {
    this.#geometry = geometry;
    this.#first = geometry.first;
    this.#counts = new Uint16Array(geometry.pieceCount);
    this.any = emptyBitfield(geometry);
  }

  of(piece: number): number {
    return this.#counts[piece - this.#first] ?? 0;
  }

  /** One more peer has the piece (1), or one fewer (-1). */
  change(piece: number, by: 1 | -1): void {
    this.#counts[piece - this.#first] = this.of(piece) + by;
    if (this.of(piece) > 0) this.any.add(piece);
    else this.any.delete(piece);
  }

  /** A peer with these pieces connected (1) or left (-1). */
  changeAll(have: Bitfield, by: 1 | -1): void {
    if (!this.#geometry.fits(have)) return;
    for (const piece of have) this.change(piece, by);
  }

  /** The window of a growing content has moved: counts which peers have its new pieces. */
  slide(haves: readonly Bitfield[]): void {
    const { first, end } = this.#geometry;
    const kept = this.#counts.subarray(first - this.#first);
    this.#first = first;
    this.#counts = new Uint16Array(end - first);
    this.#counts.set(kept);
    this.any.slide(first, end);
    for (const have of haves) {
      if (!this.#geometry.fits(have)) continue;
      for (let piece = first + kept.length; piece < end; piece++) if (have.has(piece)) this.change(piece, 1);
    }
  }
}
