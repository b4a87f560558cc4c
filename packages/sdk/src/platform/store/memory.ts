import { ByteCache } from "../../base/byte-cache.ts";
import type { PieceStore } from "../../engine/ports.ts";

/** Keeps pieces until the page ends. */
export class MemoryStore implements PieceStore {
  readonly #pieces: ByteCache<string>;
  #onChange: (() => void) | undefined;
  isClosed = false;

  constructor(options: { readonly quotaBytes: number }) {
    this.#pieces = new ByteCache(options.quotaBytes);
  }

  /** By hash, the least recently used first. */
  get pieces(): ReadonlyMap<string, Uint8Array> {
    return this.#pieces.entries;
  }

  async present(hashes: readonly string[]): Promise<ReadonlySet<string>> {
    return new Set(hashes.filter((hash) => this.#pieces.has(hash)));
  }

  async get(hash: string): Promise<Uint8Array | undefined> {
    return this.#pieces.get(hash);
  }

  async put(hash: string, bytes: Uint8Array): Promise<void> {
    if (!this.isClosed) this.#pieces.put(hash, ownBuffer(bytes));
    this.#onChange?.();
  }

  watch(onChange: () => void): void {
    this.#onChange = onChange;
  }

  touch(hashes: readonly string[]): void {
    for (const hash of hashes) this.#pieces.get(hash);
  }

  async delete(hash: string): Promise<void> {
    this.#pieces.delete(hash);
  }

  async close(): Promise<void> {
    this.isClosed = true;
    this.#pieces.clear();
  }
}

/** Copies a view of a larger buffer. It would keep the whole buffer in memory, or be stored with all of it. */
export function ownBuffer(bytes: Uint8Array): Uint8Array {
  return bytes.byteLength === bytes.buffer.byteLength ? bytes : bytes.slice();
}
