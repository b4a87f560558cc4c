import { type FileHandle, mkdir, realpath } from "node:fs/promises";
import { concatBytes, equalBytes } from "../../base/bytes.ts";
import { forEachConcurrently } from "../../base/concurrency.ts";
import { RivuletError } from "../../base/errors.ts";
import { syncSha256 } from "../../platform/node/sha256.ts";
import type { FileSpan, FileStream } from "../format/file-stream.ts";
import type { Remainder } from "../format/remainder.ts";
import { OpenFiles } from "../transfer/open-files.ts";
import type { ShareSink } from "../transfer/ports.ts";
import { readFully } from "./file-reads.ts";
import { platformOf } from "./local-paths.ts";
import { PartFiles } from "./part-files.ts";
import { SavedProgress } from "./saved-progress.ts";

/**
 * Where `rivulet get` writes a share: each file under its own path in the target folder, with `.part` at the end of its name
 * until all files are complete. What the next visit needs to continue is in the same folder.
 */
export class FileSink implements ShareSink {
  readonly #folder: string;
  readonly #progress: SavedProgress;
  readonly #handles = new OpenFiles((file) => this.#files().open(file));
  #parts: PartFiles | undefined;

  private constructor(folder: string, progress: SavedProgress) {
    this.#folder = folder;
    this.#progress = progress;
  }

  /**
   * @param id the share's, 64 hex digits
   * @throws RivuletError `file-unwritable`; `share-open-elsewhere` while another program receives the share into this folder.
   */
  static async open(folder: string, id: string): Promise<FileSink> {
    try {
      await mkdir(folder, { recursive: true });
      const location = await realpath(folder);
      const progress = new SavedProgress(location, id);
      await progress.lock();
      return new FileSink(location, progress);
    } catch (cause) {
      throw writeError(folder, cause);
    }
  }

  readManifest(): Promise<Uint8Array | undefined> {
    return this.#progress.readManifest();
  }

  async writeManifest(bytes: Uint8Array): Promise<void> {
    // A finished share leaves nothing but its files.
    if (!this.#parts?.isFinished) await this.#progress.writeManifest(bytes.slice());
  }

  async open(stream: FileStream): Promise<number> {
    const folder = this.#folder;
    try {
      const platform = await platformOf(folder, stream);
      this.#parts = new PartFiles(stream, { folder, platform, progress: this.#progress });
      return await this.#parts.restore();
    } catch (cause) {
      throw writeError(folder, cause);
    }
  }

  async read(piece: number): Promise<Uint8Array | undefined> {
    const parts = this.#files();
    const { start, end } = parts.stream.bytesOf(piece);
    if (!parts.stream.spans(start, end).every(({ file }) => parts.exists(file))) return undefined;
    const bytes = new Uint8Array(end - start);
    let isComplete = true;
    await this.#eachSpan(piece, bytes, async ({ file, from }, span) => {
      if (!(await this.#handles.use(file, (handle) => readFully(handle, span, from)))) isComplete = false;
    });
    return isComplete ? bytes : undefined;
  }

  async store(piece: number, parts: readonly Uint8Array[], hash: Uint8Array): Promise<boolean> {
    const bytes = concatBytes(parts);
    if (!equalBytes(syncSha256(bytes), hash)) return false;
    await this.storeRemainder(piece, { bytes, omitted: new Set() });
    return true;
  }

  async storeRemainder(piece: number, { bytes, omitted }: Remainder): Promise<void> {
    await this.#eachSpan(piece, bytes, async ({ file, from }, span) => {
      if (omitted.has(file)) return;
      // A file that was here before is only compared. If it differs, it stays, and the received one gets a free name.
      if (this.#files().isReadOnly(file)) {
        const found = new Uint8Array(span.byteLength);
        const isComplete = await this.#handles.use(file, (handle) => readFully(handle, found, from));
        if (isComplete && equalBytes(found, span)) return;
        await this.#files().continueInCopy(file, () => this.#handles.forget(file));
      }
      await this.#handles.use(file, (handle) => writeFully(handle, span, from));
    });
  }

  async finish(isComplete: (file: number) => boolean = () => true): Promise<void> {
    await this.#handles.close();
    try {
      await this.#files().finish(isComplete);
    } catch (cause) {
      throw writeError(this.#folder, cause);
    }
  }

  /** The path of each file in the target folder, which may differ from that in the share. */
  names(): readonly string[] {
    return this.#files().paths;
  }

  async close(): Promise<void> {
    await this.#handles.close();
    await this.#progress.unlock();
  }

  #files(): PartFiles {
    if (!this.#parts) throw new Error("The sink was not opened.");
    return this.#parts;
  }

  /** Calls `action` for each file that has bytes in the piece, with its part of `bytes`. */
  async #eachSpan(
    piece: number,
    bytes: Uint8Array,
    action: (span: FileSpan, bytes: Uint8Array) => Promise<void>,
  ): Promise<void> {
    const { stream, paths } = this.#files();
    await forEachConcurrently(stream.spansOf(piece), PARALLEL_FILES, async (span) => {
      try {
        await action(span, bytes.subarray(span.offset, span.offset + span.to - span.from));
      } catch (cause) {
        throw writeError(paths[span.file] as string, cause);
      }
    });
  }
}

/** A piece can contain hundreds of small files. */
const PARALLEL_FILES = 8;

async function writeFully(handle: FileHandle, bytes: Uint8Array, position: number): Promise<void> {
  for (let written = 0; written < bytes.byteLength;) {
    const left = bytes.byteLength - written;
    written += (await handle.write(bytes, written, left, position + written)).bytesWritten;
  }
}

function writeError(name: string, cause: unknown): RivuletError {
  if (cause instanceof RivuletError) return cause;
  const { code, message } = cause as NodeJS.ErrnoException;
  if (code === "ENOSPC" || code === "EDQUOT") {
    const advice = "Free some space and run this again to resume.";
    return new RivuletError("storage-full", `The disk is full. ${advice}`, { cause });
  }
  return new RivuletError("file-unwritable", `"${name}" cannot be written (${message}).`, { cause });
}
