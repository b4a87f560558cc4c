import type { Resource } from "#sdk/content/manifest.ts";

/** Of the quota. Newcomers need a title's beginning. */
const PROTECTED_SHARE = 1 / 2;

/**
 * The segments that a browser keeps of titles from a CDN on another origin, with an engine or without. The least recently used are
 * evicted at the quota, except the first ones that the open page has stored.
 */
export class SegmentStore {
  onEvicted: ((file: Resource) => void) | undefined;
  readonly #quotaBytes: number;
  /** The least recently used first. */
  readonly #files = new Set<Resource>();
  readonly #protected = new Set<Resource>();
  #bytes = 0;
  /** What the open page has stored. */
  #pageBytes = 0;

  constructor(quotaBytes: number) {
    this.#quotaBytes = quotaBytes;
  }

  has(file: Resource): boolean {
    return this.#files.has(file);
  }

  add(file: Resource): void {
    if (this.has(file)) return this.touch(file);
    this.#files.add(file);
    this.#bytes += file.sizeBytes;
    this.#pageBytes += file.sizeBytes;
    if (this.#pageBytes <= PROTECTED_SHARE * this.#quotaBytes) this.#protected.add(file);
    for (const oldest of this.#files) {
      if (this.#bytes <= this.#quotaBytes) break;
      if (this.#protected.has(oldest)) continue;
      this.#files.delete(oldest);
      this.#bytes -= oldest.sizeBytes;
      this.onEvicted?.(oldest);
    }
  }

  /** A peer reads it. */
  touch(file: Resource): void {
    if (this.#files.delete(file)) this.#files.add(file);
  }

  closePage(): void {
    this.#protected.clear();
    this.#pageBytes = 0;
  }
}
