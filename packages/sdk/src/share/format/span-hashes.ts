import { equalBytes } from "../../base/bytes.ts";
import { HASH_BYTES } from "../../content/limits.ts";
import { type FileSpan, NO_HASH } from "./file-stream.ts";

/**
 * The SHA-256 of each file's part of the pieces that contain several files. When such a piece has changed, they show which of
 * its files have not. They stay at the sender.
 */
export class SpanHashes {
  /** Two for each file: only its first and its last piece can contain others. */
  readonly #hashes: Uint8Array;

  constructor(fileCount: number) {
    this.#hashes = new Uint8Array(2 * fileCount * HASH_BYTES);
  }

  set(span: FileSpan, hash: Uint8Array): void {
    this.#slotOf(span).set(hash);
  }

  get(span: FileSpan): Uint8Array | undefined {
    const hash = this.#slotOf(span);
    return equalBytes(hash, NO_HASH) ? undefined : hash;
  }

  #slotOf({ file, from }: FileSpan): Uint8Array {
    const at = (2 * file + (from === 0 ? 0 : 1)) * HASH_BYTES;
    return this.#hashes.subarray(at, at + HASH_BYTES);
  }
}
