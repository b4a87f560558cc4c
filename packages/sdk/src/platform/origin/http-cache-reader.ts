import { second } from "../../base/time.ts";
import type { CachedRequest } from "../store/segment-index.ts";
import { marked } from "./mark.ts";

/** A disk responds within this time, and reads at this rate at least. */
const RESPONSE_MS = 200;
const BYTES_PER_SECOND = 20_000_000;
/** After a miss nothing is read for this long. The pause doubles with each miss in a row. */
const FIRST_PAUSE_MS = 2 * second;

/**
 * Reads earlier responses from the HTTP cache, for a peer that requests them. Browsers allow `only-if-cached` for the page's
 * own origin alone. For another, a miss goes to the network and shows only by its time, so a slow read is aborted. At worst the
 * origin then sends this viewer what it would have sent the peer.
 */
export class HttpCacheReader {
  #pausedUntil = 0;
  #pauseMs = FIRST_PAUSE_MS;

  /** Undefined for a miss. The bytes are not verified. */
  async read({ url, range }: CachedRequest, sizeBytes: number): Promise<Uint8Array | undefined> {
    if (Date.now() < this.#pausedUntil) return undefined;
    const isOwn = new URL(url).origin === globalThis.origin;
    const abort = new AbortController();
    const timer = isOwn
      ? 0
      : setTimeout(() => abort.abort(), RESPONSE_MS + (sizeBytes * second) / BYTES_PER_SECOND);
    try {
      const response = await fetch(marked(url), {
        ...(isOwn ? { cache: "only-if-cached", mode: "same-origin" } : { cache: "force-cache" }),
        headers: range ? { range } : {},
        signal: abort.signal,
      });
      const bytes = new Uint8Array(await response.arrayBuffer());
      this.#pauseMs = FIRST_PAUSE_MS;
      return bytes;
    } catch {
      if (isOwn) return undefined;
      this.#pausedUntil = Date.now() + this.#pauseMs;
      this.#pauseMs *= 2;
      return undefined;
    } finally {
      clearTimeout(timer);
    }
  }
}
