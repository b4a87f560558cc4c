import { toHex } from "../../base/bytes.ts";
import type { ManifestSources } from "../../client/session/manifest-sources.ts";
import type { Manifests } from "../../client/session/manifests.ts";
import type { OpenManifest } from "../../client/session/open-manifest.ts";
import { type ManifestPart, partPath } from "../../content/manifest-parts.ts";
import { type RouteFile, routeFinder } from "../../content/routes.ts";
import { choosePaths } from "../../content/srcset.ts";

/** Looks pages up in the route tables of a session's manifests. */
export class RouteTables {
  readonly #manifests: Manifests;
  readonly #download: ManifestSources["download"];
  /** Parts of tables and of manifests, by id. Each is requested once, also if that fails. */
  readonly #requested = new Map<string, Promise<unknown> | undefined>();

  constructor(manifests: Manifests, download: ManifestSources["download"]) {
    this.#manifests = manifests;
    this.#download = download;
  }

  /** `mayRequest` is called before each request to the origin. Rejects where a table is missing or malformed. */
  async find(url: string, mayRequest: () => boolean): Promise<{ urls: string[]; guesses: string[] }> {
    const once = async ({ id }: ManifestPart, request: () => Promise<unknown> | undefined) => {
      if (!this.#requested.has(id) && mayRequest()) this.#requested.set(id, request());
      return this.#requested.get(id);
    };
    for (const open of this.#manifests.all) {
      const { manifest } = open;
      const [key, folder] = [manifest.canonical(url), manifest.canonical(manifest.folder)];
      const find = routeFinder(manifest.routes, (part) => once(part, () => this.#load(open, part)));
      const route = `${key}/`.startsWith(folder) && (await find(key.slice(folder.length)));
      if (!route) continue;
      const urls = urlsOf(route.files, manifest.folder);
      for (const file of urls) {
        const part = !this.#manifests.listing(file) && manifest.partFor(file);
        if (part) void once(part, () => this.#manifests.need(file));
      }
      return { urls, guesses: urlsOf(route.guesses, manifest.folder) };
    }
    return { urls: [], guesses: [] };
  }

  /** A part is named by its hash, so it needs no signature, and a cached copy is never stale. */
  async #load({ file: { fetch, hasher }, manifest }: OpenManifest, { id }: ManifestPart): Promise<unknown> {
    const { bytes } = await this.#download({
      url: new URL(partPath(id), manifest.url).href,
      hasher,
      fetch: (url, init) => fetch(url, { ...init, cache: "force-cache" }),
    });
    return toHex(await hasher(bytes)) === id ? JSON.parse(new TextDecoder().decode(bytes)) : undefined;
  }
}

function urlsOf(files: readonly RouteFile[], folder: string): string[] {
  return choosePaths(files, {
    width: globalThis.innerWidth ?? 0,
    pixelRatio: globalThis.devicePixelRatio ?? 1,
    matches: (query) => globalThis.matchMedia?.(query).matches ?? true,
  }).map((path) => folder + path);
}
