import { ByteCache } from "../base/byte-cache.ts";
import { KIB, MIB } from "../base/bytes.ts";
import { memoryLimit } from "../platform/device.ts";
import { gzip } from "../platform/gzip.ts";

const MAX_BYTES = 16 * MIB;
/** What an entry costs besides its data. */
const ENTRY_BYTES = KIB / 2;
/** A chunk that keeps more than this share of its size is not worth inflating. */
const MAX_RATIO = 0.9;

interface Entry {
  readonly gzipped: Promise<Uint8Array | undefined>;
  readonly byteLength: number;
}

/** Compresses a chunk once for all peers that request it. The least recently used chunks are evicted. */
export class GzipCache {
  readonly #entries: ByteCache<string, Entry>;

  constructor(maxBytes = memoryLimit(MAX_BYTES)) {
    this.#entries = new ByteCache(maxBytes);
  }

  /** The chunk that `key` names, gzipped; undefined if that saves too little. */
  get(key: string, chunk: Uint8Array): Promise<Uint8Array | undefined> {
    const known = this.#entries.get(key);
    if (known) return known.gzipped;
    const gzipped = gzip(chunk)
      .catch(() => chunk)
      .then((result) => {
        const kept = result.byteLength <= MAX_RATIO * chunk.byteLength ? result : undefined;
        this.#entries.put(key, { gzipped, byteLength: ENTRY_BYTES + (kept?.byteLength ?? 0) });
        return kept;
      });
    this.#entries.put(key, { gzipped, byteLength: ENTRY_BYTES });
    return gzipped;
  }
}
