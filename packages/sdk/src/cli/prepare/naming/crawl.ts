import { isGuessable } from "./guessable.ts";
import { foldersOf, halvesOf, type SiteNames } from "./site-names.ts";

/** As in `levels/${number}/map.bin`. */
const COUNTER = /^\d{1,2}$/;

/** Follows names from file to file, as a visitor could. */
export class Crawl {
  /** The paths that were named. */
  readonly named = new Set<string>();
  readonly #site: SiteNames;
  readonly #mayRead: (path: string) => boolean;
  /** The paths that were read, or are about to be. */
  readonly #seen = new Set<string>();
  readonly #queue: string[] = [];
  readonly #looseNames = new Set<string>();
  readonly #halves = new Set<string>();
  readonly #folders = new Set<string>();
  /** By the name of a folder that nothing has named yet: the files in it whose own names are known. */
  readonly #waiting = new Map<string, string[]>();

  constructor(site: SiteNames, mayRead: (path: string) => boolean) {
    this.#site = site;
    this.#mayRead = mayRead;
  }

  /** Reads these files, and all that they lead to. */
  async from(paths: readonly string[]): Promise<void> {
    for (const path of paths) this.#enqueue(path);
    for (let path = this.#queue.pop(); path !== undefined; path = this.#queue.pop()) {
      const { paths, looseNames, folders, halves } = await this.#site.namedBy(path);
      for (const folder of [...foldersOf(path), ...folders]) this.#addFolder(folder);
      for (const one of paths) this.#add(one);
      for (const name of looseNames) this.#addLooseName(name);
      for (const half of halves) this.#addHalf(half);
    }
  }

  #enqueue(path: string): void {
    if (this.#seen.has(path) || !this.#mayRead(path)) return;
    this.#seen.add(path);
    this.#queue.push(path);
  }

  #add(path: string): void {
    this.named.add(path);
    this.#enqueue(path);
  }

  #addLooseName(name: string): void {
    if (this.#looseNames.has(name)) return;
    this.#looseNames.add(name);
    const paths = this.#site.withName(name);
    for (const path of paths) {
      // Of several files with this name, such as each customer's invoice.pdf, only the folder tells which is meant.
      if (paths.length === 1 && foldersOf(path).every(isGuessable)) this.#add(path);
      else this.#addOnceFoldersAreNamed(path);
    }
  }

  #addHalf(half: string): void {
    if (this.#halves.has(half)) return;
    this.#halves.add(half);
    for (const path of this.#site.withHalf(half))
      if (halvesOf(path).every((one) => this.#halves.has(one))) this.#addOnceFoldersAreNamed(path);
  }

  #addOnceFoldersAreNamed(path: string): void {
    const unnamed = foldersOf(path).find((folder) => !this.#folders.has(folder) && !COUNTER.test(folder));
    if (unnamed === undefined) this.#add(path);
    else this.#waiting.getOrInsert(unnamed, []).push(path);
  }

  #addFolder(folder: string): void {
    if (this.#folders.has(folder)) return;
    this.#folders.add(folder);
    for (const path of this.#waiting.get(folder) ?? []) this.#addOnceFoldersAreNamed(path);
  }
}
