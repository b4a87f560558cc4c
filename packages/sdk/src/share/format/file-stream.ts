import { MIB } from "../../base/bytes.ts";
import type { RivuletError } from "../../base/errors.ts";
import { HASH_BYTES, MAX_PIECE_BYTES, MIN_PIECE_BYTES } from "../../content/limits.ts";

/** One file of a share. */
export interface SharedFile {
  /** Names joined by `/`, never absolute, spelled as in the sender's file system. */
  readonly path: string;
  readonly sizeBytes: number;
  /** When it was last changed, ms since 1970; undefined when that is unknown. */
  readonly modifiedAt?: number | undefined;
  readonly executable?: boolean | undefined;
}

/** The POSIX permissions (0 to 0o777) of files and folders, by path; empty where the sender has none. */
export type Modes = ReadonlyMap<string, number>;

/** Bytes [from, to) of one file. */
export interface FileSpan {
  /** Index in the list of files. */
  readonly file: number;
  readonly from: number;
  readonly to: number;
}

/** A file's part of one piece. */
export interface PieceSpan extends FileSpan {
  /** Where it begins in the piece. */
  readonly offset: number;
}

/**
 * All files of a share as one stream of bytes, in the order of the list. Pieces are cut from the stream and may contain several
 * files, so ten thousand small files cost no more than one large file.
 */
export class FileStream {
  readonly files: readonly SharedFile[];
  /** Paths of empty folders. */
  readonly folders: readonly string[];
  readonly modes: Modes;
  readonly totalBytes: number;
  readonly pieceBytes: number;
  readonly pieceCount: number;
  /** Where each file begins in the stream, and finally where the last one ends. */
  readonly #starts: Float64Array;

  constructor(
    files: readonly SharedFile[],
    pieceBytes?: number,
    folders: readonly string[] = [],
    modes: Modes = new Map(),
  ) {
    this.files = files;
    this.folders = folders;
    this.modes = modes;
    this.#starts = new Float64Array(files.length + 1);
    for (const [file, { sizeBytes }] of files.entries())
      this.#starts[file + 1] = this.startOf(file) + sizeBytes;
    this.totalBytes = this.startOf(files.length);
    this.pieceBytes = pieceBytes ?? sharePieceBytes(this.totalBytes);
    this.pieceCount = Math.ceil(this.totalBytes / this.pieceBytes);
  }

  /** The position in the stream at which a file begins. */
  startOf(file: number): number {
    return this.#starts[file] as number;
  }

  /** The piece is bytes [start, end) of the stream. */
  bytesOf(piece: number): { readonly start: number; readonly end: number } {
    const start = piece * this.pieceBytes;
    return { start, end: Math.min(this.totalBytes, start + this.pieceBytes) };
  }

  lengthOf(piece: number): number {
    const { start, end } = this.bytesOf(piece);
    return end - start;
  }

  /** Pieces [first, end) have bytes of the file; there are none for an empty file. */
  piecesOf(file: number): { readonly first: number; readonly end: number } {
    const start = this.startOf(file);
    const end = this.startOf(file + 1);
    const first = Math.floor(start / this.pieceBytes);
    return { first, end: end === start ? first : Math.ceil(end / this.pieceBytes) };
  }

  /** The parts of files in bytes [start, end) of the stream, in order, without empty files. */
  spans(start: number, end: number): FileSpan[] {
    const spans: FileSpan[] = [];
    for (let file = this.#fileAt(start); file < this.files.length; file++) {
      const fileStart = this.startOf(file);
      if (fileStart >= end) break;
      const from = Math.max(0, start - fileStart);
      const to = Math.min(this.startOf(file + 1), end) - fileStart;
      if (to > from) spans.push({ file, from, to });
    }
    return spans;
  }

  spansOf(piece: number): PieceSpan[] {
    const { start, end } = this.bytesOf(piece);
    return this.spans(start, end).map((span) => ({
      ...span,
      offset: this.startOf(span.file) + span.from - start,
    }));
  }

  /** The first file that ends after this position. */
  #fileAt(position: number): number {
    let low = 0;
    let high = this.files.length;
    while (low < high) {
      const middle = (low + high) >> 1;
      if ((this.#starts[middle + 1] as number) > position) high = middle;
      else low = middle + 1;
    }
    return low;
  }
}

/** Pieces stay in memory until they are verified, so they only get longer than this where there would be very many. */
const USUAL_MAX_PIECE_BYTES = 1 * MIB;

/** The piece length for a share of this size, a power of two. */
export function sharePieceBytes(totalBytes: number): number {
  let pieceBytes = MIN_PIECE_BYTES;
  while (pieceBytes < USUAL_MAX_PIECE_BYTES && totalBytes > pieceBytes * 256) pieceBytes *= 2;
  while (pieceBytes < MAX_PIECE_BYTES && totalBytes > pieceBytes * 4096) pieceBytes *= 2;
  return pieceBytes;
}

/** Stands for the hash of a piece that the sender cannot read. */
export const NO_HASH = new Uint8Array(HASH_BYTES);

/** Is called with the indexes of files that changed or disappeared at the sender after it listed them. */
export type OnLost = (files: readonly number[], error: RivuletError) => Promise<void>;
