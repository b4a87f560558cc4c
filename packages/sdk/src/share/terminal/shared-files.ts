import { isUtf8 } from "node:buffer";
import type { Dirent } from "node:fs";
import { access, constants, type FileHandle, readdir, realpath, stat } from "node:fs/promises";
import { basename, resolve, sep } from "node:path";
import { forEachConcurrently } from "../../base/concurrency.ts";
import { RivuletError } from "../../base/errors.ts";
import { targetWithin } from "../../platform/node/list-files.ts";
import { type FileFacts, fileFacts } from "../../platform/node/listed-file.ts";
import {
  byName,
  freePath,
  type LeftOut,
  MAX_SHARED_PATH_LENGTH,
  UniquePaths,
  withoutControls,
} from "../format/file-list.ts";

/** What a sender shares, and what it leaves out. */
export interface FolderToShare {
  readonly files: FileToShare[];
  /** Paths of empty folders. */
  readonly folders: string[];
  modes?: Map<string, number>;
  readonly skipped: Skipped;
  readonly leftOut: LeftOut[];
}

/** The paths of what is left out on purpose. */
export interface Skipped {
  /** Names that start with a dot, without what is in such folders. */
  readonly dotfiles: string[];
  /** Symlinks that lead out of the folder, in a circle, or nowhere. */
  readonly links: string[];
}

export interface FileToShare extends FileFacts {
  /** The path in the share. */
  readonly name: string;
  /** A handle stands for a file that has no path. */
  readonly location: Location | FileHandle;
  readonly executable: boolean;
}

/** An absolute path. It is a buffer if one of its names is not UTF-8, which is possible except on Windows and macOS. */
type Location = string | Buffer;

/**
 * Lists the files at these paths. The files of a folder have its name at the beginning of their paths. If two paths end in the
 * same name, the second gets a number; a path that is given twice counts once.
 * @throws RivuletError `file-unreadable`, `bad-option`.
 */
export async function listShared(paths: readonly string[], hidden: boolean): Promise<FolderToShare> {
  const names = new UniquePaths();
  const locations = new Set<string>();
  const found: FolderToShare = { files: [], folders: [], skipped: { dotfiles: [], links: [] }, leftOut: [] };
  // Those that Node.js reports on Windows say nothing about who may read a file.
  if (process.platform !== "win32") found.modes = new Map();
  for (const path of paths) {
    const location = await locationOf(path);
    if (locations.has(location)) continue;
    locations.add(location);
    const ownName = basename(resolve(path));
    if (ownName === "")
      throw new RivuletError("bad-option", `"${path}" has no name; pass the files or folders in it instead.`);
    const name = names.take(withoutControls(ownName));
    const file = await fileAt(location, name);
    if ("why" in file) throw new RivuletError("file-unreadable", `"${path}" cannot be sent: ${file.why}.`);
    found.modes?.set(name, file.mode);
    if ("isFolder" in file) await addFolder(found, { name, location, above: [] }, hidden);
    else found.files.push(file);
  }
  found.folders.sort();
  found.skipped.dotfiles.sort();
  found.skipped.links.sort();
  found.leftOut.sort(byName);
  return found;
}

async function locationOf(path: string): Promise<string> {
  try {
    await stat(path);
    return await realpath(path);
  } catch (cause) {
    throw new RivuletError("file-unreadable", `There is no readable file or folder "${path}".`, { cause });
  }
}

const PARALLEL_ENTRIES = 32;

interface Folder {
  readonly name: string;
  readonly location: Location;
  /** The real locations of the folders above it. A symlink to one of them would never end. */
  readonly above: readonly string[];
}

/** Adds the contents of a folder, sorted by path. */
async function addFolder(found: FolderToShare, top: Folder, hidden: boolean): Promise<void> {
  const { modes, leftOut } = found;
  const files: FileToShare[] = [];
  const remaining = [top];

  /** False when the entry is left out. */
  const add = async (entry: Entry, above: readonly string[]): Promise<boolean> => {
    const location = entry.isLink ? await targetWithin(`${top.location}`, entry.location) : entry.location;
    if (location === undefined || above.includes(`${location}`)) {
      found.skipped.links.push(entry.name);
      return false;
    }
    const file = await fileAt(location, entry.name);
    if ("why" in file) {
      leftOut.push(file);
      return false;
    }
    modes?.set(entry.name, file.mode);
    if ("isFolder" in file) remaining.push({ name: entry.name, location, above });
    else files.push(file);
    return true;
  };

  for (let folder = remaining.pop(); folder; folder = remaining.pop()) {
    const entries = await entriesOf(folder).catch((error: NodeJS.ErrnoException) => error);
    if (entries instanceof Error) {
      modes?.delete(folder.name);
      leftOut.push({ name: folder.name, why: reasonOf(entries) });
      continue;
    }
    const visible = entries.filter((entry) => hidden || !entry.isHidden);
    for (const { name, isHidden } of entries) if (isHidden && !hidden) found.skipped.dotfiles.push(name);
    let isEmpty = true;
    await forEachConcurrently(visible, PARALLEL_ENTRIES, async (entry) => {
      if (await add(entry, [...folder.above, `${folder.location}`])) isEmpty = false;
    });
    if (isEmpty) found.folders.push(folder.name);
  }
  for (const file of files.sort(byName)) found.files.push(file);
}

/** `name` is the path in the share. */
async function fileAt(
  location: Location,
  name: string,
): Promise<((FileToShare | { readonly isFolder: true }) & { readonly mode: number }) | LeftOut> {
  try {
    const stats = await stat(location, { bigint: true });
    const mode = Number(stats.mode) & 0o777;
    if (stats.isDirectory()) return { isFolder: true, mode };
    if (!stats.isFile()) return { name, why: "it is not a regular file" };
    if (name.length > MAX_SHARED_PATH_LENGTH) return { name, why: "its path is too long" };
    await access(location, constants.R_OK);
    const executable = process.platform !== "win32" && (mode & 0o100) !== 0;
    return { name, location, ...fileFacts(stats), mode, executable };
  } catch (error) {
    return { name, why: reasonOf(error as NodeJS.ErrnoException) };
  }
}

function reasonOf({ code, message }: NodeJS.ErrnoException): string {
  if (code === "EACCES" || code === "EPERM") return "permission denied";
  return code === "ENOENT" ? "it no longer exists" : message;
}

/** A file, folder or symlink in a folder. */
interface Entry {
  /** The path in the share. */
  readonly name: string;
  readonly location: Location;
  readonly isHidden: boolean;
  readonly isLink: boolean;
}

async function entriesOf({ name: folder, location }: Folder): Promise<Entry[]> {
  let found: readonly Dirent<string | Buffer>[] = await readdir(location, { withFileTypes: true });
  if (typeof location !== "string" || found.some(({ name }) => name.includes(UNDECODABLE)))
    found = await readdir(location, { withFileTypes: true, encoding: "buffer" });
  const names = new Set(found.map(({ name }) => `${name}`));
  return found.map((entry) => {
    const text = decodeName(entry.name);
    const plain = withoutControls(text);
    // A changed name may be that of another file.
    const name = plain === `${entry.name}` ? plain : freePath("", plain, (one) => names.has(one));
    names.add(name);
    return {
      name: `${folder}/${name}`,
      location: joinLocation(location, entry.name),
      isHidden: text.startsWith("."),
      isLink: entry.isSymbolicLink(),
    };
  });
}

/** Node.js puts this character for bytes that are not UTF-8. */
const UNDECODABLE = "\ufffd";

/** Old names that are not UTF-8 are mostly in the Western European encoding. */
function decodeName(name: string | Buffer): string {
  if (typeof name === "string") return name;
  return isUtf8(name) ? name.toString() : new TextDecoder("windows-1252").decode(name);
}

function joinLocation(folder: Location, name: string | Buffer): Location {
  if (typeof folder === "string" && typeof name === "string") return folder + sep + name;
  const location = Buffer.concat([Buffer.from(folder), Buffer.from(sep), Buffer.from(name)]);
  return location.toString().includes(UNDECODABLE) ? location : location.toString();
}
