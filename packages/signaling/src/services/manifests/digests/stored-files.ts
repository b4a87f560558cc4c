import { type ByteCache, type Caches, keyFor } from "../common/cache.ts";

/** Of one place: the video and audio of all that a viewer connects to. */
const MAX_REPORTS = 32;
/** The memory of a report without its hashes, about. */
const REPORT_BYTES = 512;

interface Holder {
  readonly address: string;
  readonly viewer: string;
}

interface Report extends Holder {
  readonly hashes: Uint32Array;
}

/**
 * The long lists of stored segments that pages report when a peer connects. A file takes four bytes, because the download
 * budget has room for only a few titles in entries of their own. A collision costs one download.
 */
export class StoredFiles {
  /** By place, the oldest first. */
  readonly #reports: ByteCache<readonly Report[]>;

  constructor(caches: Caches, cacheBytes: number) {
    this.#reports = caches.create(cacheBytes, (reports) =>
      reports.reduce((sum, { hashes }) => sum + REPORT_BYTES + hashes.byteLength, 0),
    );
  }

  add({ address, viewer }: Holder, places: readonly string[], files: readonly string[]): void {
    const report = { address, viewer, hashes: Uint32Array.from(files, hashOf) };
    for (const place of places) {
      const reports = [...(this.#reports.get(place) ?? [])];
      // An address replaces its own report first, so that it cannot push out those of others.
      const own = reports.findIndex((one) => one.address === address);
      if (reports.length >= MAX_REPORTS) reports.splice(Math.max(0, own), 1);
      this.#reports.set(place, [...reports, report]);
    }
  }

  /** Whether another viewer has reported the file. */
  hasOther(viewer: string, places: readonly string[], file: string): boolean {
    const hash = hashOf(file);
    const reports = places.flatMap((place) => this.#reports.get(place) ?? []);
    return reports.some((one) => one.viewer !== viewer && one.hashes.includes(hash));
  }
}

function hashOf(file: string): number {
  return Number.parseInt(keyFor(file).slice(0, 8), 16);
}
