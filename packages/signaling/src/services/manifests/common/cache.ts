import { hash } from "node:crypto";
import { LRUCache } from "lru-cache";

/** Approximate memory of an entry without its key and value. */
const OVERHEAD_BYTES = 256;

export type ByteCache<Value extends NonNullable<unknown>> = LRUCache<string, Value>;

/** An LRU cache that is limited by memory. `bytesOf` estimates that of a value; `dispose` gets each that leaves. */
export function byteCache<Value extends NonNullable<unknown>>(
  maxBytes: number,
  bytesOf: (value: Value, key: string) => number,
  dispose?: (value: Value) => void,
): ByteCache<Value> {
  return new LRUCache<string, Value>({
    // The library needs a positive integer. No entry fits into one byte.
    maxSize: Math.max(1, Math.floor(maxBytes)),
    ...(dispose && { dispose }),
    sizeCalculation: (value, key) => bytesOf(value, key) + 2 * key.length + OVERHEAD_BYTES,
  });
}

/** Creates the caches of one service, and adds up their memory. */
export class Caches {
  readonly #all: { readonly calculatedSize: number }[] = [];

  readonly create: typeof byteCache = (...limits) => {
    const cache = byteCache(...limits);
    this.#all.push(cache);
    return cache;
  };

  get bytes(): number {
    return this.#all.reduce((sum, { calculatedSize }) => sum + calculatedSize, 0);
  }
}

/** A short key for strings of any length, which nobody can make collide. It is also a valid file name. */
export function keyFor(...parts: readonly (string | number | boolean | undefined)[]): string {
  return hash("sha256", JSON.stringify(parts));
}

/** Concurrent calls with one key share the work. */
export function shared<Result>(
  running: Map<string, Promise<Result>>,
  key: string,
  work: () => Promise<Result>,
): Promise<Result> {
  return running.getOrInsertComputed(key, () => work().finally(() => running.delete(key)));
}
