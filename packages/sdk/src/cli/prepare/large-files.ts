import { readFile } from "node:fs/promises";
import { basename, dirname } from "node:path/posix";
import { MIB } from "../../base/bytes.ts";
import { mediaTypeOf } from "../../base/http.ts";
import type { ListedFile } from "../../platform/node/listed-file.ts";
import { isCompressedCopy } from "../decoded-files.ts";
import { absoluteUrlsIn, absoluteUrlsOf, mayNameData } from "../routes/absolute-urls.ts";
import { earlyElements, isOfPlayer } from "../routes/element-requests.ts";
import { attributeOf, type Element, type HtmlPage, textOf } from "./html-page.ts";
import { DOWNLOAD } from "./marks.ts";
import type { PageUrls } from "./page-urls.ts";

/*
 * Finds the large files that a page may load as it opens, by their names in its markup and scripts. Loaders join those names
 * to folders in many ways, so only a name's last part is compared. A wrong result costs the page one small script.
 */

/** A smaller file has arrived before a peer is connected. */
export const MIN_LARGE_BYTES = 4 * MIB;
const MAX_SCANNED_BYTES = 16 * MIB;
/** How many scripts lie between a page and a file at most. */
const MAX_DEPTH = 4;
/** A tag names a folder in place of more files than this. */
const MAX_FOLDER_FILES = 8;
const MAX_NAMED = 24;

const SCRIPT = /\.(m?js|json|gltf)$/i;
const PAGE = /\.html?$/i;
/** The browser loads these itself, or an adapter does. */
const NOT_FETCHED = /\.(html?|m?js|css|map|ts|m4s)$/i;
const NAME = /[\w%@~+.-]+/g;
const OWN_TAG = /<script[^>]*data-rivulet-prepared[^>]*>/g;

export interface PageLoads {
  /** Paths of files, and of folders. */
  readonly paths: readonly string[];
  readonly files: readonly ListedFile[];
  readonly hasMedia: boolean;
  /** Those that a player, or a `<source>` of one, names by `data-rivulet`. */
  readonly marked: readonly ListedFile[];
  /** The large files that a first page requests too early for peers, each with its player or preload. */
  readonly missed: readonly { readonly file: ListedFile; readonly element: Element }[];
  /** The scripts that may load them. */
  readonly scripts: readonly Element[];
  /** The URLs with a host, in the markup and in those scripts, that may name them. */
  readonly absoluteUrls: readonly string[];
}

export class LargeFiles {
  /** By the name of a large file, or of a script that may load some. */
  readonly #loaded = new Map<string, Set<ListedFile>>();
  /** By the name of a script: the absolute URLs of large files in it, and in the scripts that it names. */
  readonly #absoluteUrls = new Map<string, Set<string>>();
  readonly #byPath: ReadonlyMap<string, ListedFile>;
  /** Data that no page or script names, such as what `--include` has added: a script computes its URL. */
  #unnamed: readonly ListedFile[] = [];

  private constructor(large: readonly ListedFile[]) {
    this.#byPath = new Map(large.map((file) => [file.path, file]));
    for (const file of large) add(this.#loaded, basename(file.path), [file]);
  }

  /** `listed`: the paths in the manifest. A tag must reveal no others. */
  static async find(files: readonly ListedFile[], listed: ReadonlySet<string>): Promise<LargeFiles> {
    const large = files.filter(
      ({ path, sizeBytes }) =>
        listed.has(path) &&
        sizeBytes >= MIN_LARGE_BYTES &&
        !NOT_FETCHED.test(path) &&
        !isCompressedCopy(path, listed),
    );
    const found = new LargeFiles(large);
    if (large.length > 0) await found.#scan(files, large);
    return found;
  }

  /** `own`: Rivulet's tags of an earlier run. */
  loadsOf(page: HtmlPage, path: string, urls: PageUrls, own: readonly Element[]): PageLoads {
    if (this.#byPath.size === 0)
      return {
        paths: [],
        files: [],
        hasMedia: false,
        marked: [],
        missed: [],
        scripts: [],
        absoluteUrls: [],
      };
    const elements = page.elements.filter((one) => !own.includes(one) && mayNameData(one));
    const scripts = elements.filter(isExecuted);
    const folder = path.slice(0, path.lastIndexOf("/") + 1);
    const isBelow = (file: ListedFile) => file.path.startsWith(folder);
    const namedBy = (element: Element): ListedFile[] => {
      const values = element.attrs.map(({ value }) => value);
      const byName = namesOf(element).flatMap((name) => {
        // Each of a site's games may have a `game.data`.
        const all = [...(this.#loaded.get(name) ?? [])];
        return all.some(isBelow) ? all.filter(isBelow) : all;
      });
      return [...byName, ...values.flatMap((value) => this.#byPath.get(urls.fileOf(value) ?? "") ?? [])];
    };
    const naming = scripts.filter((script) => namedBy(script).length > 0);
    const others = [
      ...elements.filter((one) => !scripts.includes(one)).flatMap(namedBy),
      ...this.#unnamed.filter(isBelow),
    ];
    const usable = others.filter((file) => scripts.length > 0 || isMedia(file));
    const files = [...new Set([...naming.flatMap(namedBy), ...usable])].sort(
      (a, b) => b.sizeBytes - a.sizeBytes,
    );
    const fileIn = (element: Element, name: string) => {
      const url = attributeOf(element, name);
      const file = url && this.#byPath.get(urls.fileOf(url) ?? "");
      return file ? [file] : [];
    };
    const marked = elements.filter(isOfPlayer).flatMap((one) => fileIn(one, "data-rivulet"));
    return {
      paths: withFolders(files).slice(0, MAX_NAMED),
      files,
      hasMedia: files.some(isMedia),
      marked,
      missed: earlyElements(page).flatMap((element) =>
        fileIn(element, isOfPlayer(element) ? "src" : "href").map((file) => ({ file, element })),
      ),
      scripts: usable.every(isMedia) ? naming : scripts,
      absoluteUrls: elements.flatMap((element) => [
        ...absoluteUrlsOf(element),
        ...namesOf(element).flatMap((name) => [...(this.#absoluteUrls.get(name) ?? [])]),
      ]),
    };
  }

  async #scan(files: readonly ListedFile[], large: readonly ListedFile[]): Promise<void> {
    const scanned = files.filter(
      ({ path, sizeBytes }) => (SCRIPT.test(path) || PAGE.test(path)) && sizeBytes <= MAX_SCANNED_BYTES,
    );
    const known = new Set([...large, ...scanned].map(({ path }) => basename(path)));
    const isLarge = (name: string) => this.#loaded.has(name);
    const named = new Set<string>();
    const scripts: [name: string, names: string[]][] = [];
    for (const { path, location } of scanned) {
      // Names are ASCII, also in UTF-16. Unreadable files are reported when they are hashed.
      const text = (await readFile(location, "latin1").catch(() => "")).replaceAll("\0", "");
      const names = [...namesIn(text.replace(OWN_TAG, ""))].filter((name) => known.has(name));
      for (const name of names) named.add(name);
      if (!SCRIPT.test(path)) continue;
      const urls = names.some(isLarge) ? absoluteUrlsIn(text) : [];
      // Cloned, because V8 keeps a file's whole text as long as any substring.
      scripts.push([basename(path), structuredClone(names)]);
      add(
        this.#absoluteUrls,
        basename(path),
        structuredClone(urls.filter((url) => [...namesIn(url)].some(isLarge))),
      );
    }
    for (let depth = 0; depth < MAX_DEPTH; depth++)
      for (const [script, names] of scripts)
        for (const name of names) {
          add(this.#loaded, script, this.#loaded.get(name) ?? []);
          add(this.#absoluteUrls, script, this.#absoluteUrls.get(name) ?? []);
        }
    this.#unnamed = large.filter(({ path }) => !named.has(basename(path)) && isData(path));
  }
}

function add<Value>(sets: Map<string, Set<Value>>, name: string, values: Iterable<Value>): void {
  for (const value of values) sets.getOrInsertComputed(name, () => new Set()).add(value);
}

function namesOf(element: Element): string[] {
  const values = element.attrs.map(({ value }) => value);
  return [...namesIn([...values, element.tagName === "script" ? textOf(element) : ""].join(" "))];
}

function namesIn(text: string): ReadonlySet<string> {
  return new Set(text.match(NAME)?.filter((name) => name.includes(".")));
}

function isExecuted(element: Element): boolean {
  return element.tagName === "script" && /^(module|.*javascript|)$/i.test(attributeOf(element, "type") ?? "");
}

function isMedia({ path }: ListedFile): boolean {
  return /^(audio|video)\//.test(mediaTypeOf(path) ?? "");
}

function isData(path: string): boolean {
  return !DOWNLOAD.test(path) && !/^(audio|video|image|font)\/|pdf/.test(mediaTypeOf(path) ?? "");
}

function withFolders(files: readonly ListedFile[]): string[] {
  const counts = new Map<string, number>();
  for (const { path } of files) counts.set(dirname(path), (counts.get(dirname(path)) ?? 0) + 1);
  const nameOf = ({ path }: ListedFile) =>
    path.includes("/") && (counts.get(dirname(path)) ?? 0) > MAX_FOLDER_FILES ? `${dirname(path)}/` : path;
  return [...new Set(files.map(nameOf))];
}
