import { basename } from "node:path/posix";
import type { ListedFile } from "../../../platform/node/listed-file.ts";
import { templatedPaths } from "./dash-templates.ts";
import { chunkHashesOf } from "./guessable.ts";
import { type Mention, NameIndex } from "./name-index.ts";
import { isSource, readSource, uncompressedName, unescaped } from "./source-text.ts";

/** What one file names. */
export interface Named {
  /** The files that its URLs lead to. */
  readonly paths: readonly string[];
  /** The names of files whose folder it does not give, as when a script joins the two. */
  readonly looseNames: readonly string[];
  readonly folders: readonly string[];
  /** Its strings that are a file's stem or extension, which a script may join: `"eng"` and `".traineddata"`. */
  readonly halves: readonly string[];
  /** It is a page that asks search engines not to list it. */
  readonly isNoindex: boolean;
}

const NOTHING: Named = { paths: [], looseNames: [], folders: [], halves: [], isNoindex: false };
const NOINDEX = /<meta\s(?=[^<>]*robots)[^<>]*\b(noindex|none)\b/i;
/** Also the end of a template. */
const STRING = /["'`}]([\w.-]{1,100})(?=["'`]|\$\{)/g;
/** Static hosts serve a page without these. */
const PAGE_SUFFIXES = [".html", ".htm", "/index.html", "/index.htm"];
/** Bounded, so that no file can stall the search. */
const MAX_PREFIX_NAMES = 16;

/** Tells which of a site's files each one names. A path here is decoded and in NFC; a compressed copy has its original's. */
export class SiteNames {
  /** Sorted. */
  readonly paths: readonly string[];
  /** By path, the uncompressed file first. */
  readonly #files = new Map<string, ListedFile[]>();
  /** By a file's name, or by the hash in a chunk's. */
  readonly #byName = new Map<string, string[]>();
  /** By stem, and by extension. */
  readonly #byHalf = new Map<string, string[]>();
  readonly #folders = new Set<string>();
  readonly #index: NameIndex;
  readonly #named = new Map<string, Named>();

  constructor(files: readonly ListedFile[]) {
    for (const file of files.toSorted((a, b) => a.name.length - b.name.length))
      this.#files.getOrInsert(pathOf(file), []).push(file);
    this.paths = [...this.#files.keys()].sort();
    const names = new Set(files.map(({ name }) => basename(name).normalize()));
    for (const path of this.paths) {
      const name = basename(path);
      for (const folder of foldersOf(path)) this.#folders.add(folder);
      for (const key of [name, ...chunkHashesOf(name)]) this.#byName.getOrInsert(key, []).push(path);
      if (!/\.html?$/i.test(name))
        for (const half of halvesOf(path)) this.#byHalf.getOrInsert(half, []).push(path);
      names.add(name.replace(/\.html?$/, ""));
    }
    this.#index = new NameIndex(new Set([...names, ...this.#folders, ...this.#byName.keys()]));
  }

  withName(name: string): readonly string[] {
    return this.#byName.get(name) ?? [];
  }

  withHalf(half: string): readonly string[] {
    return this.#byHalf.get(half) ?? [];
  }

  /** Reads each file once. */
  async namedBy(path: string): Promise<Named> {
    const file = this.#files.get(path)?.[0];
    if (!file || !isSource(path)) return NOTHING;
    // Cloned, because V8 keeps a file's whole text as long as any substring.
    const named = this.#named.get(path) ?? structuredClone(this.#scan(await readSource(file), path));
    this.#named.set(path, named);
    return named;
  }

  #scan(text: string, source: string): Named {
    const folder = foldersOf(source);
    const paths = new Set(/\.mpd$/i.test(source) ? templatedPaths(text, folder.join("/"), this.paths) : []);
    const [looseNames, folders] = [new Set<string>(), new Set<string>()];
    for (const mention of this.#index.mentionsIn(unescaped(text, source))) {
      for (const name of mention.names) if (this.#folders.has(name)) folders.add(name);
      if (mention.isPrefix) continue;
      const [path, name] = [this.#resolve(mention, folder), uncompressedName(mention.names.at(-1) ?? "")];
      if (path !== undefined) paths.add(path);
      else if (this.#byName.has(name)) looseNames.add(name);
    }
    // A link's text repeats the name in its URL.
    for (const path of paths) looseNames.delete(basename(path));
    return {
      paths: [...paths],
      looseNames: [...looseNames],
      folders: [...folders],
      halves: [...new Set(Array.from(text.matchAll(STRING), ([, one = ""]) => one))].filter((one) =>
        this.#byHalf.has(one),
      ),
      isNoindex: NOINDEX.test(text),
    };
  }

  /** A script's URL is relative to its page, which is usually in a folder above. An absolute one may have any prefix. */
  #resolve({ names, levelsUp }: Mention, folder: readonly string[]): string | undefined {
    if (levelsUp !== undefined)
      for (let depth = Math.max(0, folder.length - levelsUp); depth >= 0; depth--) {
        const found = this.#served([...folder.slice(0, depth), ...names].join("/"));
        if (found !== undefined) return found;
      }
    else
      for (let skipped = 0; skipped < Math.min(names.length, MAX_PREFIX_NAMES); skipped++) {
        const found = this.#served(names.slice(skipped).join("/"));
        if (found !== undefined) return found;
      }
    return undefined;
  }

  #served(url: string): string | undefined {
    return [uncompressedName(url), ...PAGE_SUFFIXES.map((suffix) => url + suffix)].find((path) =>
      this.#files.has(path),
    );
  }
}

export function pathOf({ name }: ListedFile): string {
  return uncompressedName(name.normalize());
}

/** Its name before the first dot, and from there on. Empty for a name without one. */
export function halvesOf(path: string): string[] {
  return /^([^.]+)(\..+)$/.exec(basename(path))?.slice(1) ?? [];
}

export function foldersOf(path: string): string[] {
  return path.split("/").slice(0, -1);
}
