import type { Shareable } from "../../browser/api.ts";
import {
  readableOnly,
  type SelectedFile,
  type SelectedFiles,
  selectFiles,
} from "../../browser/selected-files.ts";
import { freePath, type LeftOut } from "../../format/file-list.ts";

/** What a person chose: a `FileList`, an array, or the result of `droppedFiles` or of a picker. */
export interface Chosen extends Iterable<Shareable> {
  /** The browser listed only files, so empty folders may be missing. */
  readonly isFilesOnly?: boolean;
}

/** One file, or one folder with all in it. Each path begins with its name. */
export interface StagedItem {
  readonly name: string;
  readonly kind: "file" | "folder";
  readonly sizeBytes: number;
  readonly files: readonly SelectedFile[];
  /** Paths of empty folders. */
  readonly folders: readonly string[];
  readonly leftOut: readonly LeftOut[];
  readonly isFilesOnly: boolean;
}

interface Contents {
  readonly files: SelectedFile[];
  readonly folders: string[];
  readonly leftOut: LeftOut[];
}

/**
 * One item for each thing that was chosen; the files of one folder are one.
 * @throws RivuletError `file-unreadable` when nothing can be read; `bad-option` for a path with `..`.
 */
export async function stage(chosen: Chosen): Promise<StagedItem[]> {
  const selected = await readableOnly(await selectFiles(chosen));
  const items = new Map<string, Contents>();
  const itemOf = (path: string): Contents => {
    const [name = ""] = path.split("/");
    const contents = items.get(name) ?? { files: [], folders: [], leftOut: [] };
    items.set(name, contents);
    return contents;
  };
  for (const file of selected) itemOf(file.path).files.push(file);
  for (const path of selected.folders ?? []) itemOf(path).folders.push(path);
  for (const entry of selected.leftOut ?? []) itemOf(entry.name).leftOut.push(entry);
  return Array.from(items, ([name, contents]) => ({
    name,
    kind: kindOf(name, contents),
    sizeBytes: contents.files.reduce((sum, { file }) => sum + file.size, 0),
    ...contents,
    isFilesOnly: chosen.isFilesOnly ?? false,
  }));
}

function kindOf(name: string, { files, folders, leftOut }: Contents): StagedItem["kind"] {
  return folders.length === 0 && (files[0]?.path ?? leftOut[0]?.name) === name ? "file" : "folder";
}

/** What is in the list already is not taken twice, but replaced: the later look at a folder may have found more. */
export function addItems(before: readonly StagedItem[], added: readonly StagedItem[]): StagedItem[] {
  const keyOf = ({ kind, name, files }: StagedItem): string =>
    [kind, name, ...files.map(({ path, file }) => `${path}/${file.size}/${file.lastModified}`).sort()].join(
      "\n",
    );
  return [...new Map([...before, ...added].map((item) => [keyOf(item), item])).values()];
}

export function totalOf(items: readonly StagedItem[]): { fileCount: number; sizeBytes: number } {
  return {
    fileCount: items.reduce((sum, { files }) => sum + files.length, 0),
    sizeBytes: items.reduce((sum, item) => sum + item.sizeBytes, 0),
  };
}

/** What to pass to `share`. The second of two items with one name gets a number, so that two folders are not merged. */
export function selectionOf(items: readonly StagedItem[]): SelectedFiles {
  const names = new Set<string>();
  const all: Contents = { files: [], folders: [], leftOut: [] };
  for (const { name, files, folders, leftOut } of items) {
    const free = freePath("", name, (one) => names.has(one));
    const moved = (path: string): string => free + path.slice(name.length);
    if (files.length + folders.length > 0) names.add(free);
    for (const { file, path } of files) all.files.push({ file, path: moved(path) });
    for (const path of folders) all.folders.push(moved(path));
    for (const entry of leftOut) all.leftOut.push(entry);
  }
  return Object.assign(all.files, { folders: all.folders, leftOut: all.leftOut });
}
