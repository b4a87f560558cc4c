import { concatBytes } from "../../base/bytes.ts";
import { fromPlain, type PlainError, type RivuletError, toPlain } from "../../base/errors.ts";
import type { ContentId } from "../../base/ids.ts";
import { VERSION } from "../../base/version.ts";
import { HASH_BYTES } from "../../content/limits.ts";
import { type Manifest, pieceCount, type Resource } from "../../content/manifest.ts";
import type { PeerReport } from "../../engine/engine.ts";
import type { PieceStore } from "../../engine/ports.ts";
import type { ToPagePeers } from "../../platform/webrtc/transferred-channels.ts";
import type { PageEffect } from "../../runtime/engine-runner.ts";
import type { CheckedOptions } from "../options.ts";

/** Page and worker must agree on this. The suffix counts changes of these messages between releases. */
export const MESSAGES_VERSION = `${VERSION}+8`;

/*
 * What a page and its engine's worker send each other. The engine's
 * inputs and effects are plain data, and cross as they are; bytes are transferred, not copied.
 */

export type StoreSettings = Pick<CheckedOptions, "store" | "quotaBytes" | "memoryBytes">;

export type OpenStore = (
  settings: StoreSettings,
  onProblem: (error: RivuletError) => void,
) => Promise<PieceStore>;

/** A call of a method of `EngineHost`. With an `id`, the page awaits its result. */
export interface ToWorker {
  readonly name: string;
  readonly args: readonly unknown[];
  readonly id?: number;
}

export type FromWorker =
  | { readonly type: "effect"; readonly effect: PageEffect }
  | { readonly type: "peers"; readonly message: ToPagePeers }
  | { readonly type: "ping" }
  | { readonly type: "problem"; readonly error: RivuletError }
  | { readonly type: "result"; readonly id: number; readonly result?: unknown; readonly error?: RivuletError }
  /** A growing content's pieces before `first` are forgotten. `lost`: pieces that the engine no longer has. */
  | {
      readonly type: "pieces";
      readonly content: ContentId;
      readonly first: number;
      readonly lost: readonly number[];
    };

/** The worker batches its messages: waking the page costs more than a message does. */
export interface Batch {
  /** What the page reads synchronously, as of the end of this batch. */
  readonly status: { readonly peers: readonly PeerReport[]; readonly hasPeers: boolean | undefined };
  /** Bytes of chunks that came since the last batch. */
  readonly chunkBytes: number;
  readonly messages: readonly FromWorker[];
}

/** What the engine needs of resources. Cloning 100,000 objects with two buffers each would block the page for a second. */
export interface ResourceColumns {
  readonly paths: readonly string[];
  readonly mediaTypes: readonly (string | undefined)[];
  readonly sizes: readonly number[];
  readonly pieceSizes: readonly number[];
  readonly firstPieces: readonly (number | undefined)[];
  readonly dagPbs: readonly Resource["dagPb"][];
  readonly roots: Uint8Array;
  readonly hashes: Uint8Array;
}

export function columnsOf(resources: readonly Resource[]): ResourceColumns {
  return {
    paths: resources.map(({ path }) => path),
    mediaTypes: resources.map(({ mediaType }) => mediaType),
    sizes: resources.map(({ sizeBytes }) => sizeBytes),
    pieceSizes: resources.map(({ pieceBytes }) => pieceBytes),
    firstPieces: resources.map(({ firstPiece }) => firstPiece),
    dagPbs: resources.map(({ dagPb }) => dagPb),
    roots: concatBytes(resources.map(({ root }) => root)),
    hashes: concatBytes(resources.map(({ hashes }) => hashes)),
  };
}

/** As much of a manifest as a geometry needs. The page checks the hashes against their roots. */
export function manifestOf(columns: ResourceColumns, isLive: boolean): Manifest {
  let end = 0;
  const resources = columns.paths.map((path, at): Resource => {
    const sizes = { sizeBytes: columns.sizes[at] as number, pieceBytes: columns.pieceSizes[at] as number };
    const start = end;
    end += pieceCount(sizes) * HASH_BYTES;
    const root = columns.roots.subarray(at * HASH_BYTES, (at + 1) * HASH_BYTES);
    const hashes = columns.hashes.subarray(start, end);
    return {
      path,
      ...sizes,
      mediaType: columns.mediaTypes[at],
      root,
      hashes,
      firstPiece: columns.firstPieces[at],
      ...(columns.dagPbs[at] && { dagPb: columns.dagPbs[at] }),
    };
  });
  return { base: undefined, resources, live: isLive ? ({} as Manifest["live"]) : undefined };
}

/** Where messages have errors. A cloned error would lose its class and its code. */
const ERROR_PATH = ["effect", "event", "failure", "error"];

/** The message with its error, if it has one, as plain data. */
export function encodeErrors<Message extends object>(message: Message): Message {
  return withError(message, toPlain);
}

export function decodeErrors<Message extends object>(message: Message): Message {
  return withError(message, fromPlain);
}

function withError<Value extends object>(value: Value, convert: (error: PlainError) => object): Value {
  for (const key of ERROR_PATH) {
    const inner = (value as Record<string, PlainError | undefined>)[key];
    if (!inner) continue;
    const converted = key === "error" ? convert(inner) : withError(inner, convert);
    return converted === inner ? value : { ...value, [key]: converted };
  }
  return value;
}
