import { RivuletError } from "../../base/errors.ts";
import { MAX_PIECE_BYTES, MAX_PIECES, MIN_PIECE_BYTES } from "../../content/limits.ts";
import { FileStream, type Modes, type SharedFile } from "./file-stream.ts";

/*
 * The list of shared files is JSON in UTF-8:
 *
 *   {"rivuletShare":1,"pieceLength":65536,"files":[["a/b.txt",12,1700000000000],…],"folders":["c"],"executable":[0],
 *    "modes":{"700":[0,"a"],"755":["c"]}}
 *
 * Each file is its path, its size in bytes and, optionally, when it was last changed. "folders" has the paths of empty folders
 * and "executable" the indexes of programs in "files". "modes" has, for each octal mode, the indexes of files and the paths of
 * folders. All three are left out when empty.
 */
const VERSION = 1;
export const MAX_SHARED_FILES = 100_000;
/** UTF-16 units; no common file system allows longer paths. */
export const MAX_SHARED_PATH_LENGTH = 4096;

export function writeListing(stream: FileStream): Uint8Array {
  const { files, folders, modes, pieceBytes } = stream;
  const rows = files.map(({ path, sizeBytes, modifiedAt }) =>
    modifiedAt === undefined || modifiedAt < 0
      ? [path, sizeBytes]
      : [path, sizeBytes, Math.round(modifiedAt)],
  );
  const executable = files.flatMap((file, index) => (file.executable ? [index] : []));
  return new TextEncoder().encode(
    JSON.stringify({
      rivuletShare: VERSION,
      pieceLength: pieceBytes,
      files: rows,
      ...(folders.length > 0 && { folders }),
      ...(executable.length > 0 && { executable }),
      ...(modes.size > 0 && { modes: writeModes(stream) }),
    }),
  );
}

function writeModes({ files, modes }: FileStream): Record<string, (number | string)[]> {
  const indexes = new Map(files.map(({ path }, index) => [path, index]));
  const groups: Record<string, (number | string)[]> = {};
  for (const [path, mode] of modes) {
    const octal = mode.toString(8).padStart(3, "0");
    groups[octal] ??= [];
    groups[octal].push(indexes.get(path) ?? path);
  }
  return groups;
}

/** Ignores what is not a file or folder of the share, and modes with setuid, setgid or sticky bits. */
function readModes(groups: unknown, files: readonly SharedFile[], folders: ReadonlySet<string>): Modes {
  const modes = new Map<string, number>();
  if (typeof groups !== "object" || groups === null) return modes;
  for (const [octal, members] of Object.entries(groups)) {
    if (!/^[0-7]{3}$/.test(octal) || !Array.isArray(members)) continue;
    for (const member of members) {
      const path = isNatural(member) ? files[member]?.path : folders.has(member) && member;
      if (path) modes.set(path, Number.parseInt(octal, 8));
    }
  }
  return modes;
}

/**
 * Reads a list. Whoever made the link may have written anything into it, so paths that lead out of the receiver's folder are
 * refused.
 * @throws RivuletError `share-malformed`.
 */
export function readListing(bytes: Uint8Array): FileStream {
  let value: Readonly<Record<string, unknown>> | null;
  try {
    value = JSON.parse(new TextDecoder("utf-8", { fatal: true }).decode(bytes));
  } catch (cause) {
    throw malformed("is not JSON", cause);
  }
  const { rivuletShare, pieceLength, files, folders = [], executable = [], modes } = value ?? {};
  if (rivuletShare !== VERSION) throw malformed("has an unsupported version");
  if (
    !isNatural(pieceLength) ||
    pieceLength < MIN_PIECE_BYTES ||
    pieceLength > MAX_PIECE_BYTES ||
    pieceLength & (pieceLength - 1)
  )
    throw malformed("has an invalid piece length");
  if (!Array.isArray(files) || files.length === 0) throw malformed("is empty");
  if (!Array.isArray(folders) || !folders.every((path): path is string => typeof path === "string"))
    throw malformed("has a folder without a name");
  const programs = new Set(Array.isArray(executable) ? executable : []);
  const list = files.map((row, index) => readFile(row, programs.has(index)));
  const allFolders = checkFiles(list, folders);
  const stream = new FileStream(list, pieceLength, folders, readModes(modes, list, allFolders));
  if (!Number.isSafeInteger(stream.totalBytes) || stream.pieceCount > MAX_PIECES)
    throw malformed(`has over ${MAX_PIECES} pieces`);
  return stream;
}

function readFile(row: unknown, executable: boolean): SharedFile {
  if (!Array.isArray(row)) throw malformed("has a file entry that is not an array");
  const [path, sizeBytes, modifiedAt]: readonly unknown[] = row;
  if (typeof path !== "string" || !isNatural(sizeBytes)) throw malformed("has a file without name or size");
  if (modifiedAt !== undefined && !isNatural(modifiedAt)) throw malformed("has a file with an invalid date");
  return {
    path,
    sizeBytes,
    ...(modifiedAt !== undefined && { modifiedAt }),
    ...(executable && { executable }),
  };
}

function isNatural(value: unknown): value is number {
  return Number.isSafeInteger(value) && Number(value) >= 0;
}

/**
 * Checks the files and empty folders of a share, at the sender and at receivers. Returns the paths of all its folders.
 * @throws RivuletError `share-malformed`, naming the file.
 */
export function checkFiles(
  files: readonly SharedFile[],
  emptyFolders: readonly string[] = [],
): ReadonlySet<string> {
  if (files.length + emptyFolders.length > MAX_SHARED_FILES)
    throw malformed(`has over ${MAX_SHARED_FILES} files; send fewer`);
  const paths = new Set<string>();
  const folders = new Set<string>(emptyFolders);
  const checkPath = (path: string) => {
    if (!isSafePath(path)) throw malformed(`has an invalid file name: ${JSON.stringify(path)}`);
    for (let at = path.indexOf("/"); at >= 0; at = path.indexOf("/", at + 1)) folders.add(path.slice(0, at));
  };
  for (const { path } of files) {
    checkPath(path);
    if (paths.has(path)) throw malformed(`has two files named ${JSON.stringify(path)}`);
    paths.add(path);
  }
  for (const path of emptyFolders) checkPath(path);
  for (const folder of folders)
    if (paths.has(folder)) throw malformed(`has a file that is a folder too: ${JSON.stringify(folder)}`);
  return folders;
}

// biome-ignore lint/suspicious/noControlCharactersInRegex: the expression finds forbidden characters
const CONTROL_CHARACTERS = /[\u0000-\u001f\u007f]/g;

/** Receivers refuse a list with such characters. macOS has one in the name of each folder's custom icon, `Icon\r`. */
export function withoutControls(path: string): string {
  return path.replace(CONTROL_CHARACTERS, "_");
}

/** True for names joined by slashes that stay within a folder and have no control characters. */
export function isSafePath(path: string): boolean {
  if (path === "" || path.length > MAX_SHARED_PATH_LENGTH || path.search(CONTROL_CHARACTERS) >= 0)
    return false;
  return path.split("/").every((name) => name !== "" && name !== "." && name !== "..");
}

function malformed(why: string, cause?: unknown): RivuletError {
  return new RivuletError("share-malformed", `The list of shared files ${why}.`, { cause });
}

/** Gives each file of a share a path of its own that is not also the path of a folder. */
export class UniquePaths {
  readonly #files = new Set<string>();
  readonly #folders = new Set<string>();

  /** Returns the path, with numbers in its names where they are taken. */
  take(path: string): string {
    const names = namesOf(path);
    const last = names.pop() as string;
    const folder = this.#folderOf(names);
    const isTaken = (candidate: string) => this.#files.has(candidate) || this.#folders.has(candidate);
    const unique = freePath(folder, last, isTaken);
    this.#files.add(unique);
    return unique;
  }

  /** The same for a folder, which gives way only to a file. */
  takeFolder(path: string): string {
    return this.#folderOf(namesOf(path));
  }

  #folderOf(names: readonly string[]): string {
    let folder = "";
    for (const name of names) {
      folder = freePath(folder, name, (candidate) => this.#files.has(candidate));
      this.#folders.add(folder);
    }
    return folder;
  }
}

export function freePath(folder: string, name: string, isTaken: (path: string) => boolean): string {
  for (let number = 1; ; number++) {
    const path = folder === "" ? numbered(name, number) : `${folder}/${numbered(name, number)}`;
    if (!isTaken(path)) return path;
  }
}

/** The name with a number before its extension: `a.txt`, `a (2).txt`, `a (3).txt`, … */
export function numbered(name: string, number: number): string {
  if (number === 1) return name;
  // A dot at the beginning does not start an extension.
  const dot = name.lastIndexOf(".");
  return dot > 0 ? `${name.slice(0, dot)} (${number})${name.slice(dot)}` : `${name} (${number})`;
}

/**
 * The names of a path, without empty ones and `.`.
 * @throws RivuletError `bad-option` for a path with `..`, or without a name.
 */
export function namesOf(path: string): string[] {
  const names = path.split("/").filter((name) => name !== "" && name !== ".");
  if (names.length === 0 || names.includes(".."))
    throw new RivuletError("bad-option", `"${path}" is not the path of a file to share.`);
  return names;
}

export function byName(a: { readonly name: string }, b: { readonly name: string }): number {
  return a.name < b.name ? -1 : 1;
}

/** A file or folder that cannot be shared. */
export interface LeftOut {
  readonly name: string;
  /** The reason, as the end of a sentence. */
  readonly why: string;
}

const MAX_LEFT_OUT_PROBLEMS = 15;

/** An error for each of the first files, and one for the number of the others. */
export function leftOutProblems(leftOut: readonly LeftOut[]): RivuletError[] {
  const problem = (sentence: string) => new RivuletError("file-unreadable", sentence);
  const problems = leftOut
    .slice(0, MAX_LEFT_OUT_PROBLEMS)
    .map(({ name, why }) => problem(`"${name}" is left out: ${why}.`));
  const more = leftOut.length - problems.length;
  return more > 0 ? [...problems, problem(`${more} more that cannot be sent are left out.`)] : problems;
}
