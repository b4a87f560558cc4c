import { createHash } from "node:crypto";
import { RivuletError } from "#sdk/base/errors.ts";
import {
  type FileSpan,
  type FileStream,
  NO_HASH,
  type OnLost,
  type SharedFile,
} from "#sdk/share/format/file-stream.ts";
import type { ShareSink, ShareSource } from "#sdk/share/transfer/ports.ts";

/** A sender's files, in memory. */
export class MemorySource implements ShareSource {
  readonly files: readonly SharedFile[];
  readonly contents: Uint8Array[];
  /** Is awaited before each batch of hashes. */
  pause: () => Promise<unknown> = () => Promise.resolve();
  hashesAtOnce = 16;
  /** Indexes of files that cannot be read any more. */
  readonly gone = new Set<number>();
  /** Indexes of files that count as changed, but still have the same bytes. */
  readonly changed = new Set<number>();
  readonly #original: readonly Uint8Array[];
  readonly #reported = new Set<number>();
  #onLost: OnLost = async () => undefined;

  constructor(files: Readonly<Record<string, Uint8Array>>) {
    this.files = Object.entries(files).map(([path, bytes]) => ({ path, sizeBytes: bytes.byteLength }));
    this.contents = Object.values(files);
    this.#original = Object.values(files);
  }

  watch(onLost: OnLost): void {
    this.#onLost = onLost;
  }

  async *hashes(stream: FileStream, signal: AbortSignal): AsyncIterable<Uint8Array> {
    for (let piece = 0; piece < stream.pieceCount; piece += this.hashesAtOnce) {
      await this.pause();
      signal.throwIfAborted();
      const hashes: Buffer[] = [];
      for (let at = piece; at < Math.min(stream.pieceCount, piece + this.hashesAtOnce); at++)
        hashes.push(
          await this.read(stream, at).then(
            (bytes) => createHash("sha256").update(bytes).digest(),
            () => Buffer.from(NO_HASH),
          ),
        );
      yield new Uint8Array(Buffer.concat(hashes));
    }
  }

  async read(stream: FileStream, first: number, endPiece = first + 1): Promise<Uint8Array> {
    const { start } = stream.bytesOf(first);
    const { end } = stream.bytesOf(endPiece - 1);
    const spans = stream.spans(start, end);
    for (const { file } of spans) {
      const why = await this.#check(file);
      if (why) throw why;
    }
    const parts = spans.map(({ file, from, to }) => (this.contents[file] as Uint8Array).subarray(from, to));
    return new Uint8Array(Buffer.concat(parts));
  }

  async readSpan(_: FileStream, { file, from, to }: FileSpan): Promise<Uint8Array | undefined> {
    return (await this.#check(file)) ? undefined : this.contents[file]?.slice(from, to);
  }

  spanHash({ file, from, to }: FileSpan): Uint8Array {
    return createHash("sha256")
      .update((this.#original[file] as Uint8Array).subarray(from, to))
      .digest();
  }

  /** Reports a lost file once. Returns the error of one that cannot be read. */
  async #check(file: number): Promise<RivuletError | undefined> {
    const why = new RivuletError("file-changed", `"${this.files[file]?.path}" was changed.`);
    const isLost = this.gone.has(file) || this.changed.has(file);
    if (isLost && !this.#reported.has(file)) {
      this.#reported.add(file);
      await this.#onLost([file], why);
    }
    return this.gone.has(file) ? why : undefined;
  }

  async close(): Promise<void> {}
}

/** A disk that several receivers can use, one after another. */
export class MemorySink implements ShareSink {
  bytes = new Uint8Array(0);
  written = new Set<number>();
  /** How often each piece was written. */
  readonly writes = new Map<number, number>();
  /** Is awaited before each write. */
  pause: () => Promise<unknown> = () => Promise.resolve();
  roomBytes = Number.POSITIVE_INFINITY;
  stored: Uint8Array | undefined;
  finished = 0;
  /** Indexes of the files that were complete at the end. */
  named: readonly number[] = [];
  #stream: FileStream | undefined;

  async readManifest(): Promise<Uint8Array | undefined> {
    return this.stored;
  }

  async writeManifest(bytes: Uint8Array): Promise<void> {
    this.stored = bytes.slice();
  }

  async open(stream: FileStream): Promise<number> {
    this.#stream = stream;
    if (this.bytes.byteLength === 0) this.bytes = new Uint8Array(stream.totalBytes);
    return Math.max(-1, ...this.written) + 1;
  }

  async read(piece: number): Promise<Uint8Array | undefined> {
    const { start, end } = this.#stream?.bytesOf(piece) ?? { start: 0, end: 0 };
    return this.written.has(piece) ? this.bytes.slice(start, end) : undefined;
  }

  async store(piece: number, parts: readonly Uint8Array[], hash: Uint8Array): Promise<boolean> {
    const bytes = Buffer.concat(parts);
    if (!createHash("sha256").update(bytes).digest().equals(hash)) return false;
    await this.pause();
    const { start } = this.#stream?.bytesOf(piece) ?? { start: 0 };
    if (this.written.size * (this.#stream?.pieceBytes ?? 0) >= this.roomBytes)
      throw new RivuletError("storage-full", "The disk is full.");
    this.bytes.set(bytes, start);
    this.written.add(piece);
    this.writes.set(piece, (this.writes.get(piece) ?? 0) + 1);
    return true;
  }

  async finish(isWhole: (file: number) => boolean = () => true): Promise<void> {
    this.finished++;
    this.named = [...(this.#stream?.files.keys() ?? [])].filter(isWhole);
  }

  async close(): Promise<void> {}

  /** The bytes of a file. */
  file(index: number): Uint8Array {
    const start = this.#stream?.startOf(index) ?? 0;
    return this.bytes.subarray(start, start + (this.#stream?.files[index]?.sizeBytes ?? 0));
  }
}
