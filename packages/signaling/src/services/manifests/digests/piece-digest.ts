import { createHash, type Hash } from "node:crypto";
import { MIN_PIECE_BYTES, merkleRoot, pieceBytesFor, type Resource } from "@rivulet/sdk/content";
import type { Failure } from "../common/failure.ts";
import { SNIFFED_BYTES } from "../origin/disclosure.ts";
import type { Validators } from "../origin/response-head.ts";

/** A hashed resource. The same object always stands for the same bytes. */
export interface Digested {
  readonly type: "digested";
  readonly digest: Digest;
  readonly mediaType: string | undefined;
}

/** The part of a manifest's entry that follows from the bytes. */
type Digest = Pick<Resource, "sizeBytes" | "pieceBytes" | "root" | "hashes">;

export interface Hashed {
  readonly outcome: Digested;
  readonly validators: Validators;
  /** Of the whole file in an origin map, if that is known. */
  readonly fileBytes?: number | undefined;
  /** Of a file in a mapped folder, in ms since the epoch. */
  readonly modifiedAt?: number;
}

/** Memory of a cached digest without its hashes, about. */
const DIGEST_BYTES = 512;

export function memoryOf(outcome: Digested | Failure): number {
  return DIGEST_BYTES + (outcome.type === "digested" ? outcome.digest.hashes.byteLength : 0);
}

export function isSameDigest(one: Digested, other: Digested): boolean {
  return Buffer.from(one.digest.root).equals(other.digest.root);
}

/** Hashes pieces as their bytes arrive, without keeping them. */
export class PieceDigest {
  readonly #pieceBytes: number;
  readonly #hashes: Buffer[] = [];
  #sizeBytes = 0;
  #start = Buffer.alloc(0);
  #piece: Hash = createHash("sha256");
  /** Bytes of the current piece so far. */
  #filled = 0;

  /** `sizeBytes`: as the origin announced it. Without it, pieces have the smallest size. */
  constructor(sizeBytes: number | undefined) {
    this.#pieceBytes = sizeBytes === undefined ? MIN_PIECE_BYTES : pieceBytesFor(sizeBytes);
  }

  get sizeBytes(): number {
    return this.#sizeBytes;
  }

  /** The first bytes, by which a format is recognized. */
  get start(): Buffer {
    return this.#start;
  }

  write(chunk: Uint8Array): void {
    if (this.#sizeBytes < SNIFFED_BYTES)
      this.#start = Buffer.concat([this.#start, chunk.subarray(0, SNIFFED_BYTES - this.#sizeBytes)]);
    this.#sizeBytes += chunk.byteLength;
    for (let at = 0; at < chunk.byteLength;) {
      const end = Math.min(chunk.byteLength, at + this.#pieceBytes - this.#filled);
      this.#piece.update(chunk.subarray(at, end));
      this.#filled += end - at;
      at = end;
      if (this.#filled === this.#pieceBytes) this.#endPiece();
    }
  }

  /** To be called once, after the last byte. */
  async finish(): Promise<Digest> {
    if (this.#filled > 0) this.#endPiece();
    const hashes = new Uint8Array(Buffer.concat(this.#hashes));
    const root = await merkleRoot(hashes, sha256);
    return { sizeBytes: this.#sizeBytes, pieceBytes: this.#pieceBytes, root, hashes };
  }

  #endPiece(): void {
    this.#hashes.push(this.#piece.digest());
    this.#piece = createHash("sha256");
    this.#filled = 0;
  }
}

async function sha256(bytes: Uint8Array): Promise<Uint8Array> {
  return new Uint8Array(createHash("sha256").update(bytes).digest());
}
