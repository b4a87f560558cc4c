import type { BigIntStats, Dirent, PathLike } from "node:fs";
import { lstat, readdir, realpath, stat } from "node:fs/promises";
import { join, relative, sep } from "node:path";
import { forEachConcurrently } from "../../base/concurrency.ts";
import { RivuletError } from "../../base/errors.ts";
import { globMatcher } from "../../base/glob.ts";
import { encodePath, notUnicode } from "../../content/url-path.ts";

export interface Listing {
  /** Sorted by path. */
  readonly files: readonly ListedFile[];
  /** Excluded files that `consult` wants nevertheless. */
  readonly consulted: readonly ListedFile[];
  readonly skippedLinks: number;
  /** Files and folders that were left out for their names. What is in such folders is not named. */
  readonly hiddenNames: readonly string[];
}

export interface ListedFile extends FileFacts {
  /** As in the manifest: percent-encoded, relative to the folder. */
  readonly path: string;
  /** For people and globs: relative to the folder, with forward slashes. */
  readonly name: string;
  /** Absolute, with symlinks resolved. */
  readonly location: string;
}

interface Folder {
  readonly location: string;
  readonly segments: readonly string[];
  /** Only included files are listed from a hidden folder. */
  readonly isHidden: boolean;
  /** The real folders that lead to this one. A symlink to one of them would be a cycle. */
  readonly above: readonly string[];
}

/** Each entry is a round trip where the disk is on a network. */
const ENTRIES_AT_ONCE = 16;

/** Lists all regular files in a folder that will be published. */
export async function listFiles(options: {
  readonly directory: string;
  /** Globs. */
  readonly exclude?: readonly string[];
  /** Picks excluded files that are read nevertheless, such as playlists. Excluded folders are never read. */
  readonly consult?: (name: string) => boolean;
  /** Which names are left out without a glob. Default: those that sites do not publish. */
  readonly isHiddenName?: (name: string) => boolean;
  /** Files that are listed although their names are hidden. */
  readonly include?: Inclusion;
  /** The location of a file or folder to leave out. */
  readonly omit?: string | undefined;
  /** Leaves out what is deleted meanwhile, instead of failing. Default: false. */
  readonly skipVanished?: boolean;
  /** Looks at these files alone, by `ListedFile.name`, and reads no folder. */
  readonly only?: Iterable<string> | undefined;
  /** Picks files that are left out without a look at them. */
  readonly skip?: (name: string) => boolean;
}): Promise<Listing> {
  const isExcluded = fileMatcher(options.exclude ?? []);
  const { isHiddenName = isPrivateName, include = parseInclusion([]) } = options;
  const root = await resolveFolder(options.directory);
  const files: ListedFile[] = [];
  const consulted: ListedFile[] = [];
  const hiddenNames: string[] = [];
  const folders: Folder[] = [{ location: root, segments: [], isHidden: false, above: [] }];
  const tree = options.only && treeOf(options.only);
  let skippedLinks = 0;

  const visit = async (folder: Folder, entry: Entry): Promise<void> => {
    const segments = [...folder.segments, entry.name];
    const name = segments.join("/");
    if (!entry.isDirectory() && options.skip?.(name)) return;
    const entryLocation = join(folder.location, entry.name);
    if (entryLocation === options.omit) return;
    const isListed = !isExcluded(name);
    if (!isListed && (entry.isDirectory() || !options.consult?.(name))) return;
    const isHidden = folder.isHidden || isHiddenName(entry.name);
    const isIncluded = !isHidden || include.has(name);
    if (!isIncluded && !(entry.isDirectory() && include.leadsTo(name))) {
      if (isListed) hiddenNames.push(name);
      return;
    }
    const location = entry.isSymbolicLink() ? await targetWithin(root, entryLocation) : entryLocation;
    if (location === undefined) skippedLinks++;
    if (location === undefined || location === options.omit) return;
    const stats = await unlessVanished(statOf(location, name), options);
    if (stats?.isDirectory()) {
      const above = [...folder.above, folder.location];
      if (above.includes(location)) skippedLinks++;
      else if (isListed) folders.push({ location, segments, isHidden, above });
    } else if (stats?.isFile()) {
      const file = { path: encodePath(segments), name, location, ...fileFacts(stats) };
      (isListed ? files : consulted).push(file);
    }
  };
  for (let folder = folders.pop(); folder; folder = folders.pop()) {
    const current = folder;
    const reading = tree ? namedEntries(current, tree) : entriesOf(current);
    const entries = (await unlessVanished(reading, options)) ?? [];
    await forEachConcurrently(entries, ENTRIES_AT_ONCE, (entry) => visit(current, entry));
  }
  // By code unit, because the manifest must not depend on the locale of the machine.
  files.sort((a, b) => (a.path < b.path ? -1 : 1));
  return { files, consulted, skippedLinks, hiddenNames };
}

/**
 * A folder's absolute name, with symlinks resolved.
 * @throws RivuletError `file-unreadable` when it is missing or is a file.
 */
export async function resolveFolder(directory: string): Promise<string> {
  try {
    const root = await realpath(directory);
    if ((await stat(root)).isDirectory()) return root;
  } catch (cause) {
    throw new RivuletError("file-unreadable", `There is no readable folder "${directory}".`, { cause });
  }
  throw new RivuletError("file-unreadable", `"${directory}" is a file. Pass the folder that contains it.`);
}

type Entry = Pick<Dirent, "name" | "isDirectory" | "isSymbolicLink">;

/** By folder, the entries that lead to these names. None leads out of the root. */
function treeOf(names: Iterable<string>): ReadonlyMap<string, ReadonlySet<string>> {
  const tree = new Map<string, Set<string>>();
  for (const name of names) {
    const segments = name.split("/");
    if (segments.some((segment) => /^\.{0,2}$/.test(segment) || segment.includes(sep))) continue;
    for (const [depth, segment] of segments.entries()) {
      const folder = segments.slice(0, depth).join("/");
      tree.set(folder, (tree.get(folder) ?? new Set<string>()).add(segment));
    }
  }
  return tree;
}

/** Those that exist. */
async function namedEntries(folder: Folder, tree: ReturnType<typeof treeOf>): Promise<Entry[]> {
  const entries: Entry[] = [];
  const names = [...(tree.get(folder.segments.join("/")) ?? [])];
  await forEachConcurrently(names, ENTRIES_AT_ONCE, async (name) => {
    const stats = await lstat(join(folder.location, name)).catch(() => undefined);
    if (stats)
      entries.push({
        name,
        isDirectory: () => stats.isDirectory(),
        isSymbolicLink: () => stats.isSymbolicLink(),
      });
  });
  return entries;
}

async function entriesOf(folder: Folder): Promise<Entry[]> {
  try {
    return await readdir(folder.location, { withFileTypes: true });
  } catch (cause) {
    throw new RivuletError("file-unreadable", `The folder "${folder.location}" cannot be read.`, { cause });
  }
}

/** Returns undefined for a broken symlink, and for one out of the folder: its owner never meant to publish that. */
export async function targetWithin(root: string, link: PathLike): Promise<string | undefined> {
  try {
    const target = await realpath(link);
    const path = relative(root, target);
    return path === ".." || path.startsWith(`..${sep}`) || path === join(sep, path) ? undefined : target;
  } catch {
    return undefined;
  }
}

async function statOf(location: string, name: string): Promise<BigIntStats> {
  try {
    return await stat(location, { bigint: true });
  } catch (cause) {
    // Node replaces what it cannot decode in a name, and there is no file by the new name.
    if (name.includes("\uFFFD")) throw notUnicode(name, cause);
    throw new RivuletError("file-unreadable", `"${name}" cannot be read (${(cause as Error).message}).`, {
      cause,
    });
  }
}

async function unlessVanished<T>(
  reading: Promise<T>,
  { skipVanished }: { readonly skipVanished?: boolean },
): Promise<T | undefined> {
  try {
    return await reading;
  } catch (error) {
    if (skipVanished && isVanished(error)) return undefined;
    throw error;
  }
}

/** True for the error of a file that no longer exists, or whose folder does not. */
export function isVanished(error: unknown): boolean {
  const cause = error instanceof RivuletError ? error.cause : error;
  return cause instanceof Error && "code" in cause && (cause.code === "ENOENT" || cause.code === "ENOTDIR");
}

export interface FileFacts {
  readonly sizeBytes: number;
  /** Changes when the file is written to or replaced. */
  readonly fingerprint: string;
  /** The last write by the clock of the file's disk, ms since 1970, with fractions. */
  readonly modifiedMs: number;
}

export function fileFacts(stats: BigIntStats): FileFacts {
  return {
    sizeBytes: Number(stats.size),
    fingerprint: fingerprint(stats),
    modifiedMs: Number(stats.mtimeNs) / 1e6,
  };
}

export function fingerprint(stats: BigIntStats): string {
  return `${fileIdentity(stats)}${stats.size}:${stats.mtimeNs}`;
}

/** The beginning of a file's fingerprints, which does not change when the file is written to. */
export function fileIdentity(stats: BigIntStats): string {
  return `${stats.dev}:${stats.ino}:`;
}

/**
 * Files in a web root that are not meant for visitors. In doubt a name is listed here: the file then
 * comes from its origin, which may check authorization, and not from peers.
 */
const PRIVATE_NAMES: readonly RegExp[] = [
  // Settings, repositories and drafts. Well-known URIs (RFC 8615) are public.
  /^\.(?!well-known$)/,
  // Keys of streams, servers and people.
  /\.(key|keyinfo|pem|p12|pfx|jks|keystore|ppk)$|^id_(rsa|dsa|ecdsa|ed25519)$/,
  // Backups of people, editors and merge tools.
  /~$|^#.*#$|^~\$|\.(bak|old|orig|rej|sw[nop]|tmp)$/,
  // Files that the server runs or reads. Visitors get something else by these names, or nothing.
  /\.(php\d?|phtml|phps|inc|aspx?|ashx|jsp|cgi|conf|ini|log|sql)$|^(web\.config|_headers|_redirects)$/,
  // Files that Windows and macOS create.
  /^((eh)?thumbs\.db|__macosx|\$recycle\.bin|system volume information)$/,
  // Only developer tools load source maps.
  /\.([cm]?js|css|wasm)\.map$/,
  // An earlier manifest.
  /^rivulet\.json$/,
];

/** True for the name, without its folder, of a file or folder that sites do not publish. */
export function isPrivateName(name: string): boolean {
  const lower = name.toLowerCase();
  return PRIVATE_NAMES.some((pattern) => pattern.test(lower));
}

/** Shortens a list of names for a report: three or more of a kind become `12 *.js.map`. Small kinds come first. */
export function summarizeNames(names: readonly string[]): readonly string[] {
  const kinds = new Map<string, string[]>();
  for (const name of names) {
    const kind = /[^./](\.[^./]+(?:\.map)?)$/i.exec(name)?.[1]?.toLowerCase() ?? name;
    const all = kinds.get(kind);
    if (all) all.push(name);
    else kinds.set(kind, [name]);
  }
  return [...kinds]
    .sort(([, one], [, other]) => one.length - other.length)
    .flatMap(([kind, all]) => (all.length < 3 ? all : [`${all.length} *${kind}`]));
}

/** Which files are listed although their names are hidden. */
export interface Inclusion {
  /** True for what a glob matches, and for everything in a folder that a glob matches. */
  has(path: string): boolean;
  /** True for a folder in which a glob may match something. */
  leadsTo(folder: string): boolean;
}

export function parseInclusion(globs: readonly string[]): Inclusion {
  const bare = globs.map((glob) => glob.replace(/\/$/, ""));
  const within = bare.map((glob) => (glob.includes("/") ? `${glob}/**` : `**/${glob}/**`));
  const folders = bare.flatMap((glob) => {
    const parts = glob.replace(/^\.?\//, "").split("/");
    return parts.slice(1).map((_, index) => `/${parts.slice(0, index + 1).join("/")}`);
  });
  return { has: fileMatcher([...bare, ...within]), leadsTo: fileMatcher(folders) };
}

/** As `globMatcher`, for names on disks: macOS stores é as two characters, and people type one. */
function fileMatcher(globs: readonly string[]): (path: string) => boolean {
  const matches = globMatcher(globs.map((glob) => glob.normalize()));
  return (path) => matches(path.normalize());
}
