import { MIB } from "../../base/bytes.ts";
import { dropOldest } from "../../base/drop-oldest.ts";
import type { Geometry } from "../../content/geometry.ts";
import { fileLocator } from "../../protocol/knowledge.ts";
import { MAX_PIECES } from "../../protocol/limits.ts";

/** 4 GiB in the smallest whole pieces. */
const MAX_REMEMBERED_PIECES = 65_536;
/** Each pause costs the peers their requests, so uploads resume only with this much to send, or a quarter of the allowance. */
const RESUME_BYTES = 8 * MIB;

export interface HeldPiece {
  readonly geometry: Geometry;
  readonly piece: number;
  /** It was in the store already. */
  readonly isStored: boolean;
}

/** The option `maxUploadRatio`: each piece that we have had allows uploads of that many times its size, once. */
export class UploadAllowance {
  readonly #ratio: number;
  /** By file and position, because a piece can be evicted and come again, or be in several contents. */
  readonly #counted = new Set<number>();
  #totalBytes: number;
  #spentBytes = 0;

  constructor(ratio: number) {
    this.#ratio = ratio;
    this.#totalBytes = Number.isFinite(ratio) ? 0 : ratio;
  }

  get leftBytes(): number {
    return this.#totalBytes - this.#spentBytes;
  }

  /** True if enough is left to end a pause. */
  get isRefilled(): boolean {
    return this.leftBytes >= Math.min(RESUME_BYTES, this.#totalBytes / 4);
  }

  add({ geometry, piece, isStored }: HeldPiece): void {
    if (!Number.isFinite(this.#ratio)) return;
    const { resource, length } = geometry.locate(piece);
    const key =
      fileLocator(geometry.resource(resource)) * MAX_PIECES + piece - geometry.piecesOf(resource).first;
    // A stored piece may be one that was counted and forgotten.
    if (this.#counted.has(key) || (isStored && this.#counted.size === MAX_REMEMBERED_PIECES)) return;
    dropOldest(this.#counted.add(key), MAX_REMEMBERED_PIECES);
    this.#totalBytes += this.#ratio * length;
  }

  /** A negative number refunds. */
  spend(bytes: number): void {
    this.#spentBytes += bytes;
  }
}
