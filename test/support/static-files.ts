import { createHash } from "node:crypto";
import { type FileHandle, open, realpath, stat } from "node:fs/promises";
import { join, normalize, sep } from "node:path";
import { mediaTypeOf } from "#sdk/base/http.ts";

/** Something that can be served: a file on disk or bytes in memory. */
export interface StaticFile {
  readonly sizeBytes: number;
  readonly mediaType: string;
  readonly etag: string;
  readonly lastModified: Date;
  readonly contentEncoding?: string;
  /** Bytes [start, end) in blocks of at most `blockBytes`. */
  read(start: number, end: number, blockBytes: number): AsyncIterable<Uint8Array>;
}

export interface OpenFile extends StaticFile {
  close(): Promise<void>;
}

export interface StaticFilesOptions {
  /** Directory served at `/`. */
  readonly root?: string | undefined;
  /** Directories served below other paths, for example `{ "/sdk/": "packages/sdk/dist" }`. */
  readonly mounts?: Readonly<Record<string, string>> | undefined;
  /** Bytes served at a path, before any directory is looked at; may change at any time. */
  readonly files: ReadonlyMap<string, Uint8Array>;
}

/** Opens the file at a URL's path, if there is one. Directories give their `index.html`. */
export async function openFile(path: string, options: StaticFilesOptions): Promise<OpenFile | undefined> {
  for (const name of path.endsWith("/") ? [path, `${path}index.html`] : [path]) {
    const held = options.files.get(name);
    if (held) return inMemory(name, held);
  }
  // The longest mount wins, so that `/sdk/extra/` can lie inside `/sdk/`.
  const mounts = Object.entries(options.mounts ?? {}).sort(([a], [b]) => b.length - a.length);
  for (const [prefix, directory] of mounts) {
    if (path.startsWith(prefix)) return onDisk(directory, path.slice(prefix.length));
  }
  return options.root === undefined ? undefined : onDisk(options.root, path);
}

function contentTypeOf(path: string): string {
  const type = mediaTypeOf(path) ?? "application/octet-stream";
  return type.startsWith("text/") ? `${type}; charset=utf-8` : type;
}

async function onDisk(directory: string, path: string): Promise<OpenFile | undefined> {
  const name = normalize(path);
  if (name.includes("\0") || name.split(/[\\/]/).includes("..")) return undefined;
  let file = join(directory, name);
  let handle: FileHandle;
  try {
    if ((await stat(file)).isDirectory()) file = join(file, "index.html");
    // A symbolic link must not lead out of the directory either.
    const real = await realpath(file);
    if (!real.startsWith((await realpath(directory)) + sep)) return undefined;
    if (!(await stat(real)).isFile()) return undefined;
    handle = await open(real, "r");
  } catch {
    return undefined;
  }
  // Headers and body come from one descriptor, because a packager may replace the file between them.
  const info = await handle.stat();
  return {
    sizeBytes: info.size,
    mediaType: contentTypeOf(file),
    etag: `"${info.size.toString(16)}-${Math.trunc(info.mtimeMs).toString(16)}"`,
    lastModified: info.mtime,
    read: (start, end, blockBytes) => readBlocks(handle, start, end, blockBytes),
    close: () => handle.close(),
  };
}

async function* readBlocks(handle: FileHandle, start: number, end: number, blockBytes: number) {
  for (let at = start; at < end;) {
    const block = Buffer.allocUnsafe(Math.min(blockBytes, end - at));
    const { bytesRead } = await handle.read(block, 0, block.byteLength, at);
    if (bytesRead === 0) return;
    yield block.subarray(0, bytesRead);
    at += bytesRead;
  }
}

/** Bytes in memory have no date of their own: they are as old as the program. */
const STARTED = new Date(performance.timeOrigin);
const etags = new WeakMap<Uint8Array, string>();

function inMemory(path: string, bytes: Uint8Array): OpenFile {
  let etag = etags.get(bytes);
  if (!etag) {
    etag = `"${createHash("sha256").update(bytes).digest("hex").slice(0, 16)}"`;
    etags.set(bytes, etag);
  }
  return {
    sizeBytes: bytes.byteLength,
    mediaType: contentTypeOf(path),
    etag,
    lastModified: dates.get(bytes) ?? STARTED,
    async *read(start, end, blockBytes) {
      for (let at = start; at < end; at += blockBytes)
        yield bytes.subarray(at, Math.min(end, at + blockBytes));
    },
    close: () => Promise.resolve(),
  };
}

const dates = new WeakMap<Uint8Array, Date>();

/** These bytes are served with the current time as their `Last-Modified`, instead of the start of the process. */
export function modifiedNow(bytes: Uint8Array): Uint8Array {
  dates.set(bytes, new Date());
  return bytes;
}
