import { KIB } from "../../base/bytes.ts";
import { forEachConcurrently } from "../../base/concurrency.ts";
import type { RivuletError } from "../../base/errors.ts";
import { isInstance } from "../../base/realms.ts";
import { byName, type LeftOut, UniquePaths, withoutControls } from "../format/file-list.ts";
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

/** The used part of a `FileSystemHandle`. */
type Handle =
  | { readonly kind: "file"; readonly name: string; getFile(): Promise<File> }
  | { readonly kind: "directory"; readonly name: string; values(): AsyncIterable<Handle> };

const PARALLEL_OPENS = 32;
const UNREADABLE = "the browser cannot read it";

/**
 * Lists the files in what the user selected: in the given order, and within folders by name. The second of two equal paths gets
 * ` (2)`.
 * @throws RivuletError `file-unreadable` when nothing can be read; `bad-option` for a path with `..`.
 */
export async function selectFiles(selected: Iterable<Shareable | Handle>): Promise<SelectedFiles> {
  // The result of `droppedFiles` also has folders and unreadable files.
  const folders = [...((selected as SelectedFiles).folders ?? [])];
  const leftOut = [...((selected as SelectedFiles).leftOut ?? [])];
  let firstProblem: RivuletError | undefined;
  const leaveOut = (name: string, cause: unknown): undefined => {
    firstProblem ??= readProblem(name, cause);
    leftOut.push({ name, why: nameOfError(cause) === "NotFoundError" ? "it no longer exists" : UNREADABLE });
  };

  const found: { readonly path: string; file?: File | undefined; open?(): Promise<File> }[] = [];
  const walk = async (handle: Handle, path: string): Promise<void> => {
    if (handle.kind === "file") return void found.push({ path, open: () => handle.getFile() });
    const children: Handle[] = [];
    try {
      for await (const child of handle.values()) children.push(child);
    } catch (cause) {
      return leaveOut(path, cause);
    }
    if (children.length === 0) folders.push(path);
    for (const child of children.sort(byName)) {
      // Chromium lists an entry whose name is not UTF-8 without a name, and cannot open it.
      if (child.name === "") leftOut.push({ name: `${path}/\ufffd`, why: "its name is not UTF-8" });
      else await walk(child, `${path}/${child.name}`);
    }
  };
  for (const each of selected) {
    if (isInstance(each, File)) found.push({ file: each, path: pathOf(each) });
    else if ("path" in each) found.push(each);
    else await walk(each, each.name);
  }
  await forEachConcurrently(found, PARALLEL_OPENS, async (one) => {
    one.file ??= await one.open?.().catch((cause: unknown) => leaveOut(one.path, cause));
  });

  const paths = new UniquePaths();
  const files = found.flatMap(({ file, path }) =>
    file ? { file, path: paths.take(withoutControls(path)) } : [],
  );
  if (files.length + folders.length === 0 && firstProblem) throw firstProblem;
  const emptyFolders = new Set(folders.map((path) => paths.takeFolder(withoutControls(path))));
  return Object.assign(files, { folders: [...emptyFolders], leftOut });
}

/** The files of a folder from an <input> have their path in `webkitRelativePath`, where Chromium turns each `\` into `/`. */
function pathOf({ name, webkitRelativePath: path }: File): string {
  if (!path) return name;
  const whole = path.endsWith(`/${name.replaceAll("\\", "/")}`) ? path.slice(0, -name.length) + name : path;
  return whole.replace(/(^|\/)\.\.(?=\/)/g, "$1__");
}

const BATCH_FILES = 64;
const PARALLEL_BATCHES = 4;
/** Up to this size, slicing a file takes as long as reading it. */
const SMALL_BYTES = 32 * KIB;

/** Reads the files' beginnings as one blob, which is faster than reading each. */
function canRead(files: readonly SelectedFile[]): Promise<boolean> {
  const starts = files.map(({ file }) => (file.size > SMALL_BYTES ? file.slice(0, 1) : file));
  return new Blob(starts).arrayBuffer().then(
    () => true,
    () => false,
  );
}

/** Moves the files that cannot be read to `leftOut`. Browsers list them with their size, and fail only at the first read. */
export async function readableOnly(selected: SelectedFiles): Promise<SelectedFiles> {
  const unreadable = new Set<SelectedFile>();
  const batches = Array.from({ length: Math.ceil(selected.length / BATCH_FILES) }, (_, at) =>
    selected.slice(at * BATCH_FILES, (at + 1) * BATCH_FILES),
  );
  await forEachConcurrently(batches, PARALLEL_BATCHES, async (batch) => {
    if (await canRead(batch)) return;
    for (const one of batch) if (!(await canRead([one]))) unreadable.add(one);
  });
  const leftOut = [
    ...(selected.leftOut ?? []),
    ...Array.from(unreadable, ({ path }) => ({ name: path, why: UNREADABLE })),
  ];
  return Object.assign(
    selected.filter((one) => !unreadable.has(one)),
    { folders: selected.folders ?? [], leftOut: leftOut },
  );
}

/**
 * Lists dropped files and folders; pass the result to `share` unchanged. Call it synchronously in the `drop` event.
 *
 * Browsers empty the `DataTransfer` afterwards. The result also has the empty folders and the unreadable files.
 * @throws RivuletError `file-unreadable` when nothing can be read.
 */
export async function droppedFiles(dropped: DataTransfer): Promise<SelectedFiles> {
  const items = [...dropped.items].filter(({ kind }) => kind === "file");
  return selectFiles((await Promise.all(items.map(readItem))).filter((item) => item !== null));
}

/** Only Chromium has handles of dropped files; TypeScript's declarations lack them. */
type DroppedItem = DataTransferItem & { getAsFileSystemHandle?(): Promise<Handle | null> };

async function readItem(item: DroppedItem): Promise<Handle | File | null> {
  // All before the first `await`: afterwards the item is empty.
  const file = item.getAsFile();
  const entry = item.webkitGetAsEntry();
  // Chromium's directory handles silently skip names such as `What now?.pdf` and `~draft.txt`; its entries list them.
  if (entry) return entry.isFile && file ? file : handleOf(entry);
  // A broken symlink has no entry, and only its handle shows that it is no empty file. A permissions policy can forbid handles.
  const handle = await item.getAsFileSystemHandle?.().catch(() => null);
  return handle ?? file;
}

function handleOf(entry: FileSystemEntry): Handle {
  const { name } = entry;
  if (entry.isDirectory)
    return { kind: "directory", name, values: () => childrenOf(entry as FileSystemDirectoryEntry) };
  const getFile = () =>
    new Promise<File>((resolve, reject) => (entry as FileSystemFileEntry).file(resolve, reject));
  return { kind: "file", name, getFile };
}

/** A reader returns at most a hundred entries at a time, and finally none. */
async function* childrenOf(folder: FileSystemDirectoryEntry): AsyncIterable<Handle> {
  const reader = folder.createReader();
  const read = () => new Promise<FileSystemEntry[]>((resolve, reject) => reader.readEntries(resolve, reject));
  for (let some = await read(); some.length > 0; some = await read()) yield* some.map(handleOf);
}
