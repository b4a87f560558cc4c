import { constants, type FileHandle, open } from "node:fs/promises";
import { MIB } from "../../base/bytes.ts";
import { forEachConcurrently } from "../../base/concurrency.ts";
import { RivuletError } from "../../base/errors.ts";
import { fingerprint } from "../../platform/node/listed-file.ts";
import { syncSha256 } from "../../platform/node/sha256.ts";
import { leftOutProblems } from "../format/file-list.ts";
import {
  type FileSpan,
  type FileStream,
  type Modes,
  NO_HASH,
  type SharedFile,
} from "../format/file-stream.ts";
import { inBatches } from "../transfer/hash-batches.ts";
import { OpenFiles } from "../transfer/open-files.ts";
import type { ShareSource } from "../transfer/ports.ts";
import { WatchedFiles } from "../transfer/watched-files.ts";
import { readAhead, readFully } from "./file-reads.ts";
import { type FileToShare, type FolderToShare, listShared, type Skipped } from "./shared-files.ts";

/**
 * Opens files and folders for sending.
 * @param options.hidden also those in folders whose names start with a dot; default false
 * @throws RivuletError `file-unreadable`.
 */
export async function openFileSource(paths: readonly string[], { hidden = false } = {}): Promise<FileSource> {
  return new FileSource(await listShared(paths, hidden));
}

/** How much of the pieces that contain several files is kept in memory as it was hashed. */
const MAX_KEPT_BYTES = 64 * MIB;

/** The files of a sender, read where they are. */
export class FileSource extends WatchedFiles implements ShareSource {
  readonly files: readonly SharedFile[];
  readonly folders: readonly string[];
  readonly modes: Modes | undefined;
  readonly skipped: Skipped;
  readonly leftOut: readonly RivuletError[];
  readonly #listed: readonly FileToShare[];
  readonly #handles: OpenFiles<FileHandle>;
  /** Pieces that contain several files. If one of the files changes, the piece can still be sent. */
  readonly #kept = new Map<number, Uint8Array>();
  #keptBytes = 0;

  constructor({ files, folders, modes, skipped, leftOut }: FolderToShare) {
    super(files.length);
    this.folders = folders;
    this.modes = modes;
    this.skipped = skipped;
    this.leftOut = leftOutProblems(leftOut);
    this.files = files.map(({ name, sizeBytes, modifiedMs, executable }) => ({
      path: name,
      sizeBytes,
      ...(modifiedMs >= 0 && { modifiedAt: Math.floor(modifiedMs) }),
      ...(executable && { executable }),
    }));
    this.#listed = files;
    this.#handles = new OpenFiles(async (file) => {
      const { location } = files[file] as FileToShare;
      // A named pipe that has replaced the file would otherwise block until somebody writes to it.
      return isHandle(location) ? location : open(location, constants.O_RDONLY | constants.O_NONBLOCK);
    });
  }

  hashes(stream: FileStream, signal: AbortSignal): AsyncGenerator<Uint8Array> {
    return inBatches(this.#hashPieces(stream), signal);
  }

  async *#hashPieces(stream: FileStream): AsyncGenerator<Uint8Array[]> {
    const maxPieceBytes = Math.min(stream.pieceBytes, stream.totalBytes);
    const pieces = readAhead(stream.pieceCount, maxPieceBytes, async (piece, buffer) => {
      const bytes = buffer.subarray(0, stream.lengthOf(piece));
      const lost = await this.#readSpans(stream, stream.bytesOf(piece).start, bytes);
      return lost.length === 0 ? bytes : undefined;
    });
    let piece = 0;
    for await (const bytes of pieces) {
      if (bytes) this.#keepIfShared(stream, piece, bytes);
      yield [bytes ? syncSha256(bytes) : NO_HASH];
      piece++;
    }
  }

  async read(stream: FileStream, first: number, end = first + 1): Promise<Uint8Array> {
    const { start } = stream.bytesOf(first);
    const bytes = new Uint8Array(stream.bytesOf(end - 1).end - start);
    const lost = await this.#readSpans(stream, start, bytes);
    if (lost.length === 0) return bytes;
    for (let piece = first; piece < end; piece++) {
      const kept = this.#kept.get(piece);
      const missing = lost.find(
        ({ file, isReadable }) =>
          !isReadable && piece < stream.piecesOf(file).end && piece >= stream.piecesOf(file).first,
      );
      if (kept) bytes.set(kept, stream.bytesOf(piece).start - start);
      else if (missing) throw missing.error;
    }
    return bytes;
  }

  async readSpan(stream: FileStream, { file, from, to }: FileSpan): Promise<Uint8Array | undefined> {
    const bytes = new Uint8Array(to - from);
    const lost = await this.#readSpans(stream, stream.startOf(file) + from, bytes);
    return lost.length === 0 ? bytes : undefined;
  }

  async close(): Promise<void> {
    this.#kept.clear();
    await this.#handles.close();
    for (const { location } of this.#listed) if (isHandle(location)) await location.close();
  }

  /** Keeps the hashes of a piece's files and, while there is room, a copy: the buffer is reused. */
  #keepIfShared(stream: FileStream, piece: number, bytes: Uint8Array): void {
    const spans = stream.spansOf(piece);
    if (spans.length < 2) return;
    for (const span of spans) {
      const part = bytes.subarray(span.offset, span.offset + span.to - span.from);
      this.setSpanHash(span, syncSha256(part));
    }
    if (this.#keptBytes + bytes.byteLength > MAX_KEPT_BYTES) return;
    this.#kept.set(piece, new Uint8Array(bytes));
    this.#keptBytes += bytes.byteLength;
  }

  /** Fills `bytes` from this position of the stream on. Reports and returns the files that have changed or disappeared. */
  async #readSpans(stream: FileStream, start: number, bytes: Uint8Array): Promise<readonly LostFile[]> {
    const lost: LostFile[] = [];
    const spans = stream.spans(start, start + bytes.byteLength);
    await forEachConcurrently(spans, PARALLEL_FILES, async ({ file, from, to }) => {
      const offset = stream.startOf(file) + from - start;
      const loss = await this.#readFile(file, from, bytes.subarray(offset, offset + to - from));
      if (!loss) return;
      lost.push(loss);
      await this.reportLost(file, loss.error);
    });
    return lost;
  }

  /** Undefined when the file is still the one that was listed. */
  async #readFile(file: number, from: number, bytes: Uint8Array): Promise<LostFile | undefined> {
    const { name, fingerprint: listed } = this.#listed[file] as FileToShare;
    const changed = () =>
      new RivuletError("file-changed", `"${name}" was changed since it was shared. Send it again.`);
    try {
      return await this.#handles.use(file, async (handle) => {
        if (!(await readFully(handle, bytes, from))) return { file, error: changed(), isReadable: false };
        // Checked after reading, because the file may have changed meanwhile.
        const isSame = fingerprint(await handle.stat({ bigint: true })) === listed;
        return isSame ? undefined : { file, error: changed(), isReadable: true };
      });
    } catch (cause) {
      const message = `"${name}" cannot be read any more (${(cause as Error).message}).`;
      return { file, error: new RivuletError("file-unreadable", message, { cause }), isReadable: false };
    }
  }
}

function isHandle(location: FileToShare["location"]): location is FileHandle {
  return typeof location === "object" && "fd" in location;
}

/** A piece can contain hundreds of small files. */
const PARALLEL_FILES = 8;

interface LostFile {
  readonly file: number;
  readonly error: RivuletError;
  /** The requested bytes could be read. They may be unchanged, which their piece's hash will show. */
  readonly isReadable: boolean;
}
