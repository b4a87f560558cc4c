import { toHex } from "#sdk/base/bytes.ts";
import type { Resource } from "#sdk/content/manifest.ts";
import { PieceIndex } from "#sdk/platform/store/indexeddb-records.ts";
import { SparedSegments } from "#sdk/platform/store/spared-segments.ts";

const KEYS = new WeakMap<Resource, string>();

function keyOf(file: Resource): string {
  const key = KEYS.get(file) ?? toHex(file.root);
  KEYS.set(file, key);
  return key;
}

/** The segments that a browser keeps of titles from a CDN on another origin, by the real store's index and rule for eviction. */
export class SegmentStore {
  onEvicted: ((file: Resource) => void) | undefined;
  readonly #quotaBytes: number;
  readonly #index = new PieceIndex(() => 0);
  readonly #files = new Map<string, Resource>();
  #spared = new SparedSegments();

  constructor(quotaBytes: number) {
    this.#quotaBytes = quotaBytes;
  }

  has(file: Resource): boolean {
    return this.#files.has(keyOf(file));
  }

  /** A page plays one title. */
  add(file: Resource): void {
    const [index, key] = [this.#index, keyOf(file)];
    this.#spared.played(key, undefined);
    this.#files.set(key, file);
    index.use(key, file.sizeBytes);
    if (index.bytes <= this.#quotaBytes) return;
    const spared = this.#spared.within(this.#quotaBytes, index);
    for (const evicted of index.evict(index.bytes - this.#quotaBytes, (one) => !spared.has(one))) {
      const gone = this.#files.get(evicted) as Resource;
      this.#files.delete(evicted);
      this.onEvicted?.(gone);
    }
  }

  /** A peer reads it. */
  read(file: Resource): void {
    this.#spared.read(keyOf(file));
  }

  closePage(): void {
    this.#spared = new SparedSegments();
  }
}
