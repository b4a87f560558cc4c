import { OpfsShareSink, type StorageQuota } from "#sdk/share/browser/opfs-sink.ts";
import { ShareWorker } from "#sdk/share/browser/worker-client.ts";
import type { ShareSource } from "#sdk/share/transfer/ports.ts";
import { bytesFor, piecesOf, streamOf } from "../contracts/share-bytes.ts";
import type { Visit } from "../contracts/share-sink.ts";

const WORKER = new URL("../../packages/sdk/src/share/browser/worker.ts", import.meta.url);

/** A new worker, as each tab has its own. */
export function newWorker(): ShareWorker {
  return new ShareWorker(WORKER);
}

/** An id that no other test uses. */
export function newShare(): string {
  return `test-${crypto.randomUUID()}`;
}

/** A folder on disk. Each visit is by another tab. */
export function newPlace(share = newShare()): Visit {
  return async () => OpfsShareSink.claim(newWorker(), share);
}

const PIECE_BYTES = 65_536;
/** Short and long files in turn make several volumes of both kinds. */
export const FILES = [1_500_000, 20, 70_000, 0, 1_100_000, 300_000].map((length, at) => ({
  path: `folder/${at}.mp4`,
  bytes: bytesFor(at, length),
}));
export const STREAM = streamOf(FILES, PIECE_BYTES);
export const PIECES = piecesOf(FILES, PIECE_BYTES);

/** Runs with a share that is removed afterwards. */
export async function withSink(
  run: (sink: OpfsShareSink, share: string) => Promise<void>,
  storage?: StorageQuota,
): Promise<void> {
  const share = newShare();
  const sink = await OpfsShareSink.claim(newWorker(), share, storage);
  try {
    await run(sink, share);
  } finally {
    await sink.remove();
  }
}

/** Runs with a folder of the private file system, which is removed afterwards. */
export async function inFolder(run: (folder: FileSystemDirectoryHandle) => Promise<void>): Promise<void> {
  const root = await navigator.storage.getDirectory();
  const name = newShare();
  try {
    await run(await root.getDirectoryHandle(name, { create: true }));
  } finally {
    await root.removeEntry(name, { recursive: true });
  }
}

/** Writes a file with the folders of its path. */
export async function put(
  folder: FileSystemDirectoryHandle,
  path: string,
  bytes: Uint8Array,
): Promise<FileSystemFileHandle> {
  const names = path.split("/");
  const last = names.pop() ?? "";
  let inside = folder;
  for (const name of names) inside = await inside.getDirectoryHandle(name, { create: true });
  const handle = await inside.getFileHandle(last, { create: true });
  const writable = await handle.createWritable();
  await writable.write(new Uint8Array(bytes));
  await writable.close();
  return handle;
}

/** The bytes of all files in a folder, by their paths. */
export async function contents(
  folder: FileSystemDirectoryHandle,
  path = "",
): Promise<Map<string, Uint8Array>> {
  const found = new Map<string, Uint8Array>();
  for await (const [name, handle] of folder.entries()) {
    if (handle instanceof FileSystemDirectoryHandle)
      for (const [inside, bytes] of await contents(handle, `${path}${name}/`)) found.set(inside, bytes);
    else if (handle instanceof FileSystemFileHandle)
      found.set(path + name, await bytesOf(await handle.getFile()));
  }
  return found;
}

export async function bytesOf(blob: Blob): Promise<Uint8Array> {
  return new Uint8Array(await blob.arrayBuffer());
}

/** The source, which ends its worker when it is closed. */
export function closing(source: ShareSource, worker: ShareWorker, then?: () => Promise<void>): ShareSource {
  return {
    files: source.files,
    watch: (onLost) => source.watch(onLost),
    hashes: (stream, signal) => source.hashes(stream, signal),
    read: (...asked) => source.read(...asked),
    readSpan: (...asked) => source.readSpan(...asked),
    spanHash: (span) => source.spanHash(span),
    close: async () => {
      await source.close();
      worker.close();
      await then?.();
    },
  };
}
