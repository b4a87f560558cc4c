import { readFile } from "node:fs/promises";
import { basename } from "node:path/posix";
import { MIB } from "../../base/bytes.ts";
import { kindOf, mayLoadOthers } from "../../content/file-kind.ts";
import { APP_SHELL, type Route, type RouteFile, routeKey } from "../../content/routes.ts";
import { choosePaths, DESKTOP } from "../../content/srcset.ts";
import { normalizePath } from "../../content/url-path.ts";
import type { ListedFile } from "../../platform/node/listed-file.ts";
import { HtmlPage } from "../prepare/html-page.ts";
import { pageReferences } from "./html-references.ts";
import { SiteGraph } from "./site-graph.ts";
import { type References, scriptReferences, styleReferences } from "./text-references.ts";

export interface SiteRoutes {
  /** Sorted by key. */
  readonly rows: readonly (readonly [key: string, route: Route])[];
  /** For each page but the home page, ascending: the size of what it loads and the home page does not. */
  readonly nextPageBytes: readonly number[];
}

/** Lets repeated builds of a folder scan only what has changed. By path. */
export type Scans = Map<string, { readonly stamp: string; readonly found: References | undefined }>;

const MAX_SCANNED_BYTES = 3 * MIB;
/** A script with more paths is data. */
const MAX_STRINGS = 1000;
/** What frameworks call the page for routes that are not prerendered. */
const SHELLS = ["200.html", "index.csr.html", "index.html"];

/**
 * Finds what the pages, scripts and style sheets among these files load.
 * @param unshared paths that do not count in `nextPageBytes`
 */
export async function findRoutes(
  files: readonly ListedFile[],
  base: string | undefined,
  { scans, unshared }: { readonly scans?: Scans; readonly unshared?: ReadonlySet<string> } = {},
): Promise<SiteRoutes> {
  const scanned = files.filter(
    ({ path, sizeBytes }) => mayLoadOthers(path) && sizeBytes <= MAX_SCANNED_BYTES,
  );
  if (scanned.length === 0) return { rows: [], nextPageBytes: [] };
  const sizes = new Map(files.map(({ path, sizeBytes }) => [path, sizeBytes]));
  // Most strings name no file, and are dropped before each page resolves them.
  const segments = new Set(files.flatMap(({ path }) => path.split("/")));
  const mayExist = (text: string) => segments.has(normalizePath(basename(text.replace(/[?#].*/s, ""))));
  const references = new Map<string, References>();
  for (const file of scanned) {
    const [known, stamp] = [scans?.get(file.path), `${file.fingerprint} ${file.changedMs}`];
    // Cloned, because V8 keeps a file's whole text as long as any substring. An upload may be deleted at any time.
    const found =
      known?.stamp === stamp ? known.found : structuredClone(await scan(file).catch(() => undefined));
    scans?.set(file.path, { stamp, found });
    if (found)
      references.set(file.path, { ...found, strings: found.strings.filter(mayExist).slice(0, MAX_STRINGS) });
  }
  for (const path of scans?.keys() ?? []) if (!sizes.has(path)) scans?.delete(path);
  const graph = new SiteGraph([...sizes.keys()], references, base);
  const routes = new Map([...references.keys()].map((path) => [routeKey(path), graph.routeOf(path)]));
  const pages = [...references.keys()].filter((path) => kindOf(path) === "page" && routeKey(path) !== "404");
  const shellPath = SHELLS.find(
    (path) => pages.includes(path) && (pages.length === 1 || !references.get(path)?.page?.hasLinks),
  );
  const shell = shellPath && graph.routeOf(shellPath, true);
  if (shell) routes.set(APP_SHELL, shell);

  const home = new Set(choosePaths(routes.get("")?.files ?? [], DESKTOP));
  const bytesOf = (loaded: readonly RouteFile[] = []) =>
    choosePaths(loaded, DESKTOP).reduce(
      (sum, path) => sum + (home.has(path) || unshared?.has(path) ? 0 : (sizes.get(path) ?? 0)),
      0,
    );
  const next = pages
    .map(routeKey)
    .filter((key) => key !== "")
    .map((key) => routes.get(key)?.files);
  return {
    rows: [...routes]
      .filter(([, route]) => route.files.length + route.guesses.length > 0)
      .sort(([a], [b]) => (a < b ? -1 : 1)),
    nextPageBytes: [...next, ...(shell ? [shell.guesses] : [])].map(bytesOf).sort((a, b) => a - b),
  };
}

async function scan({ path, location }: ListedFile): Promise<References> {
  const bytes = await readFile(location);
  if (kindOf(path) === "page") return pageReferences(new HtmlPage(bytes));
  return (kindOf(path) === "style" ? styleReferences : scriptReferences)(bytes.toString());
}
