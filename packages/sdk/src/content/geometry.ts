import { lastOf } from "../base/compat.ts";
import type { PieceRun } from "../protocol/piece-run.ts";
import type { Bitfield } from "./bitfield.ts";
import { HASH_BYTES } from "./limits.ts";
import type { Manifest, Resource } from "./manifest.ts";
import { pieceCount } from "./manifest.ts";

/**
 * The piece layout of one content: which piece covers which bytes. Pieces are numbered across the whole content, and
 * none spans two resources. A growing content is a sliding window, in which resources keep their indices and pieces their
 * numbers. It is either live, with the same numbers on every peer, or private.
 */
export class Geometry {
  readonly live: boolean;
  /** True if only the content's id is known so far. */
  readonly isIdOnly: boolean;
  /** True if no other peer has this content or its piece numbers, so that only its files can be shared. */
  readonly isPrivate: boolean;
  /** True for the segments of a live stream, in a live or a private content. */
  readonly isBroadcast: boolean;
  readonly #resources: Resource[] = [];
  /** The first piece of each of these resources. */
  readonly #firstPiece: number[] = [];
  /** How many resources were evicted, which is the index of the first remaining one. */
  #forgotten = 0;
  #end = 0;
  /** Where `#search` found the last piece. */
  #found = 0;

  /** Without a manifest, the geometry is id-only. */
  constructor(manifest?: Manifest, isPrivate = false, isBroadcast = false) {
    this.isIdOnly = !manifest;
    this.isPrivate = isPrivate;
    this.live = manifest?.live !== undefined;
    this.isBroadcast = this.live || isBroadcast;
    this.#append(manifest?.resources ?? []);
  }

  /** An empty private content, to which `add` appends. */
  static growing(isBroadcast = false): Geometry {
    return new Geometry({ base: undefined, resources: [] }, true, isBroadcast);
  }

  /** True for a live or private content: it gains resources, forgets the oldest, and is never complete. */
  get isGrowing(): boolean {
    return this.live || this.isPrivate;
  }

  /** The first piece that is known; later than 0 only in a growing content. */
  get first(): number {
    return this.#firstPiece[0] ?? this.#end;
  }

  /** The piece after the last. */
  get end(): number {
    return this.#end;
  }

  /** From the first piece to the last. In a live content some in between may belong to no resource. */
  get pieceCount(): number {
    return this.#end - this.first;
  }

  /** The piece length of the newest resource, which is that of most pieces. */
  get pieceBytes(): number {
    return lastOf(this.#resources)?.pieceBytes ?? 0;
  }

  /** False for a piece that is not known yet, or was evicted. */
  has(piece: number): boolean {
    return this.#covers(this.#search(piece), piece);
  }

  /** Where a piece lies: its resource, its first byte there, and its length. Throws a RangeError for an unknown one. */
  locate(piece: number): { readonly resource: number; readonly offset: number; readonly length: number } {
    const resource = this.resourceOf(piece);
    const { pieceBytes, sizeBytes } = this.resource(resource);
    const offset = (piece - this.#firstOf(resource)) * pieceBytes;
    return { resource, offset, length: Math.min(pieceBytes, sizeBytes - offset) };
  }

  /** The length of a piece, bytes. */
  length(piece: number): number {
    return this.locate(piece).length;
  }

  resourceOf(piece: number): number {
    const at = this.#search(piece);
    if (!this.#covers(at, piece)) throw new RangeError(`There is no piece ${piece}.`);
    return this.#forgotten + at;
  }

  /** The piece's SHA-256 in the manifest, 32 bytes. */
  hash(piece: number): Uint8Array {
    const resource = this.resourceOf(piece);
    const at = (piece - this.#firstOf(resource)) * HASH_BYTES;
    return this.resource(resource).hashes.subarray(at, at + HASH_BYTES);
  }

  /** The indices of all known resources, as [first, end). */
  get indices(): { readonly first: number; readonly end: number } {
    return { first: this.#forgotten, end: this.#forgotten + this.#resources.length };
  }

  /** False for a resource that was evicted. */
  hasResource(resource: number): boolean {
    return this.#resources[resource - this.#forgotten] !== undefined;
  }

  /** Throws a RangeError for one that does not exist, or was evicted. */
  resource(index: number): Resource {
    const resource = this.#resources[index - this.#forgotten];
    if (!resource) throw new RangeError(`There is no resource ${index}.`);
    return resource;
  }

  /** All pieces of a resource; an empty one has none. */
  piecesOf(resource: number): PieceRun {
    return { first: this.#firstOf(resource), count: pieceCount(this.resource(resource)) };
  }

  /** The pieces that have any of bytes [start, end) of a resource. */
  piecesIn(resource: number, start: number, end: number): PieceRun {
    const { pieceBytes, sizeBytes } = this.resource(resource);
    const stop = Math.min(end, sizeBytes);
    const first = Math.floor(start / pieceBytes);
    const count = stop <= start ? 0 : Math.ceil(stop / pieceBytes) - first;
    return { first: this.#firstOf(resource) + first, count };
  }

  /** False for a peer's bitfield that does not match this content's pieces, and must be ignored. */
  fits(have: Bitfield): boolean {
    if (this.isIdOnly) return true;
    return this.isGrowing ? have.growing : !have.growing && have.length === this.pieceCount;
  }

  /** Appends the new resources of a later live manifest, and returns their first piece. */
  grow(manifest: Manifest): number {
    const before = this.#end;
    const isNew = (resource: Resource) => (resource.firstPiece ?? 0) >= before && pieceCount(resource) > 0;
    this.#append(manifest.resources.filter(isNew));
    return before;
  }

  /** Appends a resource to a private content, and returns its index. The engine needs `content-grew` next. */
  add(resource: Resource): number {
    this.#append([{ ...resource, firstPiece: undefined }]);
    return this.indices.end - 1;
  }

  /** Evicts the resources of a growing content that end before this piece. */
  forget(piece: number): void {
    if (piece <= this.first) return;
    let count = 0;
    while (count < this.#resources.length && this.#endOf(count) <= piece) count++;
    this.#resources.splice(0, count);
    this.#firstPiece.splice(0, count);
    this.#forgotten += count;
  }

  #append(resources: readonly Resource[]): void {
    for (const resource of resources) {
      const first = resource.firstPiece ?? this.#end;
      this.#resources.push(resource);
      this.#firstPiece.push(first);
      this.#end = first + pieceCount(resource);
    }
  }

  #firstOf(resource: number): number {
    return this.#firstPiece[resource - this.#forgotten] ?? 0;
  }

  // Below, `at` is a position in the arrays, not a resource index.

  #covers(at: number, piece: number): boolean {
    return piece >= (this.#firstPiece[at] ?? Number.POSITIVE_INFINITY) && piece < this.#endOf(at);
  }

  /** The piece after the last of a resource. */
  #endOf(at: number): number {
    const resource = this.#resources[at];
    return resource ? (this.#firstPiece[at] as number) + pieceCount(resource) : 0;
  }

  /** The last resource that begins at this piece or before it: mostly the one that was found last. */
  #search(piece: number): number {
    const found = this.#found;
    if (piece >= (this.#firstPiece[found] as number) && !(piece >= (this.#firstPiece[found + 1] as number)))
      return found;
    let low = 0;
    let high = this.#firstPiece.length - 1;
    while (low < high) {
      const middle = (low + high + 1) >> 1;
      if ((this.#firstPiece[middle] as number) <= piece) low = middle;
      else high = middle - 1;
    }
    this.#found = low;
    return low;
  }
}
