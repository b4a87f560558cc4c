/** An LRU cache of byte arrays, or of values that state their size, limited by their total size. */
export class ByteCache<Key, Value extends { readonly byteLength: number } = Uint8Array> {
  readonly #maxBytes: number;
  /** In order of use: the first is the least recently used. */
  readonly #entries = new Map<Key, Value>();
  #heldBytes = 0;

  constructor(maxBytes: number) {
    this.#maxBytes = maxBytes;
  }

  /** The least recently used first. */
  get entries(): ReadonlyMap<Key, Value> {
    return this.#entries;
  }

  has(key: Key): boolean {
    return this.#entries.has(key);
  }

  get(key: Key): Value | undefined {
    const bytes = this.#entries.get(key);
    if (bytes) {
      this.#entries.delete(key);
      this.#entries.set(key, bytes);
    }
    return bytes;
  }

  /** Replaces the key's bytes. Bytes that exceed the whole limit are not kept. */
  put(key: Key, bytes: Value): void {
    this.delete(key);
    if (bytes.byteLength > this.#maxBytes) return;
    for (const oldest of this.#entries.keys()) {
      if (this.#heldBytes + bytes.byteLength <= this.#maxBytes) break;
      this.delete(oldest);
    }
    this.#entries.set(key, bytes);
    this.#heldBytes += bytes.byteLength;
  }

  delete(key: Key): void {
    const bytes = this.#entries.get(key);
    if (!bytes) return;
    this.#entries.delete(key);
    this.#heldBytes -= bytes.byteLength;
  }

  clear(): void {
    this.#entries.clear();
    this.#heldBytes = 0;
  }
}
