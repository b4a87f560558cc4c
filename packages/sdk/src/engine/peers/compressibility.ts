import { KIB } from "../../base/bytes.ts";
import { isCompressible, isSegmentPath } from "../../base/http.ts";
import type { Resource } from "../../content/manifest.ts";

/** A smaller chunk fits into one packet anyway. */
const MIN_CHUNK_BYTES = 1 * KIB;
/** A file that does not compress is sampled again after this many chunks: a later part of it may. */
const MAX_SKIPPED_CHUNKS = 256;

/**
 * Decides which uploaded chunks are worth compressing. Formats that are compressed already never are. Any other file
 * is tried, and each chunk that did not shrink doubles the number of chunks that are sent without a try.
 */
export class Compressibility {
  readonly #backoffs = new WeakMap<Resource, { chunks: number; left: number }>();

  /** Call once for each chunk, and `tried` if this returned true. */
  shouldTry(file: Resource, chunkBytes: number): boolean {
    if (chunkBytes < MIN_CHUNK_BYTES || !isCompressible(file.mediaType)) return false;
    // nginx and S3 send segments as application/octet-stream, and each new file would be tried again.
    if (isSegmentPath(file.path)) return false;
    const backoff = this.#backoffs.get(file);
    if (!backoff) return true;
    if (backoff.left-- > 0) return false;
    // The chunks that are read before this one's result are skipped too.
    backoff.left = backoff.chunks;
    return true;
  }

  tried(file: Resource, hasShrunk: boolean): void {
    if (hasShrunk) return void this.#backoffs.delete(file);
    const chunks = Math.min(MAX_SKIPPED_CHUNKS, 2 * (this.#backoffs.get(file)?.chunks ?? 1));
    this.#backoffs.set(file, { chunks, left: chunks });
  }
}
