import { createHash } from "node:crypto";
import { rmSync } from "node:fs";
import { mkdir, readFile, rename, rm, stat } from "node:fs/promises";
import { basename, dirname, join, relative } from "node:path";
import { promisify } from "node:util";
import zlib from "node:zlib";
import { draftFor } from "./drafts.ts";
import { unwritable, writeDraft } from "./output-file.ts";
import { beforeSignal } from "./signals.ts";

type Compress = (bytes: Buffer) => Promise<Buffer>;

/** Servers send these copies in place of a file (nginx's `gzip_static`), so they change with it. */
const PRECOMPRESSED: Readonly<Record<string, Compress>> = {
  ".gz": (bytes) => promisify(zlib.gzip)(bytes, { level: 9 }),
  ".br": promisify(zlib.brotliCompress),
  ".zst": promisify(zlib.zstdCompress),
};

export function precompressedNames(name: string): string[] {
  return Object.keys(PRECOMPRESSED).map((extension) => name + extension);
}

/**
 * Changes several files. All are first written under temporary names, so a full disk, a read-only folder or Ctrl-C changes
 * none of them. Each is then replaced atomically, because a web server may be sending it.
 */
export class FileChanges {
  readonly #drafts: { readonly draft: string; readonly location: string }[] = [];
  readonly #outdated: string[] = [];
  readonly #originals: string | undefined;

  private constructor(originals: string | undefined) {
    this.#originals = originals;
  }

  /**
   * Applies what `plan` writes, in that order, unless it throws.
   * @param originals a folder for the copies that another compressor made; they return when their file has its old bytes again
   */
  static async apply<T>(plan: (changes: FileChanges) => Promise<T>, originals?: string): Promise<T> {
    const changes = new FileChanges(originals);
    const discard = () => {
      for (const { draft } of changes.#drafts.splice(0)) rmSync(draft, { force: true });
    };
    const forget = beforeSignal(discard);
    try {
      const result = await plan(changes);
      for (const copy of changes.#outdated) await rm(copy, { force: true });
      for (const { draft, location } of changes.#drafts)
        await rename(draft, location).catch((cause: unknown) => Promise.reject(unwritable(location, cause)));
      changes.#drafts.length = 0;
      return result;
    } finally {
      forget();
      discard();
    }
  }

  /**
   * Returns false, and keeps the file's date, if it has these bytes already.
   * @throws RivuletError `file-unwritable`.
   */
  async write(location: string, bytes: Buffer): Promise<boolean> {
    const old = await readIfFile(location);
    if (old?.equals(bytes)) return false;
    // The copies come first: if the program is killed in between, the next run still finds the file outdated.
    for (const [extension, compress] of Object.entries(PRECOMPRESSED)) {
      const copy = location + extension;
      const [oldCopy, original] = await Promise.all([
        readIfFile(copy),
        readIfFile(this.#originalOf(copy, bytes)),
      ]);
      const kept = old && this.#originalOf(copy, old);
      if (oldCopy && kept && !(await compress(old)).equals(oldCopy)) await this.#draft(kept, oldCopy);
      const newCopy = original ?? (oldCopy && (await compress(bytes)));
      if (newCopy) await this.#draft(copy, newCopy);
    }
    await this.#draft(location, bytes);
    return true;
  }

  delete(location: string): void {
    this.#outdated.push(location, ...precompressedNames(location));
  }

  /** The folder may be deployed, so the name cannot be guessed without the file's contents. */
  #originalOf(copy: string, bytes: Buffer): string | undefined {
    const folder = this.#originals;
    return (
      folder && join(folder, createHash("sha256").update(relative(folder, copy)).update(bytes).digest("hex"))
    );
  }

  async #draft(location: string, bytes: Buffer): Promise<void> {
    const draft = draftFor(location);
    try {
      const old = await stat(location).catch(() => undefined);
      if (old && !old.isFile()) throw new Error(`${basename(location)} is not a regular file`);
      if (dirname(location) === this.#originals) await mkdir(this.#originals, { recursive: true });
      this.#drafts.push({ draft, location });
      await writeDraft(draft, bytes, old);
    } catch (cause) {
      throw unwritable(location, cause);
    }
  }
}

export async function readIfFile(location: string | undefined): Promise<Buffer | undefined> {
  return location === undefined ? undefined : readFile(location).catch(() => undefined);
}
