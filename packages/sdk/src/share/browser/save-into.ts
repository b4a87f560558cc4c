import { sleep } from "../../platform/timers.ts";
import { namesOf, numbered } from "../format/file-list.ts";
import type { SharedFile } from "../format/file-stream.ts";
import { nameOfError, writeProblem } from "./disk-errors.ts";

interface SaveOptions {
  readonly folder: FileSystemDirectoryHandle;
  readonly files: readonly SharedFile[];
  /** Paths of empty folders. */
  readonly folders?: readonly string[];
  /** Resolves when the file is complete, or with undefined when it will never be. Called for one file after another. */
  readonly file: (index: number) => Promise<File | undefined>;
}

/**
 * Writes files into a folder that the user picked, in their order. Existing files are not overwritten.
 * @throws RivuletError `file-unwritable`, `storage-full`.
 */
export async function saveInto({ folder, files, folders = [], file }: SaveOptions): Promise<void> {
  const writer = new FolderWriter(folder);
  for (const [index, { path }] of files.entries()) {
    const complete = await file(index);
    if (complete) await writer.save(path, complete);
  }
  for (const path of folders) await writer.makeFolder(path);
}

/** Writes files into a folder, each with the folders of its path. */
export class FolderWriter {
  readonly #root: FileSystemDirectoryHandle;
  /** By their path in the share; they may have another name on disk. */
  readonly #folders = new Map<string, FileSystemDirectoryHandle>();

  constructor(folder: FileSystemDirectoryHandle) {
    this.#root = folder;
  }

  /**
   * Leaves nothing behind when the file cannot be written completely.
   * @throws RivuletError `file-unwritable`, `storage-full`.
   */
  async save(path: string, file: File): Promise<void> {
    try {
      const names = namesOf(path);
      const last = names.pop() as string;
      const folder = await this.#folder(names);
      const handle = await withAllowedName(last, (name) => createFile(folder, name));
      const fill = async () => file.stream().pipeTo(await handle.createWritable());
      await fill().catch(async (cause: unknown) => {
        await removeWhenFree(folder, handle.name);
        throw cause;
      });
    } catch (cause) {
      throw writeProblem(`"${path}"`, cause);
    }
  }

  /** @throws RivuletError `file-unwritable`. */
  async makeFolder(path: string): Promise<void> {
    await this.#folder(namesOf(path)).catch((cause: unknown) => {
      throw writeProblem(`"${path}"`, cause);
    });
  }

  async #folder(names: readonly string[]): Promise<FileSystemDirectoryHandle> {
    let folder = this.#root;
    let path = "";
    for (const name of names) {
      const parent = folder;
      path += `${name}/`;
      folder =
        this.#folders.get(path) ?? (await withAllowedName(name, (allowed) => openFolder(parent, allowed)));
      this.#folders.set(path, folder);
    }
    return folder;
  }
}

/** Creates a file, with a number in its name when the name is taken. */
async function createFile(folder: FileSystemDirectoryHandle, name: string): Promise<FileSystemFileHandle> {
  for (let number = 1; ; number++) {
    const candidate = numbered(name, number);
    try {
      await folder.getFileHandle(candidate);
    } catch (cause) {
      if (nameOfError(cause) === "NotFoundError") return folder.getFileHandle(candidate, { create: true });
      // That one means that a folder has this name.
      if (nameOfError(cause) !== "TypeMismatchError") throw cause;
    }
  }
}

/** Opens or creates a folder, with a number in its name when a file has that name. */
async function openFolder(
  parent: FileSystemDirectoryHandle,
  name: string,
): Promise<FileSystemDirectoryHandle> {
  for (let number = 1; ; number++) {
    try {
      return await parent.getDirectoryHandle(numbered(name, number), { create: true });
    } catch (cause) {
      if (nameOfError(cause) !== "TypeMismatchError") throw cause;
    }
  }
}

/** Browsers refuse some names with a `TypeError` that gives no reason. Then this tries a name that every system allows. */
async function withAllowedName<T>(name: string, make: (name: string) => Promise<T>): Promise<T> {
  const plain = name.replace(/[<>:"|?*\\\p{Cc}]/gu, "_").replace(/[. ~]+$/, "");
  const candidates = [...new Set([name, plain, `${plain}_`])];
  for (;;) {
    const candidate = candidates.shift() as string;
    try {
      return await make(candidate);
    } catch (cause) {
      if (nameOfError(cause) !== "TypeError" || candidates.length === 0) throw cause;
    }
  }
}

const REMOVAL_TRIES = 20;
const REMOVAL_INTERVAL_MS = 50;

/** Browsers keep a file open for a moment after its writer was aborted. */
async function removeWhenFree(folder: FileSystemDirectoryHandle, name: string): Promise<void> {
  for (let tries = 0; tries < REMOVAL_TRIES; tries++) {
    try {
      return await folder.removeEntry(name);
    } catch (cause) {
      if (nameOfError(cause) !== "NoModificationAllowedError") return;
      await sleep(REMOVAL_INTERVAL_MS);
    }
  }
}
