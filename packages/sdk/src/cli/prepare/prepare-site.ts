import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { forEachConcurrently } from "../../base/concurrency.ts";
import { isPrecompressed } from "../../base/http.ts";
import { type ListedFile, unreadable } from "../../platform/node/listed-file.ts";
import { removeAbandonedDrafts } from "../drafts.ts";
import { FileChanges } from "../file-changes.ts";
import { HtmlPage } from "./html-page.ts";
import { LargeFiles } from "./large-files.ts";
import { type ListOptions, listSite, type SiteListing } from "./listed-files.ts";
import { findOwnServiceWorkers } from "./own-service-worker.ts";
import { detectRoot, type SiteLocation } from "./page-urls.ts";
import { Precaches } from "./precache.ts";
import { type PreparedPage, preparePage, restorePage, type SiteSetup } from "./prepare-page.ts";
import { writeScripts } from "./scripts.ts";
import { mirrorsIn } from "./tag-options.ts";

export interface SiteOptions
  extends ListOptions,
    Pick<SiteSetup, "root" | "attributes" | "minImageBytes" | "minLinkBytes"> {
  /** Absolute, with symlinks resolved. */
  readonly directory: string;
  /** By name; undefined deletes one. */
  readonly scripts: ReadonlyMap<string, Buffer | undefined>;
  readonly isRemoving: boolean;
  readonly onPage?: (done: number, total: number) => void;
}

export interface PreparedSite extends SiteLocation {
  readonly listing: SiteListing;
  /** Paths that a page loads from a CDN without `crossorigin`. */
  readonly unshared: ReadonlySet<string>;
  readonly precacheNotes: readonly string[];
  readonly changedScripts: number;
  readonly pages: readonly (PreparedPage & { readonly name: string; readonly isChanged: boolean })[];
}

/** Has the compressed copies that `--remove` could not produce again. */
export const ORIGINALS_FOLDER = ".rivulet-originals";

/** How many pages, from the top down, are searched for the site's URL path and its Service Worker. */
const SURVEYED_PAGES = 20;
const PAGES_AT_ONCE = 8;

/** Copies the scripts and edits the pages; after an error, no file has changed. */
export async function prepareSite(options: SiteOptions): Promise<PreparedSite> {
  const { directory, scripts } = options;
  const listing = await listSite({
    ...options,
    base: options.root,
    listsUnnamed: options.listsUnnamed || options.isRemoving,
  });
  const originals = join(directory, ORIGINALS_FOLDER);
  for (const folder of [...listing.draftFolders, originals]) await removeAbandonedDrafts(folder);
  const listed = new Set(listing.listed.map(({ path }) => path));
  const files = new Map(listing.files.map((file) => [file.path, file]));
  const pageFiles = pagesAmong(listing.files, directory);
  const surveyed = new Map<string, HtmlPage>();
  for (const file of pageFiles.slice(0, SURVEYED_PAGES)) surveyed.set(file.path, await readPage(file));
  const mirrors = mirrorsIn(options.attributes.get("data-mirrors"));
  const root = options.root ?? detectRoot(surveyed, (path) => files.has(path), mirrors);
  const ownWorkers = await findOwnServiceWorkers(surveyed, files, { root, mirrors });
  // A page's size changes with its marks, and precompressed files bypass peers.
  const markable = listing.listed.filter(({ name }) => !isPage(name) && !isPrecompressed(name));
  // A precache list names all files.
  const loaders = listing.files.filter(({ path }) => !ownWorkers.some((worker) => worker.path === path));
  const setup: SiteSetup = {
    ...options,
    root,
    ownWorkers,
    isListed: (path) => listed.has(path),
    largeFiles: options.isRemoving ? undefined : await LargeFiles.find(loaders, listed),
    sizes: new Map(markable.map(({ path, sizeBytes }) => [path, sizeBytes])),
  };

  return FileChanges.apply(async (changes) => {
    const changedScripts = await writeScripts(changes, directory, scripts);
    const pages: PreparedSite["pages"][number][] = [];
    const precaches = new Precaches();
    let done = 0;
    await forEachConcurrently(pageFiles, PAGES_AT_ONCE, async (file, index) => {
      const page = surveyed.get(file.path) ?? (await readPage(file));
      const prepared = (options.isRemoving ? restorePage : preparePage)(page, file.path, setup);
      const bytes = page.bytes();
      const isChanged = await changes.write(file.location, bytes);
      if (isChanged) precaches.addPage(page.source, bytes);
      pages[index] = { ...prepared, name: file.name, isChanged };
      options.onPage?.(++done, pageFiles.length);
    });
    const precacheNotes = await precaches.update(listing.files, ownWorkers, changes);
    const unshared = new Set(pages.flatMap(({ hosts }) => hosts?.unshared ?? []));
    return { listing, root, mirrors, unshared, precacheNotes, changedScripts, pages };
  }, originals);
}

function isPage(name: string): boolean {
  return /\.html?$/i.test(name);
}

/** Upper folders and index pages first. A page that symlinks lead to counts once, by its own name. */
function pagesAmong(files: readonly ListedFile[], directory: string): ListedFile[] {
  const byLocation = new Map<string, ListedFile>();
  // A plain folder may be the project's too, and the pages of its packages are not ours to edit.
  for (const file of files.filter(({ name }) => isPage(name) && !/(^|\/)node_modules\//.test(name)))
    if (!byLocation.has(file.location) || file.location === join(directory, file.name))
      byLocation.set(file.location, file);
  const rank = ({ name }: ListedFile) =>
    2 * name.split("/").length - Number(/(^|\/)index\.html?$/i.test(name));
  return [...byLocation.values()].sort((a, b) => rank(a) - rank(b));
}

async function readPage({ location, name }: ListedFile): Promise<HtmlPage> {
  const bytes = await readFile(location).catch((cause) => Promise.reject(unreadable(`"${name}"`, cause)));
  return new HtmlPage(bytes);
}
