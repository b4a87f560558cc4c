import { RivuletError } from "../base/errors.ts";

/**
 * Which pieces of a content a peer has: one bit per piece, the first in the highest bit of the first byte. A growing
 * content's bitfield is a sliding window.
 */
export class Bitfield {
  /** True for a growing content, which is never complete. */
  readonly growing: boolean;
  #bytes: Uint8Array;
  #first: number;
  #end: number;
  #count = 0;

  /** Covers pieces [first, first + length); `first`, for a growing content only, must be a multiple of eight. */
  constructor(length: number, sliding?: { readonly first: number }) {
    this.growing = sliding !== undefined;
    this.#first = sliding?.first ?? 0;
    this.#end = this.#first + length;
    this.#bytes = new Uint8Array(Math.ceil(length / 8));
  }

  static full(length: number): Bitfield {
    const field = new Bitfield(length);
    for (let i = 0; i < length; i++) field.add(i);
    return field;
  }

  /** Reads the bytes of an open frame. Throws `frame-malformed` for a wrong length or a spare bit that is set. */
  static fromBytes(bytes: Uint8Array, length: number, sliding?: { readonly first: number }): Bitfield {
    const field = new Bitfield(length, sliding);
    let isValid = bytes.byteLength === field.#bytes.byteLength && field.#first % 8 === 0;
    for (let i = 0; i < bytes.byteLength * 8; i++)
      if (bit(bytes, i)) isValid = field.add(field.#first + i) && isValid;
    if (isValid) return field;
    throw new RivuletError("frame-malformed", "A bitfield has the wrong length, or a spare bit is set.");
  }

  toBytes(): Uint8Array {
    return this.#bytes.slice();
  }

  /** The first piece that it covers. */
  get first(): number {
    return this.#first;
  }

  /** The piece after the last that it covers. */
  get end(): number {
    return this.#end;
  }

  get length(): number {
    return this.#end - this.#first;
  }

  /** How many bits are set. */
  get count(): number {
    return this.#count;
  }

  get complete(): boolean {
    return !this.growing && this.#count === this.length;
  }

  has(piece: number): boolean {
    return piece >= this.#first && bit(this.#bytes, piece - this.#first);
  }

  /** The bits of eight pieces from `first` on, which is a multiple of eight; the highest is that of `first`. */
  eight(first: number): number {
    const at = (first - this.#first) >> 3;
    return at >= 0 && at < this.#bytes.length ? (this.#bytes[at] as number) : 0;
  }

  /** Sets a bit; false when it was set already, or lies outside. */
  add(piece: number): boolean {
    if (piece < this.#first || piece >= this.#end || this.has(piece)) return false;
    const at = piece - this.#first;
    this.#bytes[at >> 3] = (this.#bytes[at >> 3] as number) | (0x80 >> (at & 7));
    this.#count++;
    return true;
  }

  /** Clears a bit; false when it was not set. */
  delete(piece: number): boolean {
    if (!this.has(piece)) return false;
    const at = piece - this.#first;
    this.#bytes[at >> 3] = (this.#bytes[at >> 3] as number) & ~(0x80 >> (at & 7));
    this.#count--;
    return true;
  }

  *[Symbol.iterator](): Iterator<number> {
    for (let eighth = this.#first; eighth < this.#end; eighth += 8) {
      if (this.eight(eighth) === 0) continue;
      for (let i = eighth; i < eighth + 8; i++) if (this.has(i)) yield i;
    }
  }

  /** Drops the pieces before `first`, rounded down to a multiple of eight, and extends to `end`. Never moves back. */
  slide(first: number, end: number): void {
    const from = Math.max(this.#first, first - (first % 8));
    const until = Math.max(this.#end, end, from);
    for (let i = this.#first; i < Math.min(from, this.#end); i++) this.delete(i);
    const bytes = new Uint8Array(Math.ceil((until - from) / 8));
    bytes.set(this.#bytes.subarray((from - this.#first) / 8));
    this.#bytes = bytes;
    this.#first = from;
    this.#end = until;
  }

  /** A copy that covers the last `length` pieces, or up to seven fewer. */
  tail(length: number): Bitfield {
    const tail = new Bitfield(0, this.growing ? { first: this.#first } : undefined);
    tail.#end = this.#end;
    tail.#bytes = this.#bytes.slice();
    tail.#count = this.#count;
    if (this.length > length) tail.slide(this.#end - length + 7, this.#end);
    return tail;
  }

  /** A summary to compare peers by: 64 bits as hex digits. The i-th is set when any piece of the i-th 64th is there. */
  get coverage(): string {
    const bits = new Uint8Array(64);
    for (const piece of this) bits[Math.floor(((piece - this.#first) * 64) / this.length)] = 1;
    return BigInt(`0b${bits.join("")}`)
      .toString(16)
      .padStart(16, "0");
  }
}

function bit(bytes: Uint8Array, index: number): boolean {
  return (((bytes[index >> 3] ?? 0) >> (7 - (index & 7))) & 1) === 1;
}

/** An empty bitfield for a content with this `Geometry`. */
export function emptyBitfield(
  geometry: Record<"first" | "end", number> & Record<"isGrowing" | "isIdOnly", boolean>,
): Bitfield {
  // An id-only content gets a growing one too: a fixed one of length 0 would count as complete.
  if (!geometry.isGrowing && !geometry.isIdOnly) return new Bitfield(geometry.end - geometry.first);
  const first = geometry.first - (geometry.first % 8);
  return new Bitfield(geometry.end - first, { first });
}
