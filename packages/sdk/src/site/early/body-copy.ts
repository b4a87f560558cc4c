import { concatBytes, MIB } from "../../base/bytes.ts";

/** So much waits for an engine that has not started yet, or is slower than the download. */
const MAX_BYTES = 48 * MIB;

/** The latest bytes of a response, until the engine takes them. */
export class BodyCopy {
  /** Where they begin and end within the body. */
  start = 0;
  end = 0;
  /** Bytes were dropped that nobody had taken. */
  hasGap = false;
  #chunks: Uint8Array[] = [];

  get byteLength(): number {
    return this.end - this.start;
  }

  /** A full copy drops all that it has: peers gain more by a few long runs of pieces than by many short ones. */
  push(chunk: Uint8Array): void {
    if (this.byteLength + chunk.byteLength > MAX_BYTES) this.drop();
    this.#chunks.push(chunk);
    this.end += chunk.byteLength;
  }

  drop(): void {
    this.#chunks = [];
    this.start = this.end;
    this.hasGap = true;
  }

  /** The first bytes, which stay. */
  peek(maxBytes: number): Uint8Array {
    const parts: Uint8Array[] = [];
    let missing = maxBytes;
    for (const chunk of this.#chunks) {
      if (missing <= 0) break;
      parts.push(chunk.subarray(0, missing));
      missing -= chunk.byteLength;
    }
    return concatBytes(parts);
  }

  /** Removes and returns the first bytes. */
  take(maxBytes = this.byteLength): Uint8Array {
    const taken = this.peek(maxBytes);
    const chunks = this.#chunks;
    let left = taken.byteLength;
    while (chunks[0] && chunks[0].byteLength <= left) left -= chunks.shift()?.byteLength ?? 0;
    if (chunks[0]) chunks[0] = chunks[0].subarray(left);
    this.start += taken.byteLength;
    return taken;
  }
}
