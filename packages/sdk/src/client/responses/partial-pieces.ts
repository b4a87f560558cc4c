import { MIB } from "../../base/bytes.ts";
import { Spans } from "../../base/spans.ts";

/** The oldest are dropped beyond this. */
const MAX_BYTES = 8 * MIB;

interface PartialPiece {
  readonly bytes: Uint8Array;
  /** The filled ranges, as [start, end) in the piece. */
  readonly spans: Spans;
}

/** Assembles pieces from the parts that several responses delivered: a page's byte ranges rarely end where pieces do. */
export class PartialPieces {
  readonly #pieces = new Map<number, PartialPiece>();
  #bytes = 0;

  /** Adds bytes at `offset` of a piece of `length` bytes. Returns the piece, unverified, once it is complete. */
  add(
    piece: number,
    part: { readonly bytes: Uint8Array; readonly offset: number; readonly length: number },
  ): Uint8Array | undefined {
    const { bytes, offset, length } = part;
    const partial = this.#take(piece) ?? { bytes: new Uint8Array(length), spans: new Spans() };
    partial.bytes.set(bytes, offset);
    partial.spans.add(offset, offset + bytes.byteLength);
    if (partial.spans.size === length) return partial.bytes;
    this.#pieces.set(piece, partial);
    this.#bytes += length;
    for (const oldest of this.#pieces.keys()) if (this.#bytes > MAX_BYTES) this.#take(oldest);
    return undefined;
  }

  /** The first run of bytes that a partial piece has, from byte `offset` of it on. Unverified. */
  firstRun(piece: number): { readonly offset: number; readonly bytes: Uint8Array } | undefined {
    const partial = this.#pieces.get(piece);
    const first = partial?.spans.all[0];
    return partial && first && { offset: first[0], bytes: partial.bytes.subarray(...first) };
  }

  #take(piece: number): PartialPiece | undefined {
    const partial = this.#pieces.get(piece);
    this.#pieces.delete(piece);
    this.#bytes -= partial?.bytes.byteLength ?? 0;
    return partial;
  }
}
