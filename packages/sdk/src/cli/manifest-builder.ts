import { forEachConcurrently } from "../base/concurrency.ts";
import { RivuletError } from "../base/errors.ts";
import { isDecoded } from "../content/decoded-files.ts";
import {
  MAX_MANIFEST_BYTES,
  MAX_PARTS,
  MAX_PATH_LENGTH,
  MAX_PIECES,
  MAX_RESOURCES,
} from "../content/limits.ts";
import { formatResource, joinManifest, pieceBytesFor, pieceCount } from "../content/manifest.ts";
import { formatRoutes } from "../content/routes.ts";
import { DiskPace } from "../platform/node/disk-pace.ts";
import { listFiles } from "../platform/node/list-files.ts";
import type { ListedFile } from "../platform/node/listed-file.ts";
import { parseInclusion } from "../platform/node/published-names.ts";
import { withCheckpoints } from "./checkpoints.ts";
import type { Terminal } from "./command.ts";
import { hashDecoded, withDecodedFiles } from "./decoded-files.ts";
import { isDraft } from "./drafts.ts";
import { hashResource } from "./file-hashes.ts";
import type { HashCache } from "./hash-cache.ts";
import { deniedAmong } from "./htaccess/access-rules.ts";
import { type PartFile, splitManifest, splitRoutes } from "./manifest-split.ts";
import { startProgress } from "./progress.ts";
import { findRoutes, type Scans, type SiteRoutes } from "./routes/route-table.ts";
import { isPlaylist, Playlists } from "./watch/playlists.ts";

export interface PublishedFolder {
  readonly directory: string;
  /** Absolute URL that ends in a slash. */
  readonly base?: string | undefined;
  /** Globs of files to leave out, see base/glob.ts. */
  readonly exclude?: readonly string[];
  /** Globs of files to list although sites do not usually publish them. */
  readonly include?: readonly string[];
  /** Lists files although an `.htaccess` denies access to them. */
  readonly ignoresHtaccess?: boolean | undefined;
}

export interface BuildOptions extends PublishedFolder {
  /** The absolute names of what to leave out, such as the manifest itself. */
  readonly omit?: string | readonly string[] | undefined;
  /** The `identity` of a file to leave out, see listed-file.ts. */
  readonly omitIdentity?: string | undefined;
  /** If set, no other paths are listed. */
  readonly paths?: ReadonlySet<string>;
  /** With more files than this, the manifest is split. By default it never is. */
  readonly splitAbove?: number | undefined;
  /** Parts are published with the manifest, so the route table goes there, where a visitor without peers never loads it. */
  readonly hasPartsFolder?: boolean;
  /** Is saved while hashing, so that an interrupted run resumes. */
  readonly cache?: HashCache | undefined;
  readonly scans?: Scans;
  /** Paths that pages load in a way that Rivulet cannot serve. */
  readonly unshared?: ReadonlySet<string>;
  /** Set for a folder that is being written to. Without it, a file that cannot be hashed is an error. */
  readonly uploads?: Uploads | undefined;
  readonly limits?: Partial<BuildLimits>;
  /** Where the progress of hashing is shown. */
  readonly progress?: Terminal["stderr"] | false;
  /** Called once with what has to be hashed, before that begins. */
  readonly onPlan?: (plan: BuildPlan) => void;
  /** In place of the progress bar: called with the number of bytes that were hashed since the last call. */
  readonly onBytes?: (bytes: number) => void;
}

export interface Uploads {
  /** Those of the new and changed files that are complete. The others are left out. */
  complete(files: readonly ListedFile[]): Promise<readonly ListedFile[]>;
  onSkipped(file: ListedFile, error: RivuletError): void;
}

interface BuildPlan {
  readonly files: number;
  readonly totalBytes: number;
}

export interface BuiltManifest extends BuildPlan, Pick<SiteRoutes, "nextPageBytes"> {
  /** The manifest, or the index of its parts. */
  readonly text: string;
  readonly parts: readonly PartFile[];
  readonly routeParts: readonly PartFile[];
  /** The route table was too large to be in the manifest itself. */
  readonly lacksRoutes: boolean;
  readonly pieces: number;
  /** How many of the files were not in the cache. */
  readonly hashedFiles: number;
  /** When the newest file was written, ms since 1970. */
  readonly newestMs: number;
  /** How many symbolic links were left out because they lead out of the folder, or nowhere. */
  readonly skippedLinks: number;
  /** The files and folders that were left out because sites do not usually publish them, sorted. */
  readonly privateNames: readonly string[];
  /** The files that were left out because an `.htaccess` denies access to them. */
  readonly deniedNames: readonly string[];
}

type BuildLimits = typeof DEFAULT_LIMITS;

/** What readers of a manifest, or of one part, accept. */
const DEFAULT_LIMITS = {
  resources: MAX_RESOURCES,
  pieces: MAX_PIECES,
  /** Characters of a percent-encoded path. */
  pathLength: MAX_PATH_LENGTH,
  manifestBytes: MAX_MANIFEST_BYTES,
};

/**
 * Hashes a folder. The same files always give the same text.
 * @throws RivuletError `file-unreadable` or `manifest-too-large`, saying which file and what to do.
 */
export async function buildManifest(options: BuildOptions): Promise<BuiltManifest> {
  const { base, uploads, splitAbove = Number.POSITIVE_INFINITY } = options;
  const limits = { ...DEFAULT_LIMITS, ...options.limits };
  const { files: found, ...omitted } = await listPublished(options);
  // Before hashing, so that nobody waits an hour for an error.
  const fitting = withDecodedFiles(found.filter((file) => fits(file, limits, uploads)));
  const isSplit = fitting.length > splitAbove;
  if (!isSplit) checkTotals(fitting, limits);

  const { files, lines, hashedFiles } = await manifestLines(fitting, options);
  const paths = files.map(({ path }) => path);
  const parts = isSplit ? splitManifest(paths, lines) : [];
  const stored = files.filter(({ path }) => !isDecoded(path));
  const { rows, nextPageBytes } = await findRoutes(stored, base, options);
  const routeParts = isSplit || options.hasPartsFolder ? splitRoutes(rows) : [];
  const routes =
    routeParts.length > 0 ? routeParts.map(({ from, id }) => ({ from, id })) : inlineRoutes(rows);
  const text = joinManifest({ base, parts, routes }, isSplit ? [] : lines);
  if (text.length > limits.manifestBytes || parts.length > MAX_PARTS)
    throw tooLarge(`The manifest would be over ${limits.manifestBytes} bytes`, isSplit);
  return {
    text,
    parts,
    routeParts,
    lacksRoutes: rows.length > 0 && !routes,
    nextPageBytes,
    ...planFor(stored),
    pieces: piecesOf(files),
    hashedFiles,
    newestMs: files.reduce((newest, { changedMs }) => Math.max(newest, changedMs), 0),
    ...omitted,
  };
}

/** Every visitor loads a table that is in the manifest, so a larger one is left out. */
const MAX_INLINE_ROUTES_BYTES = 250_000;

function inlineRoutes(rows: SiteRoutes["rows"]): unknown {
  const text = formatRoutes(rows);
  return rows.length > 0 && text.length <= MAX_INLINE_ROUTES_BYTES ? JSON.parse(text) : undefined;
}

export async function listFolder(
  options: PublishedFolder & Omit<Parameters<typeof listFiles>[0], "include" | "skip">,
) {
  const include = parseInclusion(options.include ?? []);
  /** As `ListedFile.name`. No glob lists them. */
  const drafts: string[] = [];
  const skip = (name: string): boolean => {
    if (!isDraft(name)) return false;
    drafts.push(name);
    return true;
  };
  return { ...(await listFiles({ ...options, include, skip, pace: new DiskPace() })), include, drafts };
}

async function listPublished({ omitIdentity, uploads, paths, ...options }: BuildOptions) {
  const listing = await listFolder({ ...options, consult: isPlaylist, skipVanished: uploads !== undefined });
  const { include } = listing;
  const listed = listing.files.filter(
    (file) => omitIdentity === undefined || !file.fingerprint.startsWith(omitIdentity),
  );
  const all = [...listed, ...listing.consulted];
  const hasPlaylists = all.some(({ name }) => isPlaylist(name));
  const named = hasPlaylists ? await new Playlists(options.base).read(all) : undefined;
  const keys = new Set(listed.filter(({ path, name }) => named?.isKey(path) && !include.has(name)));
  const wanted = listed.filter((file) => !keys.has(file) && (paths?.has(file.path) ?? true));
  const denied = deniedAmong(wanted, options);
  return {
    files: wanted.filter((file) => !denied.has(file)),
    deniedNames: Array.from(denied, ({ name }) => name),
    skippedLinks: listing.skippedLinks,
    privateNames: [...listing.hiddenNames, ...Array.from(keys, ({ name }) => name)].sort(),
  };
}

function fits(file: ListedFile, limits: BuildLimits, uploads: Uploads | undefined): boolean {
  const problem =
    file.path.length > limits.pathLength
      ? `The path of "${file.name}" is over ${limits.pathLength} characters in a URL. Shorten it or --exclude it.`
      : piecesIn(file) > MAX_PIECES &&
        `"${file.name}" has over ${MAX_PIECES} pieces. Leave it out with --exclude.`;
  if (!problem) return true;
  const error = new RivuletError("manifest-too-large", problem);
  if (!uploads) throw error;
  uploads.onSkipped(file, error);
  return false;
}

function checkTotals(files: readonly ListedFile[], limits: BuildLimits): void {
  if (files.length > limits.resources)
    throw tooLarge(`${files.length} files exceed the limit of ${limits.resources} per manifest`, false);
  const pieces = piecesOf(files);
  if (pieces > limits.pieces)
    throw tooLarge(`${pieces} pieces exceed the limit of ${limits.pieces} per manifest`, false);
}

function piecesIn({ sizeBytes }: ListedFile): number {
  return pieceCount({ sizeBytes, pieceBytes: pieceBytesFor(sizeBytes) });
}

function piecesOf(files: readonly ListedFile[]): number {
  return files.reduce((sum, file) => sum + piecesIn(file), 0);
}

function planFor(files: readonly ListedFile[]): BuildPlan {
  return { files: files.length, totalBytes: files.reduce((sum, file) => sum + file.sizeBytes, 0) };
}

function tooLarge(what: string, isSplit: boolean): RivuletError {
  const advice = `${isSplit ? "Build" : "Pass --split, build"} one manifest for each subfolder`;
  return new RivuletError("manifest-too-large", `${what}. ${advice}, or leave files out with --exclude.`);
}

/** Enough to make up for the time that opening small files takes. Each file has two pieces in memory, at most 8 MiB. */
const PARALLEL_FILES = 4;

interface HashedFile {
  /** Its line in the manifest. */
  readonly line: string;
  /** When hashing began, ms since 1970. */
  readonly readMs: number;
}

interface ManifestLines {
  /** Those that have a line. */
  readonly files: readonly ListedFile[];
  readonly lines: readonly string[];
  readonly hashedFiles: number;
}

/** Takes the files' lines from the cache, and hashes the others. */
async function manifestLines(listed: readonly ListedFile[], options: BuildOptions): Promise<ManifestLines> {
  const { cache, uploads } = options;
  const cached = cache?.linesOf(listed) ?? [];
  const unknown = listed.filter((_, index) => cached[index] === undefined);
  const complete = (await uploads?.complete(unknown)) ?? unknown;
  const hashed = new Map<ListedFile, HashedFile>();
  let known: ManifestLines = { files: [], lines: [], hashedFiles: 0 };
  const collect = (): void => {
    const files: ListedFile[] = [];
    const lines: string[] = [];
    listed.forEach((file, index) => {
      const line = cached[index] ?? hashed.get(file)?.line;
      if (line === undefined) return;
      files.push(file);
      lines.push(line);
    });
    cache?.update(files, lines, hashed);
    if (hashed.size > known.hashedFiles) cache?.save();
    known = { files, lines, hashedFiles: hashed.size };
  };
  await withCheckpoints(() => hashAll(complete, hashed, options), collect);
  return known;
}

/** Adds each file to `hashed` as soon as it is done. */
async function hashAll(
  files: readonly ListedFile[],
  hashed: Map<ListedFile, HashedFile>,
  { uploads, ...options }: BuildOptions,
): Promise<void> {
  options.onPlan?.(planFor(files));
  const progress = startProgress(options.progress ?? false, planFor(files));
  const { onBytes = progress.advance } = options;
  const abort = new AbortController();
  await forEachConcurrently(files, PARALLEL_FILES, async (file) => {
    try {
      const readMs = Date.now();
      const resource = isDecoded(file.path)
        ? await hashDecoded(file).finally(() => onBytes(file.sizeBytes))
        : await hashResource({ file, signal: abort.signal, onBytes });
      if (resource) hashed.set(file, { line: formatResource(resource), readMs });
    } catch (error) {
      if (uploads && error instanceof RivuletError) return uploads.onSkipped(file, error);
      // The others may be in the middle of a large file.
      abort.abort(error);
      throw error;
    }
  }).finally(progress.stop);
}
