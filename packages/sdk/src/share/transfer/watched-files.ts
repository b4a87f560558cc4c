import { equalBytes } from "../../base/bytes.ts";
import type { RivuletError } from "../../base/errors.ts";
import { HASH_BYTES } from "../../content/limits.ts";
import { type FileSpan, NO_HASH, type OnLost } from "../format/file-stream.ts";

/** The part of a `ShareSource` that tracks which files have changed since they were hashed. */
export class WatchedFiles {
  /**
   * The SHA-256 of each file's part of the pieces that contain several files. When such a piece has changed, they show which
   * of its files have not. There are two for each file: only its first and its last piece can contain others.
   */
  readonly #spanHashes: Uint8Array;
  readonly #lost = new Set<number>();
  #onLost: OnLost | undefined;

  constructor(fileCount: number) {
    this.#spanHashes = new Uint8Array(2 * fileCount * HASH_BYTES);
  }

  watch(onLost: OnLost): void {
    this.#onLost = onLost;
  }

  spanHash(span: FileSpan): Uint8Array | undefined {
    const hash = this.#slotOf(span);
    return equalBytes(hash, NO_HASH) ? undefined : hash;
  }

  protected setSpanHash(span: FileSpan, hash: Uint8Array): void {
    this.#slotOf(span).set(hash);
  }

  protected async reportLost(file: number, error: RivuletError): Promise<void> {
    if (this.#lost.has(file)) return;
    this.#lost.add(file);
    await this.#onLost?.([file], error);
  }

  #slotOf({ file, from }: FileSpan): Uint8Array {
    const at = (2 * file + (from === 0 ? 0 : 1)) * HASH_BYTES;
    return this.#spanHashes.subarray(at, at + HASH_BYTES);
  }
}
