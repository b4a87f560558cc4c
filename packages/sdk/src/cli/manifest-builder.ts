import { createHash } from "node:crypto";
import { type FileHandle, open, stat } from "node:fs/promises";
import { forEachConcurrently } from "../base/concurrency.ts";
import { RivuletError } from "../base/errors.ts";
import { mediaTypeOf } from "../base/http.ts";
import {
  HASH_BYTES,
  MAX_MANIFEST_BYTES,
  MAX_PATH_LENGTH,
  MAX_PIECES,
  MAX_RESOURCES,
} from "../content/limits.ts";
import {
  formatManifest,
  type Manifest,
  pieceBytesFor,
  pieceCount,
  type Resource,
} from "../content/manifest.ts";
import { merkleRoot } from "../content/merkle.ts";
import { fingerprint, type ListedFile, listFiles, parseInclusion } from "../platform/node/list-files.ts";
import { sha256 } from "../platform/node/peer-platform.ts";
import { readAhead, readFully } from "../share/terminal/open-files.ts";
import { isPlaylist, Playlists } from "./watch/playlists.ts";

export interface BuildOptions {
  readonly directory: string;
  /** Absolute URL that ends in a slash. */
  readonly base?: string | undefined;
  /** Globs of files to leave out, see base/glob.ts. */
  readonly exclude?: readonly string[];
  /** Globs of files to list although sites do not usually publish them. */
  readonly include?: readonly string[];
  /** The absolute name of a file to leave out: the manifest itself. */
  readonly omit?: string | undefined;
  /** The `identity` of a file to leave out, see list-files.ts. */
  readonly omitIdentity?: string | undefined;
  readonly limits?: Partial<BuildLimits>;
  /** Called once, before anything is hashed. */
  readonly onPlan?: (plan: BuildPlan) => void;
  /** Called with the number of bytes that were hashed since the last call. */
  readonly onBytes?: (bytes: number) => void;
}

interface BuildPlan {
  readonly files: number;
  readonly totalBytes: number;
}

interface BuiltManifest extends BuildPlan {
  readonly manifest: Manifest;
  readonly text: string;
  readonly pieces: number;
  /** How many symbolic links were left out because they lead out of the folder, or nowhere. */
  readonly skippedLinks: number;
  /** The files and folders that were left out because sites do not usually publish them, sorted. */
  readonly privateNames: readonly string[];
}

interface BuildLimits {
  readonly resources: number;
  readonly pieces: number;
  /** Characters of a percent-encoded path. */
  readonly pathLength: number;
  readonly manifestBytes: number;
}

/** What readers of a manifest accept. */
const DEFAULT_LIMITS: BuildLimits = {
  resources: MAX_RESOURCES,
  pieces: MAX_PIECES,
  pathLength: MAX_PATH_LENGTH,
  manifestBytes: MAX_MANIFEST_BYTES,
};

/**
 * Hashes a folder. The same files always give the same text.
 * @throws RivuletError `file-unreadable` or `manifest-too-large`, saying which file and what to do.
 */
export async function buildManifest(options: BuildOptions): Promise<BuiltManifest> {
  const limits = { ...DEFAULT_LIMITS, ...options.limits };
  const { files, skippedLinks, privateNames } = await listPublished(options);
  const pieces = checkLimits(files, limits);
  const totalBytes = files.reduce((sum, file) => sum + file.sizeBytes, 0);
  options.onPlan?.({ files: files.length, totalBytes });

  const resources = await hashAll(files, options.onBytes ?? (() => {}));
  const manifest: Manifest = { base: options.base, resources };
  const text = formatManifest(manifest);
  if (text.length > limits.manifestBytes) {
    throw tooLarge(`The manifest would be over ${limits.manifestBytes} bytes`);
  }
  return { manifest, text, files: files.length, totalBytes, pieces, skippedLinks, privateNames };
}

async function listPublished({ omitIdentity, ...options }: BuildOptions) {
  const include = parseInclusion(options.include ?? []);
  const listing = await listFiles({ ...options, include, consult: isPlaylist });
  const listed = listing.files.filter(
    ({ fingerprint }) => omitIdentity === undefined || !fingerprint.startsWith(omitIdentity),
  );
  const { isKey } = await new Playlists(options.base).read([...listed, ...listing.consulted]);
  const isPublic = ({ path, name }: ListedFile) => !isKey(path) || include.has(name);
  const keys = listed.filter((file) => !isPublic(file)).map(({ name }) => name);
  return {
    files: listed.filter(isPublic),
    skippedLinks: listing.skippedLinks,
    privateNames: [...listing.hiddenNames, ...keys].sort(),
  };
}

/** Returns the number of pieces. Runs before hashing, so that nobody waits an hour for an error. */
function checkLimits(files: readonly ListedFile[], limits: BuildLimits): number {
  if (files.length > limits.resources) {
    throw tooLarge(`${files.length} files exceed the limit of ${limits.resources} per manifest`);
  }
  let pieces = 0;
  for (const { path, name, sizeBytes } of files) {
    if (path.length > limits.pathLength) {
      throw new RivuletError(
        "manifest-too-large",
        `The path of "${name}" is over ${limits.pathLength} characters in a URL. Shorten it or --exclude it.`,
      );
    }
    pieces += pieceCount({ sizeBytes, pieceBytes: pieceBytesFor(sizeBytes) });
  }
  if (pieces > limits.pieces) {
    throw tooLarge(`${pieces} pieces exceed the limit of ${limits.pieces} per manifest`);
  }
  return pieces;
}

function tooLarge(what: string): RivuletError {
  return new RivuletError(
    "manifest-too-large",
    `${what}. Build one manifest for each subfolder, or leave files out with --exclude.`,
  );
}

/** Enough to make up for the time that opening small files takes. Each file has two pieces in memory, at most 8 MiB. */
const PARALLEL_FILES = 4;

async function hashAll(
  files: readonly ListedFile[],
  onBytes: (bytes: number) => void,
): Promise<readonly Resource[]> {
  const resources = new Array<Resource>(files.length);
  const abort = new AbortController();
  await forEachConcurrently(files, PARALLEL_FILES, async (file, index) => {
    try {
      resources[index] = await hashResource({ file, signal: abort.signal, onBytes });
    } catch (error) {
      // The others may be in the middle of a large file.
      abort.abort(error);
      throw error;
    }
  });
  return resources;
}

interface HashOptions {
  readonly file: ListedFile;
  readonly signal: AbortSignal;
  /** Called with the number of bytes that were hashed since the last call. */
  readonly onBytes: (bytes: number) => void;
}

/**
 * Hashes a file for a manifest.
 * @throws RivuletError `file-unreadable` when it cannot be read, has changed since it was listed, or the signal is aborted.
 */
export async function hashResource(options: HashOptions): Promise<Resource> {
  const { path, name, sizeBytes } = options.file;
  const pieceBytes = pieceBytesFor(sizeBytes);
  const hashes = await hashFile(options, pieceBytes);
  const root = await merkleRoot(hashes, sha256);
  return { path, sizeBytes, pieceBytes, mediaType: mediaTypeOf(name), root, hashes };
}

/** Returns the SHA-256 of each piece, one after the other. */
async function hashFile(options: HashOptions, pieceBytes: number): Promise<Uint8Array> {
  const { file } = options;
  let handle: FileHandle | undefined;
  try {
    let hashes: Uint8Array = new Uint8Array();
    if (file.sizeBytes > 0) {
      handle = await open(file.location);
      hashes = await hashPieces(handle, options, pieceBytes);
    }
    // A hash of old and new bytes together would make every visitor refuse the file.
    if (fingerprint(await stat(file.location, { bigint: true })) !== file.fingerprint) throw changed(file);
    return hashes;
  } catch (cause) {
    if (cause instanceof RivuletError) throw cause;
    const message = `"${file.name}" cannot be read (${(cause as Error).message}).`;
    throw new RivuletError("file-unreadable", message, { cause });
  } finally {
    await handle?.close();
  }
}

async function hashPieces(
  handle: FileHandle,
  { file, signal, onBytes }: HashOptions,
  pieceBytes: number,
): Promise<Uint8Array> {
  const pieceCount = Math.ceil(file.sizeBytes / pieceBytes);
  const pieces = readAhead(pieceCount, Math.min(pieceBytes, file.sizeBytes), async (piece, buffer) => {
    const position = piece * pieceBytes;
    const bytes = buffer.subarray(0, file.sizeBytes - position);
    if (!(await readFully(handle, bytes, position))) throw changed(file);
    return bytes;
  });
  const hashes = new Uint8Array(pieceCount * HASH_BYTES);
  let end = 0;
  for await (const bytes of pieces) {
    signal.throwIfAborted();
    hashes.set(createHash("sha256").update(bytes).digest(), end);
    end += HASH_BYTES;
    onBytes(bytes.byteLength);
  }
  return hashes;
}

function changed(file: ListedFile): RivuletError {
  return new RivuletError(
    "file-unreadable",
    `"${file.name}" changed while it was read. Run this again when nothing is writing to it.`,
  );
}
