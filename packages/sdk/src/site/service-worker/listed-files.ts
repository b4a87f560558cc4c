import { fromBase64Url, fromHex } from "../../base/bytes.ts";
import { dropOldest } from "../../base/drop-oldest.ts";
import type { ListedFileEntry, ListedFiles } from "../../client/manifest/listed-files.ts";
import { UrlMap } from "../../client/manifest/url-map.ts";
import type { Described } from "../../client/validation/response-match.ts";
import { isDecoded, storedUrl } from "../../content/decoded-files.ts";
import { loadOutline } from "../../page/manifest-outline.ts";
import { deleteCatalogue, readCatalogues } from "../../platform/store/listed-files.ts";
import { keyOf, parseUrl } from "../../platform/urls.ts";
import type { Named } from "./messages.ts";
import { fetchNetwork } from "./network.ts";
import { isPublished, isServed } from "./published-manifests.ts";

/** A file that a manifest lists. */
export interface ListedFile extends Described {
  /** As it is requested. */
  readonly url: string;
  readonly pieceBytes: number;
  readonly mediaType: string | undefined;
  readonly root: Uint8Array;
  readonly hashes: Uint8Array;
  readonly manifest: string;
  /** Whether the origin serves the manifest that lists it now. */
  readonly isCurrent: () => Promise<boolean>;
}

interface KnownManifest extends ListedFiles {
  readonly byUrl: UrlMap<ListedFileEntry>;
  /** The root of its files' origin. */
  readonly folder: string;
}

/** Pages send their `data-rivulet` URLs again on each visit. */
const MAX_OPTED_IN = 5000;

/** The files that this site's manifests list, as leader tabs reported them. validation.ts checks whether they changed. */
export class KnownManifests {
  /** Settles when the manifests that earlier runs of the Service Worker knew are read. */
  readonly loaded: Promise<void>;
  readonly #known = new Map<string, KnownManifest>();
  /** Until a leader reports its manifest. */
  readonly #lookedUp = new Map<string, ListedFile>();
  readonly #optedIn = new Set<string>();
  /** Manifests that `dropUnpublished` has found. Once is enough, as a Service Worker lives for minutes. */
  readonly #checked = new Set<string>();

  constructor(readStored = readCatalogues) {
    this.loaded = readStored().then(
      (stored) => {
        for (const [manifest, files] of stored)
          if (!this.#known.has(manifest)) this.#set(manifest, files as ListedFiles);
      },
      // Storage is forbidden here: the next leader tab reports its manifest.
      () => undefined,
    );
  }

  /** The file of a URL; undefined when no known manifest lists it. */
  find(url: string): ListedFile | undefined {
    const key = keyOf(url);
    for (const [manifest, { byUrl, publishedAt, content }] of this.#known) {
      const entry = byUrl.get(url);
      if (!entry) continue;
      const [listedUrl, sizeBytes, pieceBytes, mediaType, root, hashes, version] = entry;
      const isCurrent = () => isPublished(version ?? { url: manifest, content });
      const file = { listedUrl, sizeBytes, pieceBytes, mediaType, root, hashes, isCurrent };
      const decoded = isDecoded(url) && { storedBytes: byUrl.get(storedUrl(url))?.[1] };
      return { ...file, url: key, manifest, publishedAt, isOptedIn: this.#optedIn.has(key), ...decoded };
    }
    return this.#lookedUp.get(key);
  }

  /** On a first visit, a player begins before an engine reports the manifest. The page has just loaded that. */
  async lookUp(url: string, { manifest, mirrors }: Named): Promise<void> {
    if (this.find(url)) return;
    const load = (part: string) => fetchNetwork(part, { cache: "force-cache" });
    const outline = await loadOutline(manifest, { load, mirrors, keepsHashes: true });
    const file = await outline?.fileOf(url);
    const hashes = fromBase64Url(file?.pieces ?? "");
    // The outline ignores a query, and the site's rules for that are the engine's.
    if (!outline || !file?.pieceBytes || !hashes?.length || url.includes("?")) return;
    const isCurrent = () => isPublished({ url: manifest, content: outline.content });
    const about = { url: keyOf(url), manifest, isCurrent, isOptedIn: true };
    this.#lookedUp.set(about.url, {
      ...file,
      ...about,
      pieceBytes: file.pieceBytes,
      root: fromHex(file.root),
      hashes,
    });
  }

  /** Whether a URL is listed, or is in a folder whose files a part of a manifest may list. */
  mayList(url: string): boolean {
    const isInFolder = ({ isSplit, rules, folder }: KnownManifest) =>
      isSplit && [folder, ...(rules?.mirrors ?? [])].some((one) => url.startsWith(one));
    return [...this.#known.values()].some(isInFolder) || this.find(url) !== undefined;
  }

  /** Whether pages may request a manifest's files by other URLs than the listed ones. */
  hasMirrors(manifest: string): boolean {
    return Boolean(this.#known.get(manifest)?.rules?.mirrors.length);
  }

  /** The Merkle roots of all listed files. */
  get roots(): Uint8Array[] {
    return [...this.#known.values()].flatMap(({ entries }) => entries.map(([, , , , root]) => root));
  }

  /** The URLs of the manifests that have parts. */
  get split(): string[] {
    return [...this.#known].flatMap(([manifest, { isSplit }]) => (isSplit ? manifest : []));
  }

  /** False when the manifest lists nothing, as that of a live stream, whose player calls the engine directly. */
  update(manifest: string, files: ListedFiles): boolean {
    if (files.content === "") return false;
    this.#set(manifest, files);
    // A part that is not loaded yet may list them.
    if (!files.isSplit) this.#lookedUp.clear();
    return true;
  }

  mark(urls: readonly string[]): void {
    for (const url of urls) this.#optedIn.add(keyOf(url));
    dropOldest(this.#optedIn, MAX_OPTED_IN);
  }

  /** Forgets manifests that the site does not publish any more. True if that is all of them, and all of `earlier`. */
  async dropUnpublished(isInUse: (manifest: string) => boolean, earlier: Iterable<string>): Promise<boolean> {
    const manifests = new Set([...this.#known.keys(), ...earlier]);
    let dropped = 0;
    for (const manifest of manifests) {
      if (isInUse(manifest) || this.#checked.has(manifest)) continue;
      const isFound = await isServed(manifest);
      if (isFound) this.#checked.add(manifest);
      if (isFound !== false) continue;
      await this.#drop(manifest);
      dropped++;
    }
    return dropped > 0 && dropped === manifests.size;
  }

  /** Forgets the files of an earlier deployment, which no engine replaces while the visitor is alone. */
  async dropOutdated(manifest: string, published: string): Promise<void> {
    await this.loaded;
    if ((this.#known.get(manifest)?.content ?? published) !== published) await this.#drop(manifest);
  }

  async #drop(manifest: string): Promise<void> {
    this.#known.delete(manifest);
    this.#lookedUp.clear();
    await deleteCatalogue(manifest).catch(() => undefined);
  }

  #set(manifest: string, files: ListedFiles): void {
    const entries = files.entries.map((entry) => [entry[0], entry] as const);
    const folder = parseUrl("/", entries[0]?.[0] ?? manifest)?.href ?? manifest;
    this.#known.set(manifest, { ...files, folder, byUrl: new UrlMap(files.rules, entries) });
  }
}
