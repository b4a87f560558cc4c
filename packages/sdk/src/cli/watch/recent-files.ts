import { second } from "../../base/time.ts";
import { type Listing, listFiles } from "../../platform/node/list-files.ts";
import type { ListedFile } from "../../platform/node/listed-file.ts";
import { isPlaylist } from "./playlists.ts";

type ListOptions = Parameters<typeof listFiles>[0];

/** A search for unknown files is followed by a pause this many times as long. */
const SEARCH_PAUSE_RATIO = 20;
const MIN_SEARCH_PAUSE_MS = second;

/**
 * The files of a packager's folder that may still be listed, at a cost that does not grow with its archive. A small
 * folder is read as a whole. Of a large one, only playlists and the newest files are looked at; new ones are learned
 * from playlists, from file system events, and by a rare search in the background.
 */
export class RecentFiles {
  readonly #options: ListOptions;
  readonly #count: number;
  /** Old files, which are not looked at any more. Empty in a small folder. */
  #archived = new Set<string>();
  #recent = new Set<string>();
  /** Files that may be new or changed. */
  #noticed = new Set<string>();
  #searchAtMs = 0;
  #search: Promise<void> | undefined;

  /** `count`: how many of the newest files are looked at. */
  constructor(options: ListOptions, count: number) {
    this.#options = options;
    this.#count = count;
  }

  get isLarge(): boolean {
    return this.#archived.size > 0;
  }

  /** Has the next `list` look at these files. Returns true if it would not have otherwise. */
  notice(names: Iterable<string>): boolean {
    if (!this.isLarge) return false;
    const before = this.#noticed.size;
    for (const name of names) if (!this.#recent.has(name)) this.#noticed.add(name);
    return this.#noticed.size > before;
  }

  /** @throws RivuletError `file-unreadable` */
  async list(nowMs: number): Promise<Listing> {
    const only = this.isLarge ? new Set([...this.#recent, ...this.#noticed]) : undefined;
    // Until they are archived, a search must not report them as new.
    this.#recent = only ?? this.#recent;
    this.#noticed = new Set();
    const listing = await listFiles({ ...this.#options, only });
    if (only && nowMs >= this.#searchAtMs) this.#search ??= this.#searchUnknown(nowMs);
    return listing;
  }

  /** Archives what is neither among the newest files of a listing, nor a playlist, nor `isNeeded`. */
  archive({ files, consulted }: Listing, isNeeded: (file: ListedFile) => boolean): void {
    if (!this.isLarge && files.length <= 2 * this.#count) return;
    this.#recent = new Set(consulted.map(({ name }) => name));
    const newestFirst = files.toSorted((a, b) => b.modifiedMs - a.modifiedMs);
    for (const [rank, file] of newestFirst.entries()) {
      const isRecent = rank < this.#count || isPlaylist(file.name) || isNeeded(file);
      (isRecent ? this.#recent : this.#archived).add(file.name);
    }
  }

  /** Settles when no search is under way. */
  async searched(): Promise<void> {
    await this.#search;
  }

  async #searchUnknown(nowMs: number): Promise<void> {
    const startedMs = performance.now();
    const existing = new Set<string>();
    const skip = (name: string): boolean => {
      if (this.#archived.has(name)) existing.add(name);
      return this.#archived.has(name) || this.#recent.has(name);
    };
    // `list` reports a folder that cannot be read.
    const found = await listFiles({ ...this.#options, skip }).catch(() => undefined);
    if (found) {
      this.#archived = existing;
      this.notice([...found.files, ...found.consulted].map(({ name }) => name));
    }
    const pauseMs = SEARCH_PAUSE_RATIO * (performance.now() - startedMs);
    this.#searchAtMs = nowMs + Math.max(MIN_SEARCH_PAUSE_MS, pauseMs);
    this.#search = undefined;
  }
}
