import { type ErrorCode, RivuletError } from "../../base/errors.ts";
import type { SelectedFile } from "./selected-files.ts";

/*
 * The messages between a page and its `rivulet-share-worker.js`. Neither side checks them, because both come from one build.
 * A worker of another version answers questions that it does not know with an error.
 */

/** A numbered question, or that its answer is not needed any more. */
export type ToShareWorker =
  | {
      [Name in QuestionName]: {
        readonly id: number;
        readonly ask: Name;
        readonly question: Questions[Name];
      };
    }[QuestionName]
  | { readonly id: number; readonly ask: "cancel" };

export type FromShareWorker =
  /** Sent once, when the worker has started. */
  | { readonly ready: true; readonly version?: string }
  /** A part that comes before the answer. */
  | { readonly id: number; readonly part: unknown }
  | { readonly id: number; readonly answer: unknown }
  | { readonly id: number; readonly code: string; readonly message: string };

export type QuestionName = keyof Questions;

/** The questions by name. `share` is the id of a share that was claimed before. */
export interface Questions {
  /** The hashes come as parts, in order. With `withBytes`, a `HashedBlock` comes for each block that was read. */
  readonly hash: {
    readonly files: readonly SelectedFile[];
    readonly pieceBytes: number;
    readonly withBytes: boolean;
  };
  readonly crc: { readonly blobs: readonly Blob[] };
  readonly claim: { readonly share: string };
  /** Reads the stored manifest. */
  readonly description: { readonly share: string };
  /** Stores the manifest. */
  readonly describe: { readonly share: string; readonly bytes: Uint8Array };
  /** Opens the volumes, which have these sizes. */
  readonly begin: { readonly share: string; readonly sizes: readonly number[]; readonly pieceBytes: number };
  readonly held: { readonly share: string };
  readonly read: { readonly share: string; readonly piece: number };
  /** Writes the piece if the parts together have this SHA-256. */
  readonly store: {
    readonly share: string;
    readonly piece: number;
    readonly parts: readonly Uint8Array[];
    readonly hash: Uint8Array;
  };
  /** Reads bytes [from, to) of a volume. */
  readonly copy: {
    readonly share: string;
    readonly volume: number;
    readonly from: number;
    readonly to: number;
  };
  readonly volume: { readonly share: string; readonly volume: number };
  readonly finish: { readonly share: string };
  readonly close: { readonly share: string };
  readonly remove: { readonly share: string };
  readonly list: Readonly<Record<never, never>>;
  /** Deletes the shares that were not used for this long and are not open. */
  readonly forget: { readonly maxAgeMs: number };
}

export interface Answers {
  readonly hash: undefined;
  /** The CRC-32 of each blob. */
  readonly crc: readonly number[];
  readonly claim: undefined;
  readonly description: Uint8Array | undefined;
  readonly describe: undefined;
  /** How many pieces, counted from the first, may be on disk. */
  readonly begin: number;
  /** How many bytes are on disk. */
  readonly held: number;
  readonly read: Uint8Array | undefined;
  /** False when the parts have another hash. */
  readonly store: boolean;
  readonly copy: Uint8Array | undefined;
  readonly volume: File;
  readonly finish: undefined;
  readonly close: undefined;
  readonly remove: undefined;
  readonly list: readonly StoredShare[];
  /** The ids of the deleted shares. */
  readonly forget: readonly string[];
}

/** Bytes of the stream that was hashed, from `start` on. */
export interface HashedBlock {
  readonly start: number;
  readonly bytes: Uint8Array;
}

/** A share on this browser's disk. */
export interface StoredShare {
  readonly id: string;
  /** When it was last written to, ms since 1970; 0 when that is unknown. */
  readonly usedAt: number;
  /** A tab has it open. */
  readonly isOpen: boolean;
}

/** The codes of errors that workers report. */
const ERROR_CODES: readonly ErrorCode[] = [
  "aborted",
  "bad-option",
  "file-changed",
  "file-unreadable",
  "file-unwritable",
  "insecure-context",
  "share-open-elsewhere",
  "storage-full",
  "storage-unavailable",
  "worker-unavailable",
];

/** Makes an error out of what a worker reported. */
export function workerError(code: string, message: string): RivuletError {
  return new RivuletError(ERROR_CODES.find((known) => known === code) ?? "worker-unavailable", message);
}

/** The buffers of these bytes, to be transferred instead of copied. Transferred bytes are gone from the sending side. */
export function buffersOf(bytes: unknown): ArrayBuffer[] {
  if (Array.isArray(bytes)) return bytes.flatMap(buffersOf);
  return bytes instanceof Uint8Array && bytes.buffer instanceof ArrayBuffer ? [bytes.buffer] : [];
}
