import { randomUUID } from "node:crypto";
import { mkdir, readdir, readFile, rename, rm, stat, utimes, writeFile } from "node:fs/promises";
import { homedir } from "node:os";
import { isAbsolute, join } from "node:path";
import { keyFor } from "../common/cache.ts";
import type { Hashed } from "./piece-digest.ts";

/** A digest, with what is needed to have the origin confirm it. */
export interface StoredDigest extends Hashed {
  /** A hash of the URL and range that it came from. */
  readonly via: string;
}

/** Part of each checksum, so that files of another format count as missing. */
const FORMAT = 1;
const FOLDERS = 256;
/** What a file system allocates at a time, usually. */
const BLOCK_BYTES = 4096;
/** Each folder takes a block, and needs another for a file. */
export const MIN_STORE_BYTES = FOLDERS * 2 * BLOCK_BYTES;
/** The share of a folder's budget that an eviction frees for the writes until the next one. */
const SLACK = 1 / 8;
/** Writes that wait for a slow disk; further ones are dropped. */
const MAX_PENDING = 4096;
/** The names of this store's files, finished or not. Nothing else is ever deleted. */
const OWN_FILE = /^[\da-f]{64}(\.[\da-f-]{36})?$/;

interface DigestStoreParts {
  readonly folder: string;
  readonly maxBytes: number;
  readonly warn: (line: string) => void;
}

/**
 * Digests on disk, each in a file of its own, named by a `keyFor`. Files appear by rename and have a checksum, so
 * processes can share the folder, and a crash loses only what was being written. A disk that fails only costs fetches.
 */
export class DigestStore {
  readonly #parts: DigestStoreParts;
  /** By folder: bytes that may be written before the next eviction. */
  readonly #room = new Map<string, number>();
  #writing: Promise<void> = Promise.resolve();
  #pending = 0;
  #errors = 0;

  constructor(parts: DigestStoreParts) {
    this.#parts = parts;
  }

  /** Writes that failed. */
  get errors(): number {
    return this.#errors;
  }

  /** Undefined for what is missing, damaged or unreadable. */
  async get(id: string): Promise<StoredDigest | undefined> {
    const path = join(this.#folderOf(id), id);
    const text = await readFile(path, "utf8").catch(() => "");
    const [checksum, json] = text.split("\n");
    if (json === undefined || checksum !== keyFor(FORMAT, id, json)) return undefined;
    // Eviction goes by this time.
    const now = new Date();
    await utimes(path, now, now).catch(() => undefined);
    return JSON.parse(json, (name, value) =>
      name === "root" || name === "hashes" ? new Uint8Array(Buffer.from(value, "base64")) : value,
    );
  }

  /** Writes in the background. */
  put(id: string, { outcome, validators, via }: StoredDigest): void {
    if (this.#pending >= MAX_PENDING) return;
    this.#pending++;
    this.#writing = this.#writing.then(async () => {
      const json = JSON.stringify({ outcome, validators, via }, (_, value) =>
        value instanceof Uint8Array ? Buffer.from(value).toString("base64") : value,
      );
      await this.#write(id, `${keyFor(FORMAT, id, json)}\n${json}`).catch((error) => this.#report(error));
      this.#pending--;
    });
  }

  /** Resolves when all that was put is written. */
  flush(): Promise<void> {
    return this.#writing;
  }

  #folderOf(id: string): string {
    return join(this.#parts.folder, id.slice(0, 2));
  }

  async #write(id: string, text: string): Promise<void> {
    const folder = this.#folderOf(id);
    // The folder itself takes a block.
    const budget = this.#parts.maxBytes / FOLDERS - BLOCK_BYTES;
    const bytes = allocated(Buffer.byteLength(text));
    if (bytes > budget) return;
    // Whoever can write here can forge hashes.
    await mkdir(folder, { recursive: true, mode: 0o700 });
    let room = this.#room.get(folder) ?? 0;
    if (room < bytes) {
      room = Math.max(bytes, budget * SLACK);
      await evict(folder, budget - room);
    }
    this.#room.set(folder, room - bytes);
    const unfinished = join(folder, `${id}.${randomUUID()}`);
    try {
      await writeFile(unfinished, text, { mode: 0o600 });
      await rename(unfinished, join(folder, id));
    } catch (error) {
      await rm(unfinished, { force: true });
      throw error;
    }
  }

  #report(error: NodeJS.ErrnoException): void {
    if (this.#errors++ > 0) return;
    this.#parts.warn(
      `manifest service: hashes cannot be stored in ${this.#parts.folder} (${error.code}), so a restart loses them. ` +
        "Set --manifest-store to a writable folder, or --manifest-store-bytes 0 to store nothing.",
    );
  }
}

/** Deletes the least recently used files of a folder, until the others take at most `maxBytes`. */
async function evict(folder: string, maxBytes: number): Promise<void> {
  const paths = (await readdir(folder))
    .filter((name) => OWN_FILE.test(name))
    .map((name) => join(folder, name));
  // Another process may be evicting too.
  const described = paths.map((path) =>
    stat(path).then(
      ({ size, mtimeMs }) => [{ path, size, mtimeMs }],
      () => [],
    ),
  );
  let bytes = 0;
  for (const { path, size } of (await Promise.all(described)).flat().sort((a, b) => b.mtimeMs - a.mtimeMs)) {
    bytes += allocated(size);
    if (bytes > maxBytes) await rm(path, { force: true });
  }
}

function allocated(sizeBytes: number): number {
  return Math.max(1, Math.ceil(sizeBytes / BLOCK_BYTES)) * BLOCK_BYTES;
}

/** In the cache folder that systemd provides, or else in the user's. Undefined for a user who has no home folder. */
export function defaultStoreFolder({
  env,
  platform,
}: Pick<NodeJS.Process, "env" | "platform">): string | undefined {
  const [ofService] = env.CACHE_DIRECTORY?.split(":") ?? [];
  if (platform === "linux" && ofService) return join(ofService, "digests");
  try {
    const named = env.XDG_CACHE_HOME || (platform === "win32" ? env.LOCALAPPDATA : undefined);
    const caches = named || join(homedir(), platform === "darwin" ? "Library/Caches" : ".cache");
    return isAbsolute(caches) ? join(caches, "rivulet-signal", "digests") : undefined;
  } catch {
    return undefined;
  }
}
