import type { Stats } from "node:fs";
import { type FileHandle, link, lstat, mkdir, open, realpath, rename, unlink } from "node:fs/promises";
import { dirname, isAbsolute, relative, sep } from "node:path";
import { RivuletError } from "../../base/errors.ts";

/*
 * Creates files and folders without ever replacing an existing file, even one that another program creates at the same moment.
 */

/** Creates a file for reading and writing; undefined when the name is taken. */
export function openNew(location: string): Promise<FileHandle | undefined> {
  return open(location, "wx+").catch((error: NodeJS.ErrnoException) => {
    if (error.code !== "EEXIST") throw error;
    return undefined;
  });
}

/** Creates a file with this text; false when the name is taken. */
export async function writeNew(location: string, text: string): Promise<boolean> {
  const file = await openNew(location);
  try {
    await file?.writeFile(text);
  } finally {
    await file?.close();
  }
  return file !== undefined;
}

/** Renames a file; false when the new name is taken. */
export async function moveNew(from: string, to: string, linkFile = link): Promise<boolean> {
  // Renaming would replace an existing file, and a hard link cannot.
  try {
    await linkFile(from, to);
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException;
    if (NO_LINKS.has(code ?? "")) {
      if (await statsOf(to)) return false;
      await rename(from, to);
      return true;
    }
    if (code !== "EEXIST") throw error;
    // An earlier visit may have ended between the link and the deletion.
    if (!(await isSameFile(from, to))) return false;
  }
  await unlink(from);
  return true;
}

/** The errors of systems without hard links, or that forbid them. Windows reports EISDIR on FAT. */
const NO_LINKS = new Set(["EPERM", "EACCES", "ENOTSUP", "EOPNOTSUPP", "ENOSYS", "EMLINK", "EXDEV", "EISDIR"]);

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
  readonly #created = new Map<string, Promise<void>>();

  constructor(root: string) {
    this.#root = root;
  }

  /** @throws RivuletError `file-unwritable` when a symlink on the way leads out of the root. */
  create(folder: string): Promise<void> {
    const known = this.#created.get(folder);
    if (known) return known;
    const creating = this.#create(folder);
    this.#created.set(folder, creating);
    // It may succeed the next time.
    creating.catch(() => this.#created.delete(folder));
    return creating;
  }

  async #create(folder: string): Promise<void> {
    // The existing part first, so that nothing is created behind a symlink that leads out.
    let existing = folder;
    while (existing !== this.#root && !(await exists(existing))) existing = dirname(existing);
    await this.#checkWithin(existing);
    await mkdir(folder, { recursive: true });
    await this.#checkWithin(folder);
  }

  async #checkWithin(folder: string): Promise<void> {
    const path = relative(this.#root, await realpath(folder));
    if (path !== ".." && !path.startsWith(`..${sep}`) && !isAbsolute(path)) return;
    throw new RivuletError(
      "file-unwritable",
      `"${folder}" is a symbolic link that leads out of the target folder.`,
    );
  }
}

function exists(folder: string): Promise<boolean> {
  return realpath(folder).then(
    () => true,
    () => false,
  );
}
