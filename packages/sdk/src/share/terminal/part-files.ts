import { constants, type Stats } from "node:fs";
import { chmod, copyFile, type FileHandle, open, rm, rmdir, stat, statfs, utimes } from "node:fs/promises";
import { dirname, join } from "node:path";
import { formatBytes } from "../../base/bytes.ts";
import { forEachConcurrently } from "../../base/concurrency.ts";
import { RivuletError } from "../../base/errors.ts";
import type { FileStream, SharedFile } from "../format/file-stream.ts";
import { localPath, PART_SUFFIX, ReceivedNames } from "./file-names.ts";
import { FoldersWithin, moveNew, openNew, statsOf, writeNew } from "./new-files.ts";
import { findEarlierParts, looksComplete, type SavedProgress } from "./saved-progress.ts";

const PARALLEL_FILES = 16;

/** The files of one share in the target folder: parts until everything is complete, and then the files themselves. */
export class PartFiles {
  readonly stream: FileStream;
  readonly #folder: string;
  readonly #progress: SavedProgress;
  readonly #names: ReceivedNames;
  readonly #folders: FoldersWithin;
  /** What is on disk, by the file's index: a part, a finished file, or one that was there before this share. */
  readonly #existing = new Map<number, "part" | "finished" | "earlier">();
  readonly #copies = new Map<number, Promise<void>>();
  /** Settle when a part is renamed, or could not be. Until then the file has either name. */
  readonly #renamings = new Map<number, Promise<void>>();
  /** Parts are being renamed, or were when an earlier visit ended. */
  #isFinishing = false;
  #isFinished = false;

  /** @throws RivuletError `share-malformed`. */
  constructor(folder: string, stream: FileStream, progress: SavedProgress) {
    this.stream = stream;
    this.#folder = folder;
    this.#progress = progress;
    this.#folders = new FoldersWithin(folder);
    this.#names = new ReceivedNames(folder, stream);
  }

  get isFinished(): boolean {
    return this.#isFinished;
  }

  /** The paths in the target folder, by the file's index. */
  get paths(): readonly string[] {
    return this.#names.paths;
  }

  exists(file: number): boolean {
    return this.#existing.has(file);
  }

  /** True for a file that has its final name. It may belong to somebody else by now, so nothing is written into it. */
  isReadOnly(file: number): boolean {
    return this.exists(file) && this.#existing.get(file) !== "part";
  }

  /**
   * Finds what is on disk already. Resolves with the number of pieces, counted from the first, that may be there.
   * @throws RivuletError `storage-full`.
   */
  async restore(): Promise<number> {
    const saved = await this.#progress.readNames();
    const earlier = saved ? undefined : await findEarlierParts(this.#folder, this.#progress, this.stream);
    const ownParts = earlier ? new Set(earlier.paths.values()) : await this.#progress.readParts();
    for (const [file, path] of earlier?.paths ?? []) this.#names.adopt(file, path);
    this.#isFinishing = saved?.finishing ?? false;
    if (saved) this.#names.restore(saved.renamed);
    const sizes = new Map<number, number>();
    let occupied = 0;
    await forEachConcurrently(this.stream.files, PARALLEL_FILES, async (shared, file) => {
      const { sizeBytes } = shared;
      const part = ownParts.has(this.#pathOf(file)) && (await statsOf(this.#partOf(file)));
      const stats = part || (await statsOf(this.#locationOf(file)));
      if (!stats?.isFile()) return;
      if (part) this.#existing.set(file, "part");
      else if (this.#isFinishing && stats.size === sizeBytes) this.#existing.set(file, "finished");
      else if (looksComplete(stats, shared)) this.#existing.set(file, "earlier");
      else return;
      sizes.set(file, Math.min(stats.size, sizeBytes));
      // A complete file needs no more space, even if its file system has compressed it.
      occupied += part ? Math.min(occupiedBytes(stats), sizeBytes) : sizeBytes;
    });
    if (earlier) await this.#names.choose((file) => this.exists(file));
    await checkFreeSpace(this.#folder, this.stream.totalBytes - occupied);
    // Saved before any file is created, because the next visit must recognize the files.
    if (earlier) {
      await this.#saveNames();
      await this.#progress.addParts(...ownParts);
      await earlier.release();
    }
    let end = 0;
    for (const [file, size] of sizes) if (size > 0) end = Math.max(end, this.stream.startOf(file) + size);
    return Math.ceil(end / this.stream.pieceBytes);
  }

  /** Opens a file, or the part of one that is not finished, which it creates if necessary. */
  async open(file: number): Promise<FileHandle> {
    const renaming = this.#renamings.get(file);
    await renaming;
    if (this.isReadOnly(file)) return open(this.#locationOf(file), "r");
    if (!this.exists(file)) {
      const part = await this.#createPart(file);
      this.#existing.set(file, "part");
      return part;
    }
    try {
      return await open(this.#partOf(file), constants.O_RDWR);
    } catch (cause) {
      if ((cause as NodeJS.ErrnoException).code !== "ENOENT") throw cause;
      if (this.#renamings.get(file) !== renaming) return this.open(file);
      // A new part would have holes in place of the earlier pieces.
      throw removedPart(this.#pathOf(file));
    }
  }

  /**
   * For a file that was there before and turns out to differ: continues in a copy under a free name, because most of its bytes
   * may be right. `onCopied` is called before anything is written to the copy.
   */
  continueInCopy(file: number, onCopied: () => void): Promise<void> {
    const copying = this.#copies.get(file) ?? this.#copyToPart(file, onCopied);
    this.#copies.set(file, copying);
    return copying;
  }

  async #copyToPart(file: number, onCopied: () => void): Promise<void> {
    const original = this.#locationOf(file);
    await this.#names.chooseNext(file);
    await this.#saveNames();
    const part = await this.#createPart(file);
    const { mode } = await part.stat();
    await part.close();
    await copyFile(original, this.#partOf(file), constants.COPYFILE_FICLONE);
    // The copy has the permissions of the original, which may be read-only.
    await chmod(this.#partOf(file), mode);
    this.#existing.set(file, "part");
    onCopied();
  }

  async #createPart(file: number): Promise<FileHandle> {
    await this.#folders.create(dirname(this.#locationOf(file)));
    let part = await openNew(this.#partOf(file));
    while (!part) {
      await this.#names.chooseNext(file);
      await this.#saveNames();
      part = await openNew(this.#partOf(file));
    }
    try {
      await this.#progress.addParts(this.#pathOf(file));
    } catch (cause) {
      // The next visit would not recognize the part as its own.
      await part.close();
      await rm(this.#partOf(file), { force: true });
      throw cause;
    }
    return part;
  }

  /**
   * Gives complete files their names and dates. If some are incomplete, their parts stay, and so does what the next visit
   * needs to continue.
   */
  async finish(isComplete: (file: number) => boolean): Promise<void> {
    if (this.#isFinished) return;
    const isAll = this.stream.files.every((_, file) => isComplete(file));
    this.#isFinishing = isAll;
    await this.#saveNames();
    await forEachConcurrently(this.stream.files, PARALLEL_FILES, async (shared, file) => {
      if (!isComplete(file)) return;
      const renaming = this.#finishFile(file, shared);
      this.#renamings.set(
        file,
        renaming.catch(() => undefined),
      );
      await renaming;
    });
    for (const folder of this.stream.folders)
      await this.#folders.create(
        join(this.#folder, await this.#names.folderFor(localPath(folder, process.platform))),
      );
    if (!isAll) return;
    this.#isFinished = true;
    await this.#progress.remove();
  }

  async #finishFile(file: number, { sizeBytes, modifiedAt, executable }: SharedFile): Promise<void> {
    if (this.isReadOnly(file)) return;
    await this.#folders.create(dirname(this.#locationOf(file)));
    // An empty file has no pieces, so it may not have been created.
    const hasPart = this.exists(file) || sizeBytes > 0;
    if (hasPart) await this.#checkPart(file, sizeBytes);
    const createFile = (location: string) =>
      hasPart ? moveNew(this.#partOf(file), location) : writeNew(location, "");
    while (!(await createFile(this.#locationOf(file)))) await this.#changeName(file, hasPart);
    this.#existing.set(file, "finished");
    if (executable) await makeExecutable(this.#locationOf(file));
    if (modifiedAt === undefined) return;
    const date = new Date(modifiedAt);
    // Some file systems cannot store the date, and the file is complete without it.
    await utimes(this.#locationOf(file), date, date).catch(() => undefined);
  }

  /** @throws RivuletError `file-unwritable` when somebody else has removed the part or changed its length. */
  async #checkPart(file: number, sizeBytes: number): Promise<void> {
    const stats = await statsOf(this.#partOf(file));
    if (!stats) throw removedPart(this.#pathOf(file));
    if (stats.size === sizeBytes) return;
    throw new RivuletError(
      "file-unwritable",
      `"${this.#pathOf(file)}${PART_SUFFIX}" was changed during the download. Delete it and run this again to download it again.`,
    );
  }

  /** Somebody else has created a file with the name of this one: chooses another, also for its part. */
  async #changeName(file: number, hasPart: boolean): Promise<void> {
    const part = this.#partOf(file);
    do {
      await this.#names.chooseNext(file);
      // Saved first: if this program ends here, the next visit must not take the other file for its own.
      await this.#saveNames();
      if (hasPart) await this.#progress.addParts(this.#pathOf(file));
    } while (hasPart && !(await moveNew(part, this.#partOf(file))));
  }

  /** Deletes the received files and the folders that are empty then. Files that were there before stay. */
  async remove(): Promise<void> {
    const folders = new Set<string>();
    await forEachConcurrently(this.stream.files, PARALLEL_FILES, async (_, file) => {
      const existing = this.#existing.get(file);
      if (existing === "part") await rm(this.#partOf(file), { force: true });
      if (existing === "finished") await rm(this.#locationOf(file), { force: true });
      for (let folder = dirname(this.#pathOf(file)); folder !== "."; folder = dirname(folder))
        folders.add(folder);
    });
    // A longer path cannot contain a shorter one, so inner folders come first.
    for (const folder of [...folders].sort((a, b) => b.length - a.length))
      await rmdir(join(this.#folder, folder)).catch(() => undefined);
  }

  #saveNames(): Promise<void> {
    return this.#progress.writeNames({ renamed: this.#names.renamed, finishing: this.#isFinishing });
  }

  #pathOf(file: number): string {
    return this.paths[file] as string;
  }

  #locationOf(file: number): string {
    return join(this.#folder, this.#pathOf(file));
  }

  #partOf(file: number): string {
    return this.#locationOf(file) + PART_SUFFIX;
  }
}

function removedPart(path: string): RivuletError {
  return new RivuletError(
    "file-unwritable",
    `"${path}${PART_SUFFIX}" was removed during the download. Run this again to download it again.`,
  );
}

/** Everybody who may read the file may then run it. Some file systems have no such permissions. */
async function makeExecutable(location: string): Promise<void> {
  const { mode } = await stat(location);
  await chmod(location, mode | ((mode & 0o444) >> 2)).catch(() => undefined);
}

/** The unit of `st_blocks` in POSIX, whatever the size of the file system's own blocks is. */
const BLOCK_BYTES = 512;

/** The space that a file takes on disk. A file that was written in the middle has holes. Windows reports no blocks. */
function occupiedBytes({ size, blocks }: Stats): number {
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

/** What a user without privileges may write; `Infinity` when the file system does not report it. */
async function freeBytesOf(folder: string): Promise<number> {
  const stats = await statfs(folder).catch(() => undefined);
  return stats ? stats.bavail * stats.bsize : Number.POSITIVE_INFINITY;
}
