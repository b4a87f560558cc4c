import { createHash } from "node:crypto";
import { mkdirSync, readdirSync, renameSync, rmSync, statSync, writeFileSync } from "node:fs";
import { readFile } from "node:fs/promises";
import { homedir } from "node:os";
import { dirname, isAbsolute, join } from "node:path";
import { attempt } from "../base/attempt.ts";
import { second } from "../base/time.ts";
import { VERSION } from "../base/version.ts";
import { HASH_BYTES } from "../content/limits.ts";
import type { ListedFile } from "../platform/node/listed-file.ts";
import { isWithin, realLocation } from "../platform/node/paths.ts";
import { draftFor, removeAbandonedDrafts } from "./drafts.ts";

/** File systems take their timestamps from a clock that ticks every 1 to 16 ms, or round them to one or two seconds. */
const FINE_TICK_MS = 20;
const COARSE_TICK_MS = 2 * second + FINE_TICK_MS;

/** The caches of the most recently changed folders are kept. */
const MAX_CACHES = 100;

/** Device, inode, size, mtime and ctime. */
const STAMP_NUMBERS = 5;
const STAMP_BYTES = STAMP_NUMBERS * Float64Array.BYTES_PER_ELEMENT;
/** Where the path begins in a manifest line. Percent-encoding leaves nothing for JSON to escape. */
const PATH_START = '{"path":"'.length;

/**
 * The manifest lines of the files that an earlier run hashed. A line is used only while its file has the same stamp. A cache
 * that is missing, damaged or cannot be saved only costs time.
 *
 *   SHA-256 of the rest (32 bytes) | number of files (uint32) | the stamps (float64) | the lines, sorted by path
 */
export class HashCache {
  readonly #root: string;
  readonly #file: string | undefined;
  #stamps = new Float64Array();
  #lines: readonly string[] = [];

  /** @param root the folder, with symlinks resolved; without `file` the cache is in memory only */
  constructor(root: string, file?: string) {
    this.#root = root;
    this.#file = file;
  }

  static async open(root: string): Promise<HashCache> {
    const file = cacheFileOf(root);
    const cache = new HashCache(root, file);
    if (file === undefined) return cache;
    await removeAbandonedDrafts(dirname(file));
    const bytes = await readFile(file).catch(() => undefined);
    const body = bytes?.subarray(HASH_BYTES);
    if (!body || !bytes?.subarray(0, HASH_BYTES).equals(cache.#checksum([body]))) return cache;
    const linesStart = 4 + body.readUInt32LE() * STAMP_BYTES;
    cache.#stamps = new Float64Array(new Uint8Array(body.subarray(4, linesStart)).buffer);
    cache.#lines = body.toString("latin1", linesStart).split("\n");
    return cache;
  }

  /** @param files sorted by path */
  linesOf(files: readonly ListedFile[]): (string | undefined)[] {
    let row = 0;
    return files.map((file) => {
      for (let line = this.#lines[row]; line !== undefined; line = this.#lines[++row]) {
        const path = line.slice(PATH_START, line.indexOf('"', PATH_START));
        if (path === file.path) {
          const at = row++ * STAMP_NUMBERS;
          return stampOf(file).every((value, index) => value === this.#stamps[at + index]) ? line : undefined;
        }
        if (path > file.path) break;
      }
      return undefined;
    });
  }

  /**
   * Replaces the contents.
   * @param files sorted by path
   * @param hashed the files whose lines are new, with the time when hashing began, ms since 1970
   */
  update(
    files: readonly ListedFile[],
    lines: readonly string[],
    hashed: ReadonlyMap<ListedFile, { readonly readMs: number }>,
  ): void {
    this.#lines = lines;
    this.#stamps = new Float64Array(files.length * STAMP_NUMBERS).fill(Number.NaN);
    files.forEach((file, row) => {
      const readMs = hashed.get(file)?.readMs;
      if (readMs === undefined || !isRacy(file, readMs)) this.#stamps.set(stampOf(file), row * STAMP_NUMBERS);
    });
  }

  save(): void {
    const file = this.#file;
    if (file === undefined) return;
    const draft = draftFor(file);
    try {
      mkdirSync(dirname(file), { recursive: true, mode: 0o700 });
      const count = Buffer.alloc(4);
      count.writeUInt32LE(this.#lines.length);
      const body = [count, Buffer.from(this.#stamps.buffer), Buffer.from(this.#lines.join("\n"), "latin1")];
      writeFileSync(draft, Buffer.concat([this.#checksum(body), ...body]), { flag: "wx", mode: 0o600 });
      renameSync(draft, file);
      removeOldest(dirname(file));
    } catch {
      attempt(() => rmSync(draft));
    }
  }

  /** Also rules out the cache of another folder, and of a release that may write other lines. */
  #checksum(body: readonly Uint8Array[]): Buffer {
    const hash = createHash("sha256").update(`${VERSION}\0${this.#root}\0`);
    for (const part of body) hash.update(part);
    return hash.digest();
  }
}

function stampOf(file: ListedFile): number[] {
  return [file.device, Number(file.inode), file.sizeBytes, file.modifiedMs, file.changedMs];
}

/** True if the file could be written again in the same tick of the clock, which would leave its stamp as it is. */
function isRacy({ changedMs, modifiedMs }: ListedFile, readMs: number): boolean {
  const tickMs = Math.round(changedMs * 1000) % 1e6 === 0 ? COARSE_TICK_MS : FINE_TICK_MS;
  // FAT has no ctime of its own.
  return changedMs > readMs - tickMs || Math.abs(modifiedMs - readMs) < tickMs;
}

/** Undefined where it would be inside the folder, and so be published with it. */
export function cacheFileOf(root: string): string | undefined {
  const { XDG_CACHE_HOME = "" } = process.env;
  try {
    const home = isAbsolute(XDG_CACHE_HOME) ? XDG_CACHE_HOME : join(homedir(), ".cache");
    const folder = realLocation(join(home, "rivulet", "hashes"));
    if (isWithin(root, folder)) return undefined;
    return join(folder, createHash("sha256").update(root).digest("hex").slice(0, 32));
  } catch {
    // A user without a home folder.
    return undefined;
  }
}

function removeOldest(folder: string): void {
  const files = readdirSync(folder).map((name) => join(folder, name));
  if (files.length <= MAX_CACHES) return;
  const dated = files.map((file) => ({ file, savedMs: statSync(file).mtimeMs }));
  for (const { file } of dated.sort((a, b) => b.savedMs - a.savedMs).slice(MAX_CACHES))
    rmSync(file, { force: true });
}
