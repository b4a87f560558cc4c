import { dropOldest } from "../../base/drop-oldest.ts";
import { keyOf } from "../../platform/urls.ts";
import type { Pages } from "./leaders.ts";
import { KnownManifests } from "./listed-files.ts";
import { Router, type RouterParts } from "./router.ts";

/** Requests of guarded pages whose Resource Timing may be still to come. */
const MAX_GUARDED_URLS = 1000;

/** Gives each guarded page routes of its own: another page's engine would seed its files to anybody. */
export class PageRoutes {
  /** Those of all unguarded pages. */
  readonly shared: Router;
  readonly #parts: RouterParts;
  readonly #byPage = new Map<string, Router>();
  readonly #pageByUrl = new Map<string, string>();

  constructor(parts: RouterParts) {
    this.#parts = parts;
    this.shared = new Router(parts, new KnownManifests());
  }

  get all(): readonly Router[] {
    return [this.shared, ...this.#byPage.values()];
  }

  of(pageId: string): Router {
    const { pages, players } = this.#parts;
    if (!players.isGuarded(pageId)) return this.shared;
    const known = this.#byPage.get(pageId);
    if (known) return known;
    for (const id of this.#byPage.keys()) void pages.get(id).then((open) => open || this.#byPage.delete(id));
    // The shared routes have asked all pages who leads.
    const unasked: Pages = { get: (id) => pages.get(id), matchAll: async () => [] };
    const routes = new Router({ ...this.#parts, pages: unasked }, new KnownManifests(async () => new Map()));
    this.#byPage.set(pageId, routes);
    return routes;
  }

  /** Call for each request, so that `ofUrl` knows it. */
  requested(pageId: string, url: string): void {
    if (!this.#parts.players.isGuarded(pageId)) return;
    this.#pageByUrl.delete(keyOf(url));
    dropOldest(this.#pageByUrl.set(keyOf(url), pageId), MAX_GUARDED_URLS);
  }

  /** For a load that names no page, such as the Service Worker's own. */
  ofUrl(url: string): Router {
    return this.of(this.#pageByUrl.get(keyOf(url)) ?? "");
  }
}
