import type { RivuletError } from "../../base/errors.ts";
import { isInstance } from "../../base/realms.ts";
import { type LeftOut, UniquePaths } from "../format/file-list.ts";
import type { Shareable } from "./api.ts";
import { nameOfError, readProblem } from "./disk-errors.ts";

/** A file that the user selected, with its path in the share. */
export interface SelectedFile {
  readonly file: File;
  /** Names joined by `/`. */
  readonly path: string;
}

/** The selected files, and what else was in their folders. */
export interface SelectedFiles extends Array<SelectedFile> {
  /** Paths of empty folders. */
  readonly folders?: readonly string[];
  /** Files that cannot be read. */
  readonly leftOut?: readonly LeftOut[];
}

/**
 * Lists the files in what the user selected: in the given order, and within folders by name. The second of two equal paths gets
 * ` (2)`.
 * @throws RivuletError `file-unreadable` when nothing can be read; `bad-option` for a path with `..`.
 */
export async function selectFiles(selected: Iterable<Shareable>): Promise<SelectedFiles> {
  const collector = new FileCollector();
  // The result of `droppedFiles` also has folders and unreadable files.
  if (Array.isArray(selected)) collector.addOthers(selected as SelectedFiles);
  for (const each of selected) {
    // The files of a folder from an <input> have their path in `webkitRelativePath`.
    if (isInstance(each, File))
      collector.files.push({ file: each, path: each.webkitRelativePath || each.name });
    else if ("path" in each) collector.files.push(each);
    else await collector.addHandle(each);
  }
  return collector.result();
}

/**
 * Lists the dropped files, including those in folders. Give the result to `share` as it is: it also has the empty folders, and
 * the files that cannot be read. Call this synchronously in the `drop` event, because browsers empty the `DataTransfer` when
 * the event is over.
 * @throws RivuletError `file-unreadable` when nothing can be read.
 */
export async function droppedFiles(dropped: DataTransfer): Promise<SelectedFiles> {
  const items = [...dropped.items].filter(({ kind }) => kind === "file");
  const collector = new FileCollector();
  for (const found of await Promise.all(items.map(readItem))) {
    collector.files.push(...found.files);
    collector.addOthers(found);
    collector.firstProblem ??= found.firstProblem;
  }
  return collector.result();
}

type Handle = FileSystemFileHandle | FileSystemDirectoryHandle;

/** Only Chromium has handles of dropped files; TypeScript's declarations lack them. */
type DroppedItem = DataTransferItem & { getAsFileSystemHandle?(): Promise<Handle | null> };

async function readItem(item: DroppedItem): Promise<FileCollector> {
  const collector = new FileCollector();
  // All three before the first `await`: afterwards the item is empty.
  const file = item.getAsFile();
  const entry = item.webkitGetAsEntry();
  // A permissions policy can forbid handles; the entry still works then.
  const handle = await item.getAsFileSystemHandle?.().catch(() => null);
  if (handle) await collector.addHandle(handle);
  else if (entry) await collector.addEntry(entry, entry.name);
  else if (file) collector.files.push({ file, path: file.name });
  return collector;
}

const PARALLEL_OPENS = 32;

class FileCollector {
  readonly files: SelectedFile[] = [];
  readonly folders: string[] = [];
  readonly leftOut: LeftOut[] = [];
  firstProblem: RivuletError | undefined;

  /** Adds the empty folders and unreadable files of another selection. */
  addOthers({ folders = [], leftOut = [] }: Pick<SelectedFiles, "folders" | "leftOut">): void {
    this.folders.push(...folders);
    this.leftOut.push(...leftOut);
  }

  /** Adds a file, or all files of a folder. */
  async addHandle(handle: Handle): Promise<void> {
    const found: { readonly handle: FileSystemFileHandle; readonly path: string }[] = [];
    await this.#findHandles(handle, handle.name, found);
    for (let at = 0; at < found.length; at += PARALLEL_OPENS) {
      const opened = await Promise.all(
        found.slice(at, at + PARALLEL_OPENS).map(async ({ handle, path }) => {
          const file = await handle.getFile().catch((cause: unknown) => this.#leaveOut(path, cause));
          return file && { file, path };
        }),
      );
      for (const file of opened) if (file) this.files.push(file);
    }
  }

  async #findHandles(
    handle: Handle,
    path: string,
    found: { readonly handle: FileSystemFileHandle; readonly path: string }[],
  ): Promise<void> {
    if (handle.kind === "file") return void found.push({ handle, path });
    const children: Handle[] = [];
    try {
      for await (const child of handle.values()) children.push(child);
    } catch (cause) {
      return this.#leaveOut(path, cause);
    }
    if (children.length === 0) this.folders.push(path);
    children.sort(byName);
    for (const child of children) await this.#findHandles(child, `${path}/${child.name}`, found);
  }

  /** Like `addHandle`, for browsers without handles of dropped files. */
  async addEntry(entry: FileSystemEntry, path: string): Promise<void> {
    try {
      if (isFileEntry(entry)) {
        const file = await new Promise<File>((resolve, reject) => entry.file(resolve, reject));
        this.files.push({ file, path });
      }
      if (!isFolderEntry(entry)) return;
      const children = await childrenOf(entry);
      if (children.length === 0) this.folders.push(path);
      children.sort(byName);
      for (const child of children) await this.addEntry(child, `${path}/${child.name}`);
    } catch (cause) {
      this.#leaveOut(path, cause);
    }
  }

  #leaveOut(path: string, cause: unknown): undefined {
    this.firstProblem ??= readProblem(path, cause);
    this.leftOut.push({
      name: path,
      why: nameOfError(cause) === "NotFoundError" ? "it no longer exists" : `${cause}`,
    });
  }

  /** @throws RivuletError `file-unreadable`, `bad-option`. */
  result(): SelectedFiles {
    const { files, folders, leftOut } = this;
    if (files.length + folders.length === 0 && this.firstProblem) throw this.firstProblem;
    const paths = new UniquePaths();
    const unique = files.map(({ file, path }) => ({ file, path: paths.take(path) }));
    return Object.assign(unique, { folders: folders.filter((path) => !paths.isFile(path)), leftOut });
  }
}

function byName(a: { readonly name: string }, b: { readonly name: string }): number {
  return a.name < b.name ? -1 : 1;
}

function isFileEntry(entry: FileSystemEntry): entry is FileSystemFileEntry {
  return entry.isFile;
}

function isFolderEntry(entry: FileSystemEntry): entry is FileSystemDirectoryEntry {
  return entry.isDirectory;
}

/** A reader returns at most a hundred entries at a time, and finally none. */
async function childrenOf(folder: FileSystemDirectoryEntry): Promise<FileSystemEntry[]> {
  const reader = folder.createReader();
  const children: FileSystemEntry[] = [];
  for (;;) {
    const some = await new Promise<FileSystemEntry[]>((resolve, reject) =>
      reader.readEntries(resolve, reject),
    );
    if (some.length === 0) return children;
    children.push(...some);
  }
}
