import { type BigIntStats, type Dirent, type PathLike, readdirSync, statSync } from "node:fs";
import { lstat, readdir, realpath, stat } from "node:fs/promises";
import { join, sep } from "node:path";
import { setImmediate } from "node:timers/promises";
import { forEachConcurrently } from "../../base/concurrency.ts";
import { RivuletError } from "../../base/errors.ts";
import { notUnicode } from "../../content/url-path.ts";
import type { DiskPace } from "./disk-pace.ts";
import { type FileStats, ListedFile, unreadable } from "./listed-file.ts";
import { isWithin } from "./paths.ts";
import { fileMatcher, type Inclusion, isPrivateName, parseInclusion } from "./published-names.ts";
import { StatBatches } from "./stat-batches.ts";

export interface Listing {
  /** Sorted by path. */
  readonly files: readonly ListedFile[];
  /** Excluded files that `consult` wants nevertheless. */
  readonly consulted: readonly ListedFile[];
  readonly skippedLinks: number;
  /** Files and folders that were left out for their names. What is in such folders is not named. */
  readonly hiddenNames: readonly string[];
}

interface Selected {
  readonly folder: Folder;
  readonly name: string;
  readonly location: string;
  readonly isLink: boolean;
  /** False for a file that is only consulted. */
  readonly isListed: boolean;
  readonly isHidden: boolean;
}

interface Folder {
  readonly location: string;
  /** As `ListedFile.name`; empty for the root. */
  readonly name: string;
  /** Only included files are listed from a hidden folder. */
  readonly isHidden: boolean;
  /** The real folders that lead to this one. A symlink to one of them would be a cycle. */
  readonly above: readonly string[];
}

/** Each entry is a round trip where the disk is on a network. */
const ENTRIES_AT_ONCE = 16;
/** Between them the event loop runs, so that Ctrl-C works. */
const ENTRIES_PER_TURN = 2048;
/** In a larger listing, another thread looks at all files but one in this many, which tells the disk's pace. */
const PACE_SAMPLE = 16;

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
  /** The locations of files or folders to leave out. */
  readonly omit?: string | readonly string[] | undefined;
  /** Allows synchronous calls, for a program that has nothing else to do meanwhile. */
  readonly pace?: DiskPace;
  /** Leaves out what is deleted meanwhile, instead of failing. Default: false. */
  readonly skipVanished?: boolean;
  /** Looks at these files alone, by `ListedFile.name`, and reads no folder. */
  readonly only?: Iterable<string> | undefined;
  /** Picks files that are left out without a look at them. */
  readonly skip?: (name: string) => boolean;
}): Promise<Listing> {
  const isExcluded = fileMatcher(options.exclude ?? []);
  const { isHiddenName = isPrivateName, include = parseInclusion([]), pace } = options;
  const omitted = [options.omit ?? []].flat();
  const root = await resolveFolder(options.directory);
  const files: ListedFile[] = [];
  const consulted: ListedFile[] = [];
  const hiddenNames: string[] = [];
  const folders: Folder[] = [{ location: root, name: "", isHidden: false, above: [] }];
  const tree = options.only && treeOf(options.only);
  let skippedLinks = 0;

  const skipIfVanished = (error: unknown): undefined => {
    if (!options.skipVanished || !isVanished(error)) throw error;
  };

  /** Undefined for an entry that its name rules out. */
  const select = (folder: Folder, entry: Entry): Selected | undefined => {
    const name = folder.name === "" ? entry.name : `${folder.name}/${entry.name}`;
    if (!entry.isDirectory() && options.skip?.(name)) return undefined;
    const location = folder.location + (folder.location.endsWith(sep) ? "" : sep) + entry.name;
    if (omitted.includes(location)) return undefined;
    const isListed = !isExcluded(name);
    if (!isListed && (entry.isDirectory() || !options.consult?.(name))) return undefined;
    const isHidden = folder.isHidden || isHiddenName(entry.name);
    if (!isHidden || include.has(name) || (entry.isDirectory() && include.leadsTo(name)))
      return { folder, name, location, isListed, isHidden, isLink: entry.isSymbolicLink() };
    if (isListed) hiddenNames.push(name);
    return undefined;
  };
  const addFile = ({ name, isListed }: Selected, location: string, stats: FileStats): void => {
    (isListed ? files : consulted).push(new ListedFile(name, location, stats));
  };
  const add = (selected: Selected, location: string, stats: BigIntStats): void => {
    if (stats.isFile()) addFile(selected, location, stats);
    if (!stats.isDirectory()) return;
    const { folder, name, isListed, isHidden } = selected;
    const above = [...folder.above, folder.location];
    if (above.includes(location)) skippedLinks++;
    else if (isListed) folders.push({ location, name, isHidden, above });
  };
  const visit = async (selected: Selected): Promise<void> => {
    const location = selected.isLink ? await targetWithin(root, selected.location) : selected.location;
    if (location === undefined) skippedLinks++;
    if (location === undefined || omitted.includes(location)) return;
    const stats = await statOf(location, selected.name).catch(skipIfVanished);
    if (stats) add(selected, location, stats);
  };
  let visited = 0;
  using batches = new StatBatches<Selected>((selected, stats) => addFile(selected, selected.location, stats));
  const visitFolder = async (folder: Folder): Promise<void> => {
    const reading = tree ? namedEntries(folder, tree) : entriesOf(folder, pace);
    const waiting: Selected[] = [];
    for (const entry of (await reading.catch(skipIfVanished)) ?? []) {
      const selected = select(folder, entry);
      if (!selected) continue;
      if (++visited % ENTRIES_PER_TURN === 0) await setImmediate();
      const mayBatch = visited > ENTRIES_PER_TURN && visited % PACE_SAMPLE !== 0 && pace?.isFast;
      if (mayBatch && !selected.isLink && !entry.isDirectory()) {
        batches.add(selected);
        continue;
      }
      const stats = !selected.isLink && pace?.trySync(() => statSync(selected.location, { bigint: true }));
      if (stats) add(selected, selected.location, stats);
      else waiting.push(selected);
    }
    await forEachConcurrently(waiting, ENTRIES_AT_ONCE, visit);
  };
  for (let folder = folders.pop(); folder; folder = folders.pop()) {
    await visitFolder(folder);
    if (folders.length === 0) await forEachConcurrently(await batches.finish(), ENTRIES_AT_ONCE, visit);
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
      tree.getOrInsertComputed(folder, () => new Set()).add(segment);
    }
  }
  return tree;
}

/** Those that exist. */
async function namedEntries(folder: Folder, tree: ReturnType<typeof treeOf>): Promise<Entry[]> {
  const entries: Entry[] = [];
  const names = [...(tree.get(folder.name) ?? [])];
  await forEachConcurrently(names, ENTRIES_AT_ONCE, async (name) => {
    const stats = await lstat(join(folder.location, name)).catch(() => undefined);
    if (stats) entries.push(Object.assign(stats, { name }));
  });
  return entries;
}

async function entriesOf(folder: Folder, pace: DiskPace | undefined): Promise<Entry[]> {
  try {
    return await (pace?.isFast ? readdirSync : readdir)(folder.location, { withFileTypes: true });
  } catch (cause) {
    throw new RivuletError("file-unreadable", `The folder "${folder.location}" cannot be read.`, { cause });
  }
}

/** Returns undefined for a broken symlink, and for one out of the folder: its owner never meant to publish that. */
export async function targetWithin(root: string, link: PathLike): Promise<string | undefined> {
  const target = await realpath(link).catch(() => undefined);
  return target !== undefined && isWithin(root, target) ? target : undefined;
}

async function statOf(location: string, name: string): Promise<BigIntStats> {
  try {
    return await stat(location, { bigint: true });
  } catch (cause) {
    // Node replaces what it cannot decode in a name, and there is no file by the new name.
    throw name.includes("\uFFFD") ? notUnicode(name, cause) : unreadable(`"${name}"`, cause);
  }
}

/** True for the error of a file that no longer exists, or whose folder does not. */
export function isVanished(error: unknown): boolean {
  const cause = error instanceof RivuletError ? error.cause : error;
  return cause instanceof Error && "code" in cause && (cause.code === "ENOENT" || cause.code === "ENOTDIR");
}
