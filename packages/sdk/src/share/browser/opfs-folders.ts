import { RivuletError } from "../../base/errors.ts";
import { second } from "../../base/time.ts";
import { SHARES } from "./discard-all.ts";
import { nameOfError, writeProblem } from "./disk-errors.ts";
import type { StoredShare } from "./worker-messages.ts";

/*
 * rivulet-share/<id>/used          time of the last use (8 bytes, ms since 1970); the tab that has this file open, has the share
 * rivulet-share/<id>/description   length of the manifest (4 bytes), then the manifest
 * rivulet-share/<id>/data/<n>      the volumes
 */
const USED = "used";
const USED_BYTES = 8;

/** The folder of a share that this tab has claimed. */
export interface ClaimedFolder {
  readonly folder: FileSystemDirectoryHandle;
  /** Keeps other tabs out while it is open. */
  readonly used: SyncHandle;
}

/** The worker of a closed page keeps its files open for a moment. */
const CLAIM_TIMEOUT_MS = 2 * second;
const CLAIM_INTERVAL_MS = 100;

/** @throws RivuletError `share-open-elsewhere`, `storage-full`, `storage-unavailable`, `file-unwritable`. */
export async function claimFolder(id: string): Promise<ClaimedFolder> {
  try {
    const root = await rootFolder();
    const folder = await root.getDirectoryHandle(id, { create: true });
    const used = await openWhenFree(await folder.getFileHandle(USED, { create: true }));
    await writeUseTime(used).catch(async (cause: unknown) => {
      await used.close();
      throw cause;
    });
    return { folder, used };
  } catch (cause) {
    if (nameOfError(cause) === "NoModificationAllowedError") {
      throw new RivuletError(
        "share-open-elsewhere",
        "These files are open in another tab of this browser. Continue there, or close it.",
        { cause },
      );
    }
    throw writeProblem("The files", cause);
  }
}

async function openWhenFree(file: FileSystemFileHandle): Promise<SyncHandle> {
  for (let waitedMs = 0; ; waitedMs += CLAIM_INTERVAL_MS) {
    try {
      return await syncHandle(file);
    } catch (cause) {
      if (nameOfError(cause) !== "NoModificationAllowedError") throw noDisk(cause);
      if (waitedMs >= CLAIM_TIMEOUT_MS) throw cause;
      await new Promise((resolve) => setTimeout(resolve, CLAIM_INTERVAL_MS));
    }
  }
}

export async function writeUseTime(used: SyncHandle): Promise<void> {
  const bytes = new Uint8Array(USED_BYTES);
  new DataView(bytes.buffer).setFloat64(0, Date.now());
  writeAt(used, bytes, 0);
}

/** Deletes the shares that were not used for this long and are not open; returns their ids. */
export async function forgetShares(maxAgeMs: number): Promise<string[]> {
  const deleted: string[] = [];
  for (const { id, usedAt, isOpen } of await listShares()) {
    if (isOpen || Date.now() - usedAt <= maxAgeMs) continue;
    // Fails when another tab has just opened the share.
    await deleteFolder(id).then(
      () => deleted.push(id),
      () => undefined,
    );
  }
  return deleted;
}

/** Returns nothing where the browser has no disk for this page. */
export async function listShares(): Promise<StoredShare[]> {
  const found: StoredShare[] = [];
  const root = await rootFolder().catch(() => undefined);
  if (!root) return found;
  for await (const [id, entry] of root.entries()) {
    if (entry.kind === "directory") found.push({ id, ...(await useOf(entry as FileSystemDirectoryHandle)) });
  }
  return found;
}

async function useOf(folder: FileSystemDirectoryHandle): Promise<Pick<StoredShare, "usedAt" | "isOpen">> {
  try {
    const handle = await syncHandle(await folder.getFileHandle(USED, { create: true }));
    const bytes = new Uint8Array(USED_BYTES);
    const isComplete = handle.read(bytes, { at: 0 }) === USED_BYTES;
    await handle.close();
    return { usedAt: isComplete ? new DataView(bytes.buffer).getFloat64(0) : 0, isOpen: false };
  } catch {
    return { usedAt: 0, isOpen: true };
  }
}

/** Deletes the folder of a share. None of its files may be open. */
export async function deleteFolder(id: string): Promise<void> {
  const root = await rootFolder();
  await root.removeEntry(id, { recursive: true });
}

async function rootFolder(): Promise<FileSystemDirectoryHandle> {
  let privateFiles: FileSystemDirectoryHandle;
  try {
    privateFiles = await navigator.storage.getDirectory();
  } catch (cause) {
    throw noDisk(cause);
  }
  return privateFiles.getDirectoryHandle(SHARES, { create: true });
}

/** The error for a browser that has no disk for this page. A full disk is another error. */
function noDisk(cause: unknown): unknown {
  if (cause instanceof RivuletError || nameOfError(cause) === "QuotaExceededError") return cause;
  const message = `Disk storage (OPFS) is unavailable to this page: ${cause}`;
  return new RivuletError("storage-unavailable", message, { cause });
}

/**
 * The used part of `FileSystemSyncAccessHandle`, which TypeScript's declarations for pages lack. Before Safari 16.4, all but
 * `read` and `write` return promises.
 */
export interface SyncHandle {
  read(into: Uint8Array, options: { readonly at: number }): number;
  write(bytes: Uint8Array, options: { readonly at: number }): number;
  getSize(): number | Promise<number>;
  flush(): void | Promise<void>;
  close(): void | Promise<void>;
}

/**
 * Opens a file for reading and writing. Each file allows one such handle at a time, in all tabs together.
 * @throws RivuletError `storage-unavailable` when the browser does not support it; DOMException `NoModificationAllowedError`
 * when the file is open already.
 */
export async function syncHandle(file: FileSystemFileHandle): Promise<SyncHandle> {
  if ("createSyncAccessHandle" in file && typeof file.createSyncAccessHandle === "function") {
    return file.createSyncAccessHandle();
  }
  throw new RivuletError(
    "storage-unavailable",
    "This browser cannot write to OPFS from a worker. Update to Chrome 102, Firefox 111, Safari 15.2 or later.",
  );
}

/** @throws DOMException `QuotaExceededError`, also where the browser only writes less than it should. */
export function writeAt(handle: SyncHandle, bytes: Uint8Array, at: number): void {
  if (handle.write(bytes, { at }) !== bytes.byteLength)
    throw new DOMException("The write was incomplete.", "QuotaExceededError");
}
