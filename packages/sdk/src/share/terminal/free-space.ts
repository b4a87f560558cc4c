import type { Stats } from "node:fs";
import { statfs } from "node:fs/promises";
import { formatBytes } from "../../base/bytes.ts";
import { RivuletError } from "../../base/errors.ts";

/** The unit of `st_blocks` in POSIX, whatever the size of the file system's own blocks is. */
const BLOCK_BYTES = 512;

/** The space that a file takes on disk. A file that was written in the middle has holes. Windows reports no blocks. */
export function occupiedBytes({ size, blocks }: Stats): number {
  return blocks > 0 ? Math.min(size, blocks * BLOCK_BYTES) : size;
}

/**
 * Checks that the disk of a folder has enough free space.
 * @throws RivuletError `storage-full`, saying how much is missing.
 */
export async function checkFreeSpace(
  folder: string,
  neededBytes: number,
  freeBytes = freeBytesOf,
): Promise<void> {
  const free = await freeBytes(folder);
  if (free >= neededBytes) return;
  throw new RivuletError(
    "storage-full",
    `There is not enough space in "${folder}": ${formatBytes(neededBytes)} are needed, ${formatBytes(free)} are free. ` +
      `Free ${formatBytes(neededBytes - free)}, or choose another folder with --out.`,
  );
}

/** What a user without privileges may write; `Infinity` when the file system has no size, as ramfs and many FUSE mounts. */
async function freeBytesOf(folder: string): Promise<number> {
  const stats = await statfs(folder).catch(() => undefined);
  return stats && stats.blocks > 0 ? stats.bavail * stats.bsize : Number.POSITIVE_INFINITY;
}
