import type { Stats } from "node:fs";
import { type FileHandle, link, lstat, mkdir, open, realpath, rename, unlink } from "node:fs/promises";
import { join, posix } from "node:path";
import { RivuletError } from "../../base/errors.ts";
import { isWithin } from "../../platform/node/paths.ts";

/*
 * Creates files and folders without ever replacing an existing file, even one that another program creates at the same moment.
 */

/** Creates a file for reading and writing; undefined when the name is taken. */
export function openNew(location: string, mode: number): Promise<FileHandle | undefined> {
  return open(location, "wx+", mode).catch((error: NodeJS.ErrnoException) => {
    if (error.code !== "EEXIST") throw error;
    return undefined;
  });
}

/** Creates a file with this text; false when the name is taken. */
export async function writeNew(location: string, text: string, mode: number): Promise<boolean> {
  const file = await openNew(location, mode);
  await file?.writeFile(text).finally(() => file.close());
  return file !== undefined;
}

/** Renames a file; false when the new name is taken. */
export async function moveNew(from: string, to: string, linkFile = link): Promise<boolean> {
  // Renaming would replace an existing file, and a hard link cannot.
  try {
    await linkFile(from, to);
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException;
    // File systems without hard links differ in the error that they report. Any other cause fails `rename` too.
    if (code !== "EEXIST") {
      if (await statsOf(to)) return false;
      await rename(from, to);
      return true;
    }
    // An earlier visit may have ended between the link and the deletion.
    if (!(await isSameFile(from, to))) return false;
  }
  await unlink(from);
  return true;
}

async function isSameFile(one: string, other: string): Promise<boolean> {
  const [a, b] = await Promise.all([one, other].map((location) => lstat(location, { bigint: true })));
  return a !== undefined && b !== undefined && a.nlink > 1n && a.ino === b.ino && a.dev === b.dev;
}

/** Undefined when nothing has this name. Does not follow a symlink. */
export function statsOf(location: string): Promise<Stats | undefined> {
  return lstat(location).catch(() => undefined);
}

/** Creates folders below a root, each only once. */
export class FoldersWithin {
  readonly #root: string;
  readonly #modeOf: (sharedPath: string) => number;
  readonly #created = new Map<string, Promise<void>>([[".", Promise.resolve()]]);

  constructor(root: string, modeOf: (sharedPath: string) => number) {
    this.#root = root;
    this.#modeOf = modeOf;
  }

  /**
   * @param path relative to the root, with forward slashes
   * @param sharedPath the same folder in the share
   * @throws RivuletError `file-unwritable` when a symlink on the way leads out of the root.
   */
  create(path: string, sharedPath: string): Promise<void> {
    const known = this.#created.get(path);
    if (known) return known;
    const creating = this.#create(path, sharedPath);
    this.#created.set(path, creating);
    // It may succeed the next time.
    creating.catch(() => this.#created.delete(path));
    return creating;
  }

  async #create(path: string, sharedPath: string): Promise<void> {
    // The parent is checked first, so that nothing is created behind a symlink that leads out.
    await this.create(posix.dirname(path), posix.dirname(sharedPath));
    const folder = join(this.#root, path);
    await mkdir(folder, { recursive: true, mode: this.#modeOf(sharedPath) });
    if (isWithin(this.#root, await realpath(folder))) return;
    throw new RivuletError(
      "file-unwritable",
      `"${folder}" is a symbolic link that leads out of the target folder.`,
    );
  }
}
