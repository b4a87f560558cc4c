import { randomBytes } from "node:crypto";
import { watch } from "node:fs";
import { readFile, stat } from "node:fs/promises";
import { basename, join } from "node:path";
import { RivuletError } from "../../base/errors.ts";
import { savedText } from "../../base/saved-text.ts";
import { MAX_MANIFEST_BYTES } from "../../content/limits.ts";
import { LiveListing } from "../../content/live-listing.ts";
import { type Manifest, parseManifest } from "../../content/manifest.ts";
import { isVanished, resolveFolder } from "../../platform/node/list-files.ts";
import { sleep, within } from "../../platform/timers.ts";
import type { Terminal } from "../command.ts";
import type { PublishedFolder } from "../manifest-builder.ts";
import { setUpOutput } from "../output-file.ts";
import { stopOnSignal } from "../signals.ts";
import { isPlaylist } from "./playlists.ts";
import { SegmentFolder } from "./segment-folder.ts";

interface WatchOptions extends PublishedFolder {
  /** The file for the manifest; by default rivulet.json in the folder. */
  readonly out: string | undefined;
  /** How many files the manifest lists at most; by default 64. */
  readonly keep: number | undefined;
}

/**
 * Keeps the manifest of a live packager's folder up to date until SIGINT or SIGTERM.
 * @throws RivuletError `file-unreadable` or `bad-option` when the folder, or that of the manifest, is missing.
 */
export async function runWatch(options: WatchOptions, { stderr }: Terminal): Promise<void> {
  const { base, keep } = options;
  const directory = await resolveFolder(options.directory);
  const output = await setUpOutput(options.out ?? join(directory, "rivulet.json"));
  const print = (sentence: string) => void stderr.write(`${sentence}\n`);
  const earlier = await readEarlierManifest(output, print);
  const manifest = new LiveListing({ base, continued: earlier, randomBytes });
  const limits = keep === undefined ? {} : { keep };
  const folder = new SegmentFolder({ ...options, directory, output, limits, report: print }, manifest);

  const { signal, stop } = stopOnSignal();
  const action = earlier ? "resumes" : "starts";
  print(
    `Watching ${options.directory}: ${output} ${action} the live stream ${manifest.stream}. Press Ctrl-C to stop.`,
  );
  await watchFolder(folder, { signal }).finally(stop);
  print(`Stopped. ${output} lists ${manifest.size} file(s), and the next run resumes its stream.`);
}

/**
 * Reads the live manifest of an earlier run, so that its stream continues and viewers stay in one swarm. Undefined when
 * there is none. `print` gets a warning when the file is something else, because it will be replaced.
 */
export async function readEarlierManifest(
  location: string,
  print: (sentence: string) => void,
): Promise<Manifest | undefined> {
  try {
    const { size } = await stat(location);
    if (size > MAX_MANIFEST_BYTES) throw new Error(`it has over ${MAX_MANIFEST_BYTES} bytes`);
    const manifest = parseManifest(savedText(await readFile(location)));
    if (manifest.live) return manifest;
    print(`"${location}" was a static manifest; it is replaced by the manifest of a new live stream.`);
  } catch (error) {
    if (!isVanished(error))
      print(`"${location}" is replaced by the manifest of a new stream: ${reasonOf(error)}`);
  }
  return undefined;
}

function reasonOf(error: unknown): string {
  if (error instanceof RivuletError) return "the existing file is not a valid manifest.";
  return `the existing file cannot be read (${error instanceof Error ? error.message : error}).`;
}

/** How often the folder is read when no event reports a change. */
const INTERVAL_MS = 250;
/** Packagers write the playlists of several renditions in a burst, and one reading is enough for all. */
const GATHER_MS = 10;
/** After reading, the pause is at least this many times as long, so that a large folder does not keep the CPU busy. */
const PAUSE_RATIO = 3;
/** The first reading of an archive takes far longer than later ones. */
const MAX_PAUSE_MS = 1000;

/** Updates a folder's manifest at intervals, and immediately when a playlist is written, until the signal is aborted. */
export async function watchFolder(
  folder: SegmentFolder,
  options: { readonly signal: AbortSignal; readonly intervalMs?: number; readonly watch?: WatchFunction },
): Promise<void> {
  const { signal, intervalMs = INTERVAL_MS } = options;
  let woken = Promise.withResolvers<void>();
  const wake = () => woken.resolve();
  const events = new PlaylistEvents(wake, options.watch, (location) => folder.notice(location));
  signal.addEventListener("abort", wake);
  try {
    while (!signal.aborted) {
      woken = Promise.withResolvers<void>();
      const startedMs = performance.now();
      await folder.update(startedMs, signal);
      events.follow(folder.watchedFolders);
      const pauseMs = Math.min(MAX_PAUSE_MS, PAUSE_RATIO * (performance.now() - startedMs));
      const gathered = woken.promise.then(() => sleep(signal.aborted ? 0 : GATHER_MS));
      await within(Math.max(intervalMs, pauseMs), gathered);
    }
  } finally {
    signal.removeEventListener("abort", wake);
    events.close();
    await folder.close();
  }
}

/** The part of `watch` from `node:fs` that is used here. */
export type WatchFunction = (
  folder: string,
  listener: (event: string, name: string | null) => void,
) => {
  on(event: "error", listener: () => void): unknown;
  close(): void;
};

/** Each watched folder costs a system handle. Changes in the others are found at the next interval. */
const MAX_WATCHED_FOLDERS = 256;

/** Reports when a playlist is written. It can miss some, because network file systems do not report what others write. */
export class PlaylistEvents {
  readonly #onPlaylist: () => void;
  readonly #watch: WatchFunction;
  readonly #onFile: ((location: string) => void) | undefined;
  readonly #watchers = new Map<string, ReturnType<WatchFunction>>();

  /** `onFile` is told of every file, by its absolute name. */
  constructor(onPlaylist: () => void, watcher: WatchFunction = watch, onFile?: (location: string) => void) {
    this.#onFile = onFile;
    this.#onPlaylist = onPlaylist;
    this.#watch = watcher;
  }

  /** Watches these folders instead of the earlier ones. */
  follow(folders: readonly string[]): void {
    const wanted = new Set(folders.slice(0, MAX_WATCHED_FOLDERS));
    for (const folder of this.#watchers.keys()) if (!wanted.has(folder)) this.#stopWatching(folder);
    for (const folder of wanted) if (!this.#watchers.has(folder)) this.#startWatching(folder);
  }

  close(): void {
    this.follow([]);
  }

  #startWatching(folder: string): void {
    try {
      const watcher = this.#watch(folder, (event, name) => {
        // The folder itself was moved or deleted. If it is created again, it needs a new watcher.
        if (event === "rename" && name === basename(folder)) this.#stopWatching(folder);
        if (name !== null) this.#onFile?.(join(folder, name));
        if (name === null || isPlaylist(name)) this.#onPlaylist();
      });
      watcher.on("error", () => this.#stopWatching(folder));
      this.#watchers.set(folder, watcher);
    } catch {
      // The folder is gone, or the system has no more watchers. Reading it at intervals is enough.
    }
  }

  #stopWatching(folder: string): void {
    this.#watchers.get(folder)?.close();
    this.#watchers.delete(folder);
  }
}
