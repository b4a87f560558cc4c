import { type ByteCache, keyFor } from "../common/cache.ts";
import type { CachingParts } from "../origin/common-parts.ts";

/** `sizeBytes`: its memory, about. */
interface Sized {
  readonly sizeBytes: number;
}

/** Remembers the last text of each live playlist with what it parsed to. Only who has read that text gets the result. */
export class ParsedPlaylists {
  readonly #last: ByteCache<Sized & { readonly text: string; readonly result: Promise<Sized> }>;

  constructor({ caches, cacheBytes }: Pick<CachingParts, "caches" | "cacheBytes">) {
    this.#last = caches.create(cacheBytes, ({ text, sizeBytes }) => text.length + sizeBytes);
  }

  /** `context`: names `parse`, and all that it depends on beside the document. */
  async of<Result extends Sized>(
    { foundAt, text }: { readonly foundAt: URL; readonly text: string },
    context: string,
    parse: () => Result | Promise<Result>,
  ): Promise<Result> {
    const key = keyFor(foundAt.href, context);
    const last = this.#last.get(key);
    if (last?.text === text) return last.result as Promise<Result>;
    const result = Promise.try(parse);
    this.#last.set(key, { text, result, sizeBytes: 0 });
    const { sizeBytes } = await result;
    if (this.#last.peek(key)?.result === result) this.#last.set(key, { text, result, sizeBytes });
    return result;
  }
}
