import { attempt } from "../../base/attempt.ts";
import { concatBytes, equalBytes, MIB } from "../../base/bytes.ts";
import { RivuletError } from "../../base/errors.ts";
import { HASH_BYTES } from "../../content/limits.ts";
import { webCryptoSha256 } from "../../platform/crypto.ts";
import { leftOutProblems } from "../format/file-list.ts";
import { type FileSpan, type FileStream, NO_HASH, type SharedFile } from "../format/file-stream.ts";
import { inBatches } from "../transfer/hash-batches.ts";
import { WatchedFiles } from "../transfer/watched-files.ts";
import { readProblem } from "./disk-errors.ts";
import type { SelectedFile, SelectedFiles } from "./selected-files.ts";
import type { ShareWorker } from "./worker-client.ts";
import type { HashedBlock, HashedSpans } from "./worker-messages.ts";

/** Bytes [start, end) of the stream. */
interface StreamRange {
  readonly start: number;
  readonly end: number;
}

/**
 * A share up to this size stays in memory after it was hashed. Opening thousands of small files again would take a browser
 * longer than everything else about sending them.
 */
const MAX_CACHED_BYTES = 16 * MIB;

/** The files that a user selected, read where they are. The worker hashes them, so that the page stays responsive. */
export class BrowserShareSource extends WatchedFiles {
  readonly files: readonly SharedFile[];
  readonly folders: readonly string[];
  readonly leftOut: readonly RivuletError[];
  readonly #selected: readonly SelectedFile[];
  readonly #worker: Pick<ShareWorker, "hash">;
  /** The pieces of a small share. */
  readonly #cache = new Map<number, Uint8Array>();

  /** @param selected files with unique paths, as `selectFiles` returns them */
  constructor(
    selected: readonly SelectedFile[] & Pick<SelectedFiles, "folders" | "leftOut">,
    worker: Pick<ShareWorker, "hash">,
  ) {
    super(selected.length);
    this.#selected = selected;
    this.folders = selected.folders ?? [];
    this.leftOut = leftOutProblems(selected.leftOut ?? []);
    this.#worker = worker;
    this.files = selected.map(({ file, path }) => ({
      path,
      sizeBytes: file.size,
      modifiedAt: file.lastModified,
    }));
  }

  async *hashes(stream: FileStream, signal: AbortSignal): AsyncIterable<Uint8Array> {
    const { pieceBytes, totalBytes } = stream;
    const withBytes = totalBytes <= MAX_CACHED_BYTES;
    const onPart = (part: HashedBlock | HashedSpans): void => {
      if ("spans" in part) for (const span of part.spans) this.setSpanHash(span, span.hash);
      else
        for (let at = 0; at < part.bytes.byteLength; at += pieceBytes)
          this.#cache.set((part.start + at) / pieceBytes, part.bytes.subarray(at, at + pieceBytes));
    };
    const batches = this.#worker.hash(
      // A cached piece cannot change.
      { files: this.#selected, pieceBytes, withBytes, withSpans: !withBytes },
      { signal, onPart },
    );
    let piece = 0;
    for await (const hashes of batches) {
      for (let at = 0; at < hashes.byteLength; at += HASH_BYTES, piece++)
        if (equalBytes(hashes.subarray(at, at + HASH_BYTES), NO_HASH))
          await this.#reportLostIn(stream, stream.bytesOf(piece));
      yield hashes;
    }
  }

  /** Reads in the page: browsers read in the background anyway, and the worker would only be a detour. */
  async read(stream: FileStream, first: number, end = first + 1): Promise<Uint8Array> {
    const range = { start: stream.bytesOf(first).start, end: stream.bytesOf(end - 1).end };
    const cached = Array.from({ length: end - first }, (_, at) => this.#cache.get(first + at));
    if (cached.every((bytes) => bytes !== undefined)) return concatBytes(cached);
    try {
      return await readRange(this.#selected, stream, range);
    } catch (cause) {
      await this.#reportLostIn(stream, range);
      throw cause;
    }
  }

  async readSpan(stream: FileStream, { file, from, to }: FileSpan): Promise<Uint8Array | undefined> {
    const start = stream.startOf(file);
    try {
      return await readRange(this.#selected, stream, { start: start + from, end: start + to });
    } catch (cause) {
      const { path } = this.#selected[file] as SelectedFile;
      await this.reportLost(file, cause instanceof RivuletError ? cause : readProblem(path, cause));
      return undefined;
    }
  }

  async close(): Promise<void> {
    this.#cache.clear();
  }

  async #reportLostIn(stream: FileStream, range: StreamRange): Promise<void> {
    for (const { file, error } of await findLost(this.#selected, stream, range))
      await this.reportLost(file, error);
  }
}

/**
 * Reads a range of the stream. Parts of several files are read as one blob, which takes Chromium half as long as reading each.
 * @param memory is used for the bytes where the browser can, and then detached from the caller
 * @throws RivuletError `file-changed`, `file-unreadable`.
 */
async function readRange(
  files: readonly SelectedFile[],
  stream: FileStream,
  { start, end, memory }: StreamRange & { readonly memory?: ArrayBuffer | undefined },
): Promise<Uint8Array<ArrayBuffer>> {
  const parts = stream.spans(start, end).map(({ file, from, to }) => {
    const { file: blob, path } = files[file] as SelectedFile;
    if (blob.size !== stream.files[file]?.sizeBytes) throw readProblem(path);
    // For a small file, making a slice takes a browser as long as reading it.
    const isWhole = from === 0 && to === blob.size;
    return { path, blob: isWhole ? blob : blob.slice(from, to) };
  });
  const [first] = parts;
  const whole = parts.length === 1 && first ? first.blob : new Blob(parts.map(({ blob }) => blob));
  const bytes = await readBlob(whole, memory).catch(async (cause: unknown) => {
    const [lost] = await findLost(files, stream, { start, end });
    throw lost?.error ?? readProblem(first?.path ?? "", cause);
  });
  if (bytes.byteLength !== end - start) throw readProblem(parts.map(({ path }) => path).join(", "));
  return bytes;
}

/** The files in a range that changed or cannot be read. A blob of several files does not show which of them fails. */
async function findLost(
  files: readonly SelectedFile[],
  stream: FileStream,
  { start, end }: StreamRange,
): Promise<{ readonly file: number; readonly error: RivuletError }[]> {
  const lost: { readonly file: number; readonly error: RivuletError }[] = [];
  for (const { file } of stream.spans(start, end)) {
    const { file: blob, path } = files[file] as SelectedFile;
    if (blob.size !== stream.files[file]?.sizeBytes) lost.push({ file, error: readProblem(path) });
    else
      await blob
        .slice(0, 1)
        .arrayBuffer()
        .catch((cause: unknown) => lost.push({ file, error: readProblem(path, cause) }));
  }
  return lost;
}

/**
 * With new memory for each read, a hundred megabytes would wait for the garbage collector while a large file is being hashed.
 */
async function readBlob(blob: Blob, memory: ArrayBuffer | undefined): Promise<Uint8Array<ArrayBuffer>> {
  // Not every browser can read a blob into given memory.
  const reader = memory && attempt(() => blob.stream().getReader({ mode: "byob" }));
  if (!memory || !reader || memory.byteLength < blob.size) return new Uint8Array(await blob.arrayBuffer());
  let buffer = memory;
  let at = 0;
  while (at < blob.size) {
    const { value } = await reader.read(new Uint8Array(buffer, at, blob.size - at));
    if (!value || value.byteLength === 0) break;
    // Each read detaches the buffer and returns it as another one.
    buffer = value.buffer;
    at += value.byteLength;
  }
  return new Uint8Array(buffer, 0, at);
}

interface HashingOptions {
  readonly signal: AbortSignal;
  /** Is given each block that was read, and its start in the stream. Blocks may come out of order. */
  readonly onBlock?: ((bytes: Uint8Array<ArrayBuffer>, start: number) => void) | undefined;
  /** Is called for each piece that contains several files, before its hash is returned. */
  readonly onSpans?: ((hashed: HashedSpans) => void) | undefined;
}

/**
 * Runs in the worker. Returns the SHA-256 of each piece in order, 32 bytes each: the first immediately, the others in batches.
 * `NO_HASH` stands for a piece that cannot be read.
 */
export function hashPieces(files: readonly SelectedFile[], stream: FileStream, options: HashingOptions) {
  return inBatches(hashBlocks(files, stream, options), options.signal);
}

/** Pieces are read in blocks of this size, because each read costs about a millisecond besides its bytes. */
const BLOCK_BYTES = 4 * MIB;

async function* hashBlocks(
  files: readonly SelectedFile[],
  stream: FileStream,
  { onBlock, onSpans }: HashingOptions,
): AsyncGenerator<Uint8Array[], void, undefined> {
  const { pieceBytes, pieceCount } = stream;
  const sha256 = webCryptoSha256();
  /** Blocks take turns with these buffers, unless `onBlock` takes the bytes away. */
  const buffers: ArrayBuffer[] = [];

  const hashBytes = async (piece: number, bytes: Uint8Array): Promise<Uint8Array> => {
    const spans = onSpans ? stream.spansOf(piece) : [];
    if (spans.length > 1) {
      const hashing = spans.map(async ({ offset, ...span }) => ({
        ...span,
        hash: await sha256(bytes.subarray(offset, offset + span.to - span.from)),
      }));
      onSpans?.({ spans: await Promise.all(hashing) });
    }
    return sha256(bytes);
  };

  const hashBlock = async (first: number, end: number): Promise<Uint8Array[]> => {
    const start = first * pieceBytes;
    const memory = onBlock
      ? undefined
      : (buffers.pop() ?? new ArrayBuffer(Math.max(BLOCK_BYTES, pieceBytes)));
    const range = { start, end: stream.bytesOf(end - 1).end, memory };
    const block = await readRange(files, stream, range).catch(() => undefined);
    if (!block) {
      if (end - first === 1) return [NO_HASH];
      // A file in the block is lost; pieces without it can still be hashed.
      const hashes: Uint8Array[] = [];
      for (let piece = first; piece < end; piece++) hashes.push(...(await hashBlock(piece, piece + 1)));
      return hashes;
    }
    const hashes = await Promise.all(
      Array.from({ length: end - first }, (_, at) =>
        hashBytes(first + at, block.subarray(at * pieceBytes, (at + 1) * pieceBytes)),
      ),
    );
    if (onBlock) onBlock(block, start);
    else buffers.push(block.buffer);
    return hashes;
  };

  const blockPieces = Math.max(1, Math.floor(BLOCK_BYTES / pieceBytes));
  let previous: Promise<Uint8Array[]> | undefined;
  // The first piece is a block of its own, because a receiver may be waiting for it.
  for (let first = 0, end = 1; first < pieceCount; first = end, end += blockPieces) {
    // One block is read while another is hashed.
    const hashing = hashBlock(first, Math.min(end, pieceCount));
    // An error is thrown when the block's turn comes; until then it must not count as unhandled.
    hashing.catch(() => undefined);
    if (previous) yield await previous;
    previous = hashing;
  }
  if (previous) yield await previous;
}
