import type { RivuletError } from "../../base/errors.ts";
import type { FileSpan, FileStream, Modes, OnLost, SharedFile } from "../format/file-stream.ts";
import type { Remainder } from "../format/remainder.ts";

/*
 * What a share needs from the disk. Both ports see the files as one stream of bytes (`FileStream`), cut into pieces.
 */

/** The files of a sender, read where they are. */
export interface ShareSource {
  /** The files in the order of the stream. Their paths are unique and safe (`isSafePath`). */
  readonly files: readonly SharedFile[];
  /** Paths of empty folders. */
  readonly folders?: readonly string[];
  readonly modes?: Modes | undefined;
  /** One error for each file that could not be included. */
  readonly leftOut?: readonly RivuletError[];
  /**
   * Sets the listener for lost files; to be called before `hashes` and `read`. It is called once for each file, before the
   * promise settles that found the loss.
   */
  watch(onLost: OnLost): void;
  /**
   * The SHA-256 of each piece in order, 32 bytes each, in batches: the first as soon as possible, then a few a second.
   * `NO_HASH` stands for a piece of a lost file. Only a few pieces are in memory at a time.
   * @throws RivuletError `aborted`.
   */
  hashes(stream: FileStream, signal: AbortSignal): AsyncIterable<Uint8Array>;
  /**
   * Reads pieces [first, end), by default one, as the files are now; the caller compares them with their hashes. The bytes
   * belong to the caller.
   * @throws RivuletError `file-unreadable`, `file-changed`.
   */
  read(stream: FileStream, first: number, end?: number): Promise<Uint8Array>;
  /** Reads a part of one file as it is now. Undefined when that file is lost. */
  readSpan(stream: FileStream, span: FileSpan): Promise<Uint8Array | undefined>;
  /** The SHA-256 that a file's part of a piece with several files had when the piece was hashed, if it is known. */
  spanHash(span: FileSpan): Uint8Array | undefined;
  close(): Promise<void>;
}

/** Where a receiver keeps one share, also between visits. */
export interface ShareSink {
  /** The manifest that an earlier visit stored; undefined at the first visit. */
  readManifest(): Promise<Uint8Array | undefined>;
  /** Stores the manifest, in place of an earlier one. */
  writeManifest(bytes: Uint8Array): Promise<void>;
  /**
   * Prepares for these files. Called once, before any piece is read or written; earlier pieces stay. Resolves with the number
   * of pieces, counted from the first, that may be there; none is beyond.
   * @throws RivuletError `storage-full`, saying how much space is missing; `file-unwritable`.
   */
  open(stream: FileStream): Promise<number>;
  /** The piece as it is on disk, right or wrong; undefined when it is incomplete. */
  read(piece: number): Promise<Uint8Array | undefined>;
  /**
   * Writes a piece, which comes in parts, if its SHA-256 is `hash`; otherwise resolves with false. Settles when the operating
   * system has the bytes, so that they survive the end of this program. The parts belong to the sink afterwards.
   * @throws RivuletError `storage-full`, `file-unwritable`. Earlier pieces are not lost.
   */
  store(piece: number, parts: readonly Uint8Array[], hash: Uint8Array): Promise<boolean>;
  /** Writes a verified remainder without touching its omitted files. A sink that lacks this gets it as a piece, zeros included. */
  storeRemainder?(piece: number, remainder: Remainder): Promise<void>;
  /**
   * No more pieces will come: gives the files their names and dates, except those that `isComplete` denies. May be called again.
   */
  finish(isComplete?: (file: number) => boolean): Promise<void>;
  /** Releases everything; what is on disk stays. */
  close(): Promise<void>;
}
