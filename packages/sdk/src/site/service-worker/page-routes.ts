import { dropOldest } from "../../base/drop-oldest.ts";
import type { Load } from "../../platform/loads.ts";
import { keyOf } from "../../platform/urls.ts";
import { Leaders, type Pages } from "./leaders.ts";
import { KnownManifests } from "./listed-files.ts";
import { NetworkLoads } from "./network-loads.ts";
import { PartLookups } from "./part-lookups.ts";
import { Router, type RouterParts } from "./router.ts";

interface RoutesParts extends Pick<RouterParts, "heads" | "keepAlive" | "players" | "peerHistory"> {
  readonly pages: Pages;
}

/** Requests of guarded pages whose Resource Timing may be still to come. */
const MAX_GUARDED_URLS = 1000;

/** Manifests, their leaders, and all that leads a request or its bytes to one of them. */
export class Routes {
  readonly manifests: KnownManifests;
  readonly leaders: Leaders;
  readonly partLookups: PartLookups;
  readonly loads = new NetworkLoads((load) => this.report(load));
  readonly router: Router;

  constructor(parts: RoutesParts, manifests: KnownManifests) {
    this.manifests = manifests;
    this.leaders = new Leaders(parts.pages, (manifest, had) => parts.peerHistory.record(manifest, had));
    this.partLookups = new PartLookups(manifests, this.leaders);
    this.router = new Router({ ...parts, manifests, leaders: this.leaders, loads: this.loads });
  }

  /** Tells the leader of the manifest that lists the URL. False when none does. */
  report(load: Load): boolean {
    const listed = this.manifests.find(load.url);
    if (listed) this.leaders.report(listed.manifest, load);
    return listed !== undefined;
  }
}

/** Gives each guarded page routes of its own: another page's engine would seed its files to anybody. */
export class PageRoutes {
  /** Those of all unguarded pages. */
  readonly shared: Routes;
  readonly #parts: RoutesParts;
  readonly #byPage = new Map<string, Routes>();
  readonly #pageByUrl = new Map<string, string>();

  constructor(parts: RoutesParts) {
    this.#parts = parts;
    this.shared = new Routes(parts, new KnownManifests());
  }

  get all(): readonly Routes[] {
    return [this.shared, ...this.#byPage.values()];
  }

  of(pageId: string): Routes {
    const { pages, players } = this.#parts;
    if (!players.isGuarded(pageId)) return this.shared;
    const known = this.#byPage.get(pageId);
    if (known) return known;
    for (const id of this.#byPage.keys()) void pages.get(id).then((open) => open || this.#byPage.delete(id));
    // The shared routes have asked all pages who leads.
    const unasked: Pages = { get: (id) => pages.get(id), matchAll: async () => [] };
    const routes = new Routes({ ...this.#parts, pages: unasked }, new KnownManifests(async () => new Map()));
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
  ofUrl(url: string): Routes {
    return this.of(this.#pageByUrl.get(keyOf(url)) ?? "");
  }
}
