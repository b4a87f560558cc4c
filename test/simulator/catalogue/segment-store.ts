import type { Resource } from "#sdk/content/manifest.ts";

/** Of the quota, as in `platform/store/spared-segments.ts`. */
const BEGINNING_SHARE = 1 / 4;
const UNREAD_SHARE = 3 / 4;

/**
 * The segments that a browser keeps of titles from a CDN on another origin, with an engine or without. The least recently played are
 * evicted at the quota, except the first ones that the open page has stored, and the next ones that no peer has read.
 */
export class SegmentStore {
  onEvicted: ((file: Resource) => void) | undefined;
  readonly #quotaBytes: number;
  /** The least recently played first. */
  readonly #files = new Set<Resource>();
  /** For each, whether it stays so after a peer has read it. */
  readonly #spared = new Map<Resource, boolean>();
  #bytes = 0;
  #sparedBytes = 0;

  constructor(quotaBytes: number) {
    this.#quotaBytes = quotaBytes;
  }

  has(file: Resource): boolean {
    return this.#files.has(file);
  }

  add(file: Resource): void {
    const isStored = this.#files.delete(file);
    this.#files.add(file);
    if (isStored) return;
    this.#bytes += file.sizeBytes;
    if (this.#sparedBytes + file.sizeBytes <= UNREAD_SHARE * this.#quotaBytes) {
      this.#sparedBytes += file.sizeBytes;
      this.#spared.set(file, this.#sparedBytes <= BEGINNING_SHARE * this.#quotaBytes);
    }
    for (const oldest of this.#files) {
      if (this.#bytes <= this.#quotaBytes) break;
      if (this.#spared.has(oldest)) continue;
      this.#files.delete(oldest);
      this.#bytes -= oldest.sizeBytes;
      this.onEvicted?.(oldest);
    }
  }

  /** A peer reads it. */
  read(file: Resource): void {
    if (this.#spared.get(file) !== false) return;
    this.#spared.delete(file);
    this.#sparedBytes -= file.sizeBytes;
  }

  closePage(): void {
    this.#spared.clear();
    this.#sparedBytes = 0;
  }
}
