import type { PlainError } from "../../base/errors.ts";
import type { FileSpan } from "../format/file-stream.ts";
import type { SelectedFile } from "./selected-files.ts";

/*
 * The messages between a page and its `rivulet-share-worker.js`. Neither side validates them. Each call also has the page's
 * `version`, and both sides refuse another release.
 */

/** The worker's methods. `share` is the id of a share that `claim` has opened. */
export interface ShareCalls {
  /**
   * Sends the piece hashes as parts, in order. With `withBytes`, also a `HashedBlock` for each block that it reads;
   * with `withSpans`, `HashedSpans` for each piece that contains several files.
   */
  hash(args: {
    files: readonly SelectedFile[];
    pieceBytes: number;
    withBytes: boolean;
    withSpans?: boolean;
  }): void;
  /** The CRC-32 of each blob. */
  crc(args: { blobs: readonly Blob[] }): readonly number[];
  claim(args: { share: string }): void;
  /** Reads the stored manifest. */
  description(args: { share: string }): Uint8Array | undefined;
  /** Stores the manifest. */
  describe(args: { share: string; bytes: Uint8Array }): void;
  /** Opens volumes of these sizes. Returns how many pieces, counted from the first, may be on disk. */
  begin(args: { share: string; sizes: readonly number[]; pieceBytes: number }): number;
  /** The number of bytes on disk. */
  held(args: { share: string }): number;
  read(args: { share: string; piece: number }): Uint8Array | undefined;
  /** Writes the piece if the concatenated parts have this SHA-256, and returns whether they do. */
  store(args: { share: string; piece: number; parts: readonly Uint8Array[]; hash: Uint8Array }): boolean;
  /** Reads bytes [from, to) of a volume. */
  copy(args: { share: string; volume: number; from: number; to: number }): Uint8Array | undefined;
  volume(args: { share: string; volume: number }): File;
  finish(args: { share: string }): void;
  close(args: { share: string }): void;
  remove(args: { share: string }): void;
  list(args: object): readonly StoredShare[];
  /** Deletes the shares that are not open and were not used for this long. Returns their ids. */
  forget(args: { maxAgeMs: number }): readonly string[];
}

export type CallName = keyof ShareCalls;
export type CallArgs<Name extends CallName> = Parameters<ShareCalls[Name]>[0];
export type CallResult<Name extends CallName> = ReturnType<ShareCalls[Name]>;

/** A call, or its cancellation. `ask` is the method, `question` its arguments. */
export type ToShareWorker =
  | { readonly id: number; readonly ask: CallName; readonly question: CallArgs<CallName> }
  | { readonly id: number; readonly ask: "cancel" };

export type FromShareWorker =
  /** Sent once, when the worker has started. */
  | { readonly ready: true; readonly version: string }
  /** A partial result, which precedes `answer`. */
  | { readonly id: number; readonly part: unknown }
  | { readonly id: number; readonly answer: unknown }
  | ({ readonly id: number } & PlainError);

/** Bytes of the stream that was hashed, from `start` on. */
export interface HashedBlock {
  readonly start: number;
  readonly bytes: Uint8Array;
}

/** The SHA-256 of each file's part of one piece. */
export interface HashedSpans {
  readonly spans: readonly (FileSpan & { readonly hash: Uint8Array })[];
}

/** A share on this browser's disk. */
export interface StoredShare {
  readonly id: string;
  /** When it was last written to, ms since 1970; 0 when that is unknown. */
  readonly usedAt: number;
  /** A tab has it open. */
  readonly isOpen: boolean;
}

/** The buffers of these bytes, to be transferred instead of copied. Transferred bytes are gone from the sending side. */
export function buffersOf(bytes: unknown): ArrayBuffer[] {
  if (Array.isArray(bytes)) return bytes.flatMap(buffersOf);
  return bytes instanceof Uint8Array && bytes.buffer instanceof ArrayBuffer ? [bytes.buffer] : [];
}
