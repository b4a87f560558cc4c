import { sleep } from "../../platform/timers.ts";
import { namesOf, numbered } from "../format/file-list.ts";
import type { SharedFile } from "../format/file-stream.ts";
import { portableName, portablePaths } from "../format/local-names.ts";
import { nameOfError, writeProblem } from "./disk-errors.ts";

interface SaveOptions {
  readonly folder: FileSystemDirectoryHandle;
  readonly files: readonly SharedFile[];
  /** Paths of empty folders. */
  readonly folders?: readonly string[];
  /** Resolves when the file is complete, or with undefined when it will never be. Called for one file after another. */
  readonly file: (index: number) => Promise<File | undefined>;
  readonly onRenamed?: ((path: string, savedPath: string) => void) | undefined;
}

/** Chromium first writes to `NAME.crswap`, and a name that is taken needs room for a number. */
const MAX_NAME_BYTES = 240;

/**
 * Writes files into a folder that the user picked, in their order. Existing files are not overwritten.
 * @throws RivuletError `file-unwritable`, `storage-full`.
 */
export async function saveInto({ folder, files, folders = [], file, onRenamed }: SaveOptions): Promise<void> {
  const writer = new FolderWriter(folder);
  const portable = portablePaths([...files.map(({ path }) => path), ...folders], MAX_NAME_BYTES);
  const report = (path: string, savedPath: string): void => {
    if (savedPath !== path) onRenamed?.(path, savedPath);
  };
  for (const [index, { path }] of files.entries()) {
    const complete = await file(index);
    if (complete) report(path, await writer.save(portable(path), complete));
  }
  for (const path of folders) report(path, await writer.makeFolder(portable(path)));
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
   * Returns the path that the file got. Leaves nothing behind when the file cannot be written completely.
   * @throws RivuletError `file-unwritable`, `storage-full`.
   */
  async save(path: string, file: File): Promise<string> {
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
      return [...this.#savedNames(names), handle.name].join("/");
    } catch (cause) {
      throw writeProblem(`"${path}"`, cause);
    }
  }

  /** @throws RivuletError `file-unwritable`. */
  async makeFolder(path: string): Promise<string> {
    const names = namesOf(path);
    await this.#folder(names).catch((cause: unknown) => {
      throw writeProblem(`"${path}"`, cause);
    });
    return this.#savedNames(names).join("/");
  }

  #savedNames(names: readonly string[]): string[] {
    return names.map((name, at) => this.#folders.get(`${names.slice(0, at + 1).join("/")}/`)?.name ?? name);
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

/** Chromium refuses invisible characters, a space or `~` at either end, and two dots at the start. */
const REFUSED = /[\p{Cc}\p{Cf}\p{Noncharacter_Code_Point}]|^[\s~]|[\s~]$|^\.(?=[\s.~])/gu;

/** Neither gives a reason. The second is Chromium's for `.git`. */
const REFUSALS = new Set(["TypeError", "SecurityError"]);

/**
 * When the browser refuses a name, this tries a plainer one, and then one that means nothing to any program: `a.url_`, `.git_`,
 * `_clock$.txt_`.
 */
async function withAllowedName<T>(name: string, make: (name: string) => Promise<T>): Promise<T> {
  const plain = portableName(name).replace(REFUSED, "_");
  const candidates = [...new Set([name, plain, `${plain}_`, `_${plain.replaceAll("~", "_")}_`])];
  for (;;) {
    const candidate = candidates.shift() as string;
    try {
      return await make(candidate);
    } catch (cause) {
      if (!REFUSALS.has(nameOfError(cause)) || candidates.length === 0) throw cause;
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
