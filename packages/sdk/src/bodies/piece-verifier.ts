import { concatBytes, equalBytes, KIB } from "../base/bytes.ts";
import { HASH_BYTES } from "../content/limits.ts";
import type { FileHashes } from "../content/manifest.ts";

export type Hashed = Pick<FileHashes, "sizeBytes" | "pieceBytes" | "hashes">;

/** A part of a piece of this size is worth keeping until another response completes it. */
const LARGE_PIECE_BYTES = 256 * KIB;

/** The SHA-256 that a piece must have. */
export function hashOf({ hashes }: Hashed, piece: number): Uint8Array {
  return hashes.subarray(piece * HASH_BYTES, (piece + 1) * HASH_BYTES);
}

export async function matchesHash(file: Hashed, piece: number, bytes: Uint8Array): Promise<boolean> {
  const digest = await crypto.subtle.digest("SHA-256", bytes as Uint8Array<ArrayBuffer>);
  return equalBytes(new Uint8Array(digest), hashOf(file, piece));
}

/** `bytes`: whole pieces, the first of which begins at byte `start` of the file. */
export async function matchesHashes(file: Hashed, start: number, bytes: Uint8Array): Promise<boolean> {
  const { pieceBytes } = file;
  const matches = Array.from({ length: Math.ceil(bytes.byteLength / pieceBytes) }, (_, at) =>
    matchesHash(file, start / pieceBytes + at, bytes.subarray(at * pieceBytes, (at + 1) * pieceBytes)),
  );
  return !(await Promise.all(matches)).includes(false);
}

/**
 * Verifies a response's body piece by piece, and gives what matches to `adopt`, which may keep those bytes. After a wrong piece
 * it gives nothing more. Of large pieces it also gives the parts at the body's ends, which other responses may complete.
 */
export class PieceVerifier {
  /** The byte of the file after those that were added. */
  position: number;
  /** A piece did not match its hash, or the body is longer than the file. */
  isWrong = false;
  readonly #file: Hashed;
  readonly #from: number;
  readonly #adopt: (offset: number, bytes: Uint8Array) => unknown;
  /** The bytes of the piece that is not complete. */
  #pending: Uint8Array[] = [];
  #pendingFrom: number;
  #hasEnded = false;

  /** `from`: the body's first byte within the file. */
  constructor(file: Hashed, from: number, adopt: (offset: number, bytes: Uint8Array) => unknown) {
    this.#file = file;
    this.#adopt = adopt;
    this.#from = this.#pendingFrom = this.position = from;
  }

  /** Every complete piece so far has matched. A piece of which the body has only the end cannot be verified. */
  get isRight(): boolean {
    return !this.isWrong && this.#from % this.#file.pieceBytes === 0;
  }

  /** As `isRight`, and there was such a piece. */
  get hasMatched(): boolean {
    return this.isRight && this.#pendingFrom > this.#from;
  }

  /** The bytes since the last complete piece. */
  get unverified(): Uint8Array {
    return concatBytes(this.#pending);
  }

  /** Copies the body's next bytes. Call it again only when it has settled. */
  async add(bytes: Uint8Array): Promise<void> {
    const { pieceBytes, sizeBytes } = this.#file;
    const start = this.#pendingFrom;
    this.position += bytes.byteLength;
    this.isWrong ||= this.position > sizeBytes;
    const end = this.position === sizeBytes ? sizeBytes : this.position - (this.position % pieceBytes);
    if (this.isWrong) return;
    if (end <= start) return void this.#pending.push(bytes.slice());
    const completing = bytes.byteLength - (this.position - end);
    const complete = concatBytes([...this.#pending, bytes.subarray(0, completing)]);
    this.#pending = [bytes.slice(completing)];
    this.#pendingFrom = end;
    const first = Math.min(end, Math.ceil(start / pieceBytes) * pieceBytes);
    const pieces = first > start ? complete.slice(first - start) : complete;
    this.#adoptPart(start, complete.slice(0, first - start));
    this.isWrong = !(await matchesHashes(this.#file, first, pieces));
    if (!this.isWrong && pieces.byteLength > 0) await this.#adopt(first, pieces);
  }

  /** The body ends here. */
  end(): void {
    if (!this.#hasEnded) this.#adoptPart(this.#pendingFrom, this.unverified);
    this.#hasEnded = true;
  }

  #adoptPart(offset: number, bytes: Uint8Array): void {
    const isWorthKeeping = bytes.byteLength > 0 && this.#file.pieceBytes >= LARGE_PIECE_BYTES;
    if (isWorthKeeping && !this.isWrong) void this.#adopt(offset, bytes);
  }
}
