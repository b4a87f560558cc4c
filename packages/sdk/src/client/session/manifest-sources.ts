import { RivuletError } from "../../base/errors.ts";
import type { ContentId } from "../../base/ids.ts";
import { second } from "../../base/time.ts";
import { Geometry } from "../../content/geometry.ts";
import { type ManifestPart, partPath } from "../../content/manifest-parts.ts";
import type { Hasher } from "../../engine/ports.ts";
import type { Origin } from "../../platform/origin/port.ts";
import { isIpfs } from "../../platform/urls.ts";
import type { Environment } from "../environment.ts";
import type { IpfsAccess } from "../extension.ts";
import { loadManifestIndex, ManifestIndex } from "../manifest/manifest-index.ts";
import { downloadManifest, loadManifest, type ManifestFile, withCache } from "../manifest/manifest-loader.ts";
import { servedResources } from "../manifest/served-resources.ts";
import type { Predictor } from "../media/segment-predictor.ts";
import type { CheckedOptions } from "../options.ts";
import type { Delivered } from "../stats/manifest-statistics.ts";

/** A loaded manifest, with where it and its files come from. */
export interface ManifestSource {
  readonly file: ManifestFile;
  readonly manifest: ManifestIndex;
  readonly origin: Origin;
  /** Default: the page's. */
  readonly fetch?: Environment["fetch"];
  /** Default: by the numbers in the files' names. */
  readonly predictor?: Predictor;
  readonly onDelivered?: (delivered: Delivered) => void;
  /** The origin's bytes of a resource are not the listed ones. Default: a `stale-manifest` problem. */
  readonly onStale?: (resource: number) => void;
}

interface ManifestSourcesParts {
  readonly options: CheckedOptions;
  readonly environment: Pick<Environment, "fetch" | "origin">;
  /** Adds the viewer's login or token to a request. */
  readonly guard?: Pick<ManifestFile, "fetch"> | undefined;
  readonly isBesidePlaylist?: boolean;
  readonly hasher: Hasher;
  readonly ipfs: () => Promise<IpfsAccess>;
}

/** Nothing waits for a retry, so a slow origin gets more time. */
const RETRY_IDLE_TIMEOUT_MS = 30 * second;

/** Loads the manifests of one session. All methods throw what `loadManifestIndex` throws. */
export class ManifestSources {
  /** For plugins. */
  readonly download = downloadManifest;
  readonly reload = loadManifest;
  readonly #parts: ManifestSourcesParts;
  #origin: Origin | undefined;
  /** The base of the first manifest. `mirrors` and the paths in stats and events are relative to it. */
  #siteBase: string | undefined;

  constructor(parts: ManifestSourcesParts) {
    this.#parts = parts;
  }

  get hasher(): Hasher {
    return this.#parts.hasher;
  }

  /** For the manifest of one stream, whose URL has its playlist's query. `mirrors` then refer to it. */
  besidePlaylist(): ManifestSources {
    return new ManifestSources({ ...this.#parts, isBesidePlaylist: true });
  }

  file(url: string): ManifestFile {
    const { options, environment, guard, hasher, isBesidePlaylist = false } = this.#parts;
    return { url, hasher, fetch: (guard ?? environment).fetch, key: options.manifestKey, isBesidePlaylist };
  }

  /** An empty listing that the page fills itself. */
  growing(content: ContentId, base: string, isLive: boolean): ManifestIndex {
    return new ManifestIndex({ content, geometry: Geometry.growing(isLive), base, hasher: this.hasher });
  }

  /** `retryCache`: the cache mode, if this is not the first attempt. */
  async load(url: string, retryCache?: RequestCache): Promise<ManifestSource> {
    const { environment, ipfs } = this.#parts;
    const file = { ...this.file(url), ...(isIpfs(url) && { fetch: (await ipfs()).manifest }) };
    const retried = retryCache && { ...withCache(file, retryCache), idleTimeoutMs: RETRY_IDLE_TIMEOUT_MS };
    const manifest = await this.#index(retried ?? file);
    this.#siteBase ??= manifest.base;
    if (isIpfs(manifest.base)) {
      const extension = await ipfs();
      const spelled = manifest.withSpellings(extension.spellings(manifest.base, url));
      const fetch: Environment["fetch"] = (input, init) => extension.fetch(input, init);
      return { file, fetch, manifest: spelled, origin: extension.origin(spelled) };
    }
    this.#origin ??= environment.origin();
    return { file, manifest, origin: this.#origin };
  }

  /** A part is named by its hash, so it needs no signature, and a cached copy is never stale. */
  async loadPart(index: ManifestSource, { id }: ManifestPart): Promise<ManifestSource> {
    const file = { ...index.file, url: new URL(partPath(id), index.manifest.url).href, key: undefined };
    const manifest = await this.#index(withCache(file, "force-cache"), index.manifest);
    if (manifest.content === id) return { ...index, file, manifest };
    throw new RivuletError(
      "manifest-untrusted",
      `${file.url} does not have the hash that its name says. Serve it byte for byte as it was generated.`,
    );
  }

  #index(file: ManifestFile, index?: ManifestIndex): Promise<ManifestIndex> {
    const { options } = this.#parts;
    return loadManifestIndex(file, servedResources(options), { ...options, siteBase: this.#siteBase, index });
  }
}
