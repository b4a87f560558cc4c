import { MIB } from "../../base/bytes.ts";
import type { KeptDetails } from "../../client/playback.ts";

const MAX_MEMORY_BYTES = 24 * MIB;

export interface HeldSegment {
  readonly url: string;
  readonly sizeBytes: number;
  readonly loadedAt: number;
  details: KeptDetails;
  /** On disk: its cache and its key there, or undefined if the browser did not store it. */
  body: Uint8Array | Promise<[Cache, string] | undefined>;
}

/** The segments that a page loaded before its engine ran, unhashed: the latest in memory, and earlier ones on disk. */
export class HeldSegments {
  readonly latest: HeldSegment[] = [];
  readonly #onDisk: HeldSegment[] = [];
  #cache: Promise<Cache> | undefined;

  /** `quotaBytes`: how much may be on disk. Returns the bytes that were dropped before anybody had counted them. */
  add(url: string, body: Uint8Array, details: KeptDetails, quotaBytes: number): number {
    let droppedBytes = 0;
    this.latest.push({ url, body, details, sizeBytes: body.byteLength, loadedAt: performance.now() });
    while (sizeOf(this.latest) > MAX_MEMORY_BYTES) {
      const oldest = this.latest.shift() as HeldSegment;
      if (!oldest.details.playback?.live && sizeOf([...this.#onDisk, oldest]) <= quotaBytes)
        this.#onDisk.push({ ...oldest, body: this.#store(oldest.body as BodyInit).catch(() => undefined) });
      else if (!oldest.details.isCounted) droppedBytes += oldest.sizeBytes;
    }
    return droppedBytes;
  }

  /** The oldest first. */
  take(): HeldSegment[] {
    this.#cache = undefined;
    return [...this.#onDisk.splice(0), ...this.latest.splice(0)];
  }

  async #store(body: BodyInit): Promise<[Cache, string]> {
    const key = `/rivulet-${Math.random()}`;
    // A deleted cache stays usable, and the browser removes it with the page, however that ends.
    this.#cache ??= caches.open(key).finally(() => caches.delete(key));
    const cache = await this.#cache;
    await cache.put(key, new Response(body));
    return [cache, key];
  }
}

export async function readHeld(body: HeldSegment["body"]): Promise<Uint8Array | undefined> {
  const held = await body;
  if (!Array.isArray(held)) return held;
  const [cache, key] = held;
  const bytes = await (await cache.match(key))?.arrayBuffer();
  void cache.delete(key);
  return bytes && new Uint8Array(bytes);
}

function sizeOf(segments: readonly HeldSegment[]): number {
  return segments.reduce((sum, { sizeBytes }) => sum + sizeBytes, 0);
}
