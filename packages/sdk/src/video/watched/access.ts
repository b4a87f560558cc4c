import { second } from "../../base/time.ts";
import { parseSegmentUrl } from "../../client/media/byte-ranges.ts";
import { asNamed, type SegmentAddress } from "../../client/media/played-segment.ts";
import { serviceUrl } from "../../client/media/service-offer.ts";
import type { GivenOptions } from "../../client/options.ts";
import { PUBLIC_HEADER, type SegmentQuery } from "../../content/segment-query.ts";
import type { Hasher } from "../../engine/ports.ts";
import { marked } from "../../platform/origin/mark.ts";
import type { IndexedSegment } from "../../platform/store/segment-index.ts";
import { resultWithin } from "../../platform/timers.ts";
import { keyOf } from "../../platform/urls.ts";
import { hashUrl } from "../../segments/stored/index-entry.ts";
import { isBelowPrefixes } from "../../segments/stored/public-prefixes.ts";

const TIMEOUT_MS = 10 * second;

export interface AccessParts {
  readonly options: GivenOptions;
  readonly pageUrl: string;
  readonly hasher: Hasher;
  readonly fetch: (url: string, init: RequestInit) => Promise<Response>;
}

/**
 * Which video is public. A later page's user may have no access to a title, so only that is offered. Either the owner has named
 * its prefix, or anybody could request it as the player did. Segments that came with a login are never stored.
 */
export class Access {
  readonly #parts: AccessParts;
  /** Undefined for the bare option. */
  readonly #prefixes: readonly string[] | undefined;

  constructor(parts: AccessParts) {
    const { seedWatched } = parts.options;
    this.#parts = parts;
    this.#prefixes = typeof seedWatched === "object" ? seedWatched : undefined;
  }

  /** False if the manifest service has to confirm each track. */
  get hasPrefixes(): boolean {
    return this.#prefixes !== undefined;
  }

  /** Why a playlist's or segment's URL does not count as public, as the end of a sentence about its title. */
  objection(url: string, canonical = url): string | undefined {
    if (this.#prefixes)
      return isBelowPrefixes(this.#prefixes, canonical, this.#parts.pageUrl)
        ? undefined
        : "is not below one of the option's prefixes";
    const { origin, search } = new URL(url);
    // A page cannot see its `HttpOnly` cookies.
    if (origin === new URL(this.#parts.pageUrl).origin)
      return "comes from the page's own origin, and so with its cookies";
    // Not every CDN's signature is known.
    return search || keyOf(url) !== keyOf(canonical) ? "has a query or a token in its URLs" : undefined;
  }

  /** Without prefixes, the player must have requested it by its canonical URL. */
  async allows({ key, urlHash }: IndexedSegment): Promise<boolean> {
    const segment = parseSegmentUrl(key);
    if (this.objection(segment.url)) return false;
    return this.hasPrefixes || urlHash === (await hashUrl(segment, this.#parts.hasher));
  }

  /**
   * Whether playlists that need no login lead to a VOD segment. Undefined if that is unknown. A page cannot tell: its player, a
   * library or a Service Worker may sign their requests. So the manifest service reads them as a stranger.
   */
  async isReachable(playlist: string, segment: SegmentAddress): Promise<boolean | undefined> {
    const { options, fetch } = this.#parts;
    const query: SegmentQuery = {
      viewer: `${Math.random()}`,
      public: asNamed(segment),
      wanted: [],
      loaded: [],
    };
    const ask = async () => {
      const url = serviceUrl(options.signal ?? "", "/segments", { playlist });
      const { headers } = await fetch(marked(url), { method: "POST", body: JSON.stringify(query) });
      return headers.has(PUBLIC_HEADER) ? headers.get(PUBLIC_HEADER) === "1" : undefined;
    };
    return resultWithin(TIMEOUT_MS, ask()).catch(() => undefined);
  }
}
