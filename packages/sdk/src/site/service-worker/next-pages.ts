import { dropOldest } from "../../base/drop-oldest.ts";
import { isFresh } from "../../client/validation/confirmation.ts";
import { withoutQuery } from "../../content/url-query.ts";
import { NEXT_PAGES } from "../../platform/store/indexeddb-records.ts";
import { keyOf } from "../../platform/urls.ts";
import type { KnownManifests } from "./listed-files.ts";
import { PersistentMap } from "./persistent-map.ts";
import { type OriginHeads, Validation } from "./validation.ts";

/** Beyond this the oldest are dropped. */
const MAX_PAGES = 100;
/** Over HTTP/1.1, more requests would delay the page's own. */
const MAX_EARLY_REQUESTS = 24;

/**
 * The stored files of pages that were prefetched. The origin has to confirm each before it is served, which would cost a
 * round trip at every level of a page's imports. So all are validated when the navigation starts, while its HTML loads.
 */
export class NextPages {
  readonly records = new PersistentMap<readonly string[]>(NEXT_PAGES, (pages) =>
    dropOldest(pages, MAX_PAGES),
  );
  readonly #manifests: Pick<KnownManifests, "find" | "hasMirrors">;
  readonly #heads: OriginHeads;

  constructor(manifests: Pick<KnownManifests, "find" | "hasMirrors">, heads: OriginHeads) {
    this.#manifests = manifests;
    this.#heads = heads;
  }

  /** `urls`: what the page will probably load, the most likely first. */
  prefetched(page: string, urls: readonly string[]): void {
    this.records.set(pageKey(page), urls);
  }

  /** A navigation to this URL has started. */
  opened(page: string): void {
    const urls = this.records.get(pageKey(page));
    if (!urls?.length) return;
    // Once, because some of the files are guesses.
    this.records.set(pageKey(page), []);
    const unconfirmed = urls.flatMap((url) => {
      const listed = this.#manifests.find(url);
      // The route table does not say on which host a page requests a file.
      const known =
        listed && !this.#manifests.hasMirrors(listed.manifest) ? this.#heads.get(listed) : undefined;
      // An origin may choose an image by the request's `Accept` header. Nothing waits for an image to be validated.
      const isImage = listed?.mediaType?.startsWith("image/");
      return known?.isListed && !known.isCached && !isFresh(known) && !isImage && listed ? [listed] : [];
    });
    for (const listed of unconfirmed.slice(0, MAX_EARLY_REQUESTS))
      new Validation(new Request(listed.url, { referrer: page }), listed, this.#heads).early();
  }
}

function pageKey(url: string): string {
  return withoutQuery(keyOf(url));
}
