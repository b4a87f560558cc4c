import { readdir, stat } from "node:fs/promises";
import { basename, dirname, join, posix } from "node:path";
import { forEachConcurrently } from "../../base/concurrency.ts";
import { RivuletError } from "../../base/errors.ts";
import { isSafePath, numbered } from "../format/file-list.ts";
import type { FileStream } from "../format/file-stream.ts";
import { statsOf } from "./new-files.ts";

/** The end of a file's name until the file is complete. */
export const PART_SUFFIX = ".part";

/** The beginning of the names of the files in which a receiver saves its progress. */
export const PROGRESS_PREFIX = ".rivulet-";

const PARALLEL_FOLDERS = 16;

/**
 * The paths that the files of a share get in the target folder: those in the share where they are free, otherwise with a
 * number. All paths are relative to the target folder and have forward slashes.
 */
export class ReceivedNames {
  readonly #folder: string;
  readonly #stream: FileStream;
  /** What each file would be called if no name were taken. */
  readonly #wanted: string[];
  readonly #paths: string[];
  readonly #taken = new TakenNames(process.platform);
  /** Where the folders of the share are, by their paths in the share. */
  readonly #folders = new Map<string, Promise<string>>();

  /** @throws RivuletError `share-malformed`. */
  constructor(folder: string, stream: FileStream) {
    this.#folder = folder;
    this.#stream = stream;
    this.#wanted = stream.files.map(({ path }) => localPath(path, process.platform));
    this.#paths = [...this.#wanted];
    for (const parent of new Set(this.#wanted.flatMap(parentFolders))) this.#taken.add(parent);
  }

  /** By the index of the file. */
  get paths(): readonly string[] {
    return this.#paths;
  }

  /** The paths that differ from those in the share, by the index of the file. */
  get renamed(): Readonly<Record<number, string>> {
    const renamed: Record<number, string> = {};
    for (const [file, path] of this.#paths.entries())
      if (path !== this.#stream.files[file]?.path) renamed[file] = path;
    return renamed;
  }

  /** Continues with the names that an earlier visit chose, which are its `renamed`. */
  restore(renamed: Readonly<Record<number, string>>): void {
    for (const [index, path] of Object.entries(renamed)) {
      const file = Number(index);
      this.#paths[file] = safePath(path, process.platform);
      this.#wanted[file] = posix.join(dirname(path), basename(this.#wanted[file] ?? path));
    }
    for (const path of this.#paths) this.#taken.addFile(path);
  }

  /** Gives a file the name that its part already has. */
  adopt(file: number, path: string): void {
    this.#paths[file] = path;
    this.#taken.addFile(path);
  }

  /** Chooses free names for all files but those that exist. */
  async choose(exists: (file: number) => boolean): Promise<void> {
    for (const [file, path] of this.#wanted.entries())
      if (!exists(file)) this.#wanted[file] = posix.join(await this.folderFor(dirname(path)), basename(path));
    const folders = new Set(this.#wanted.map((path) => dirname(path)));
    await forEachConcurrently([...folders], PARALLEL_FOLDERS, async (folder) => {
      const names = await readdir(join(this.#folder, folder)).catch(() => []);
      for (const name of names) this.#taken.add(posix.join(folder, name));
    });
    for (const [file, path] of this.#wanted.entries())
      if (!exists(file)) this.#paths[file] = this.#taken.take(path);
  }

  /** Chooses another name for a file, because somebody has taken its name since. */
  async chooseNext(file: number): Promise<void> {
    const exists = (path: string) => statsOf(join(this.#folder, path));
    let path: string;
    do path = this.#taken.take(this.#wanted[file] as string);
    while ((await exists(path)) || (await exists(path + PART_SUFFIX)));
    this.#paths[file] = path;
  }

  /** Where a folder of the share is: under its own path, unless a file has that name. */
  folderFor(path: string): Promise<string> {
    if (path === ".") return Promise.resolve(path);
    const folder = this.#folders.get(path) ?? this.#freeFolder(path);
    this.#folders.set(path, folder);
    return folder;
  }

  async #freeFolder(path: string): Promise<string> {
    const parent = await this.folderFor(dirname(path));
    for (let number = 1; ; number++) {
      const folder = posix.join(parent, numbered(basename(path), number));
      // `FoldersWithin` checks where symlinks lead when something is written there.
      const stats = await stat(join(this.#folder, folder)).catch(() => undefined);
      if (!stats || stats.isDirectory()) return folder;
    }
  }
}

/** `a` and `a/b` for `a/b/c`. */
function parentFolders(path: string): string[] {
  const folders: string[] = [];
  for (let at = path.indexOf("/"); at >= 0; at = path.indexOf("/", at + 1)) folders.push(path.slice(0, at));
  return folders;
}

/** Paths that are in use, or will be. */
export class TakenNames {
  readonly #taken = new Set<string>();
  readonly #normalize: (path: string) => string;

  constructor(platform: NodeJS.Platform) {
    // On Windows and macOS, `A` and `a` are the same file.
    this.#normalize =
      platform === "win32" || platform === "darwin"
        ? (path) => path.normalize("NFC").toLowerCase()
        : (path) => path;
  }

  add(path: string): void {
    this.#taken.add(this.#normalize(path));
  }

  /** Adds the path of a file and that of its part. */
  addFile(path: string): void {
    this.add(path);
    this.add(path + PART_SUFFIX);
  }

  /** Adds and returns the path, or the first of `a (2).txt`, `a (3).txt`, … that is free for a file and its part. */
  take(path: string): string {
    let free = path;
    for (let number = 2; this.#has(free) || this.#has(free + PART_SUFFIX); number++)
      free = posix.join(posix.dirname(path), numbered(posix.basename(path), number));
    this.addFile(free);
    return free;
  }

  #has(path: string): boolean {
    return this.#taken.has(this.#normalize(path));
  }
}

/** Most file systems refuse longer names. */
const MAX_NAME_BYTES = 255;
/** A file's name also needs room for a number and for the suffix of its part. */
const MAX_FILE_NAME_BYTES = MAX_NAME_BYTES - ` (999)${PART_SUFFIX}`.length;

/**
 * The path of a shared file as this system allows it, with forward slashes; long names are shortened. The path comes from an
 * untrusted peer, so it must not lead out of the target folder.
 * @throws RivuletError `share-malformed`.
 */
export function localPath(path: string, platform: NodeJS.Platform): string {
  const names = safePath(path, platform).split("/");
  const fitting = names
    .map((name, at) => shorten(name, at === names.length - 1 ? MAX_FILE_NAME_BYTES : MAX_NAME_BYTES))
    .join("/");
  // A shared file must not be read as saved progress at the next visit.
  return safePath(fitting.startsWith(PROGRESS_PREFIX) ? `_${fitting}` : fitting, platform);
}

/**
 * Like `localPath`, for a path whose names are short enough.
 * @throws RivuletError `share-malformed`.
 */
function safePath(path: string, platform: NodeJS.Platform): string {
  if (!isSafePath(path))
    throw new RivuletError("share-malformed", `Invalid file name: ${JSON.stringify(path)}.`);
  return platform === "win32" ? path.split("/").map(windowsName).join("/") : path;
}

/** Windows opens a device for these names, whatever extension they have. */
const WINDOWS_DEVICES = /^(con|prn|aux|nul|com[0-9¹²³]|lpt[0-9¹²³])(\.|$)/i;

/** On Windows, a backslash or a colon leads elsewhere, and a dot or space at the end is dropped. */
function windowsName(name: string): string {
  const plain = name.replace(/[<>:"|?*\\]/g, "_").replace(/[. ]+$/, (end) => "_".repeat(end.length));
  return WINDOWS_DEVICES.test(plain) ? `_${plain}` : plain;
}

/** What follows a name's last dot is not an extension if it is longer. */
const MAX_EXTENSION_BYTES = 32;

/** Shortens a name to this many bytes in UTF-8. Its extension stays. */
function shorten(name: string, maxBytes: number): string {
  if (Buffer.byteLength(name) <= maxBytes) return name;
  const dot = name.lastIndexOf(".");
  const extension = dot > 0 ? name.slice(dot) : "";
  if (Buffer.byteLength(extension) > MAX_EXTENSION_BYTES) return cutOff(name, maxBytes);
  const stem = name.slice(0, name.length - extension.length);
  return cutOff(stem, maxBytes - Buffer.byteLength(extension)) + extension;
}

/** Cuts between two characters, never within one. */
function cutOff(text: string, maxBytes: number): string {
  let [end, bytes] = [0, 0];
  for (const character of text) {
    bytes += Buffer.byteLength(character);
    if (bytes > maxBytes) break;
    end += character.length;
  }
  return text.slice(0, end);
}
