import { ByteCache } from "../../base/byte-cache.ts";
import { equalBytes, MIB } from "../../base/bytes.ts";
import { forEachConcurrently } from "../../base/concurrency.ts";
import { asRivuletError, RivuletError } from "../../base/errors.ts";
import type { Hasher } from "../../engine/ports.ts";
import type { Payload } from "../../protocol/payload.ts";
import { type FileStream, NO_HASH, type OnLost } from "../format/file-stream.ts";
import type { Remainder } from "../format/remainder.ts";
import type { ManifestExchange } from "./manifest-exchange.ts";
import type { ShareSink, ShareSource } from "./ports.ts";
import type { ShareManifest } from "./share-manifest.ts";
import { singleFlight } from "./single-flight.ts";

/*
 * The two ends of a piece's way: from the sender's files (`ShareSource`) to the engine, and from the engine of a receiver to its
 * disk (`ShareSink`).
 */

interface SenderPiecesOptions {
  readonly source: ShareSource;
  readonly stream: FileStream;
  readonly manifest: ShareManifest;
  readonly hasher: Hasher;
  readonly onLost: OnLost;
  /** The piece cannot be sent any more. */
  readonly onUnreadable: (piece: number) => void;
}

const SENDER_CACHE_BYTES = 16 * MIB;
/**
 * Pieces that are read together, because receivers request them in a row and each read costs a browser a millisecond besides
 * its bytes.
 */
export const RUN_PIECES = 4;
/** A piece can contain hundreds of small files. */
const PARALLEL_FILES = 8;

/** Reads the sender's pieces from its files. A piece that has changed since it was hashed is not sent. */
export class SenderPieces {
  readonly #options: SenderPiecesOptions;
  readonly #cache = new ByteCache<number>(SENDER_CACHE_BYTES);
  readonly #runAt = singleFlight((first) => this.#readRun(first));

  constructor(options: SenderPiecesOptions) {
    this.#options = options;
  }

  /** Undefined when the piece cannot be read or has changed. */
  async read(piece: number): Promise<Uint8Array | undefined> {
    const first = piece - (piece % RUN_PIECES);
    return this.#cache.get(piece) ?? (await this.#runAt(first)).get(piece) ?? this.#readAlone(piece);
  }

  /** The piece cannot be sent. Receivers stop waiting for it only if one of its files is reported as lost. */
  async giveUp(piece: number): Promise<void> {
    const { stream, manifest, onUnreadable } = this.#options;
    onUnreadable(piece);
    const files = stream.spansOf(piece).map(({ file }) => file);
    if (files.some((file) => manifest.lostFiles.has(file))) return;
    if (files.length > 1 && (await this.#readFiles(piece)).hasFoundLoss) return;
    await this.#reportChanged(files);
  }

  /** The unchanged files of a piece that cannot be sent; undefined when there are none. */
  async remainder(piece: number): Promise<Remainder | undefined> {
    const { bytes, omitted } = await this.#readFiles(piece);
    const { length } = this.#options.stream.spansOf(piece);
    return omitted.size > 0 && omitted.size < length ? { bytes, omitted } : undefined;
  }

  /** A sender requests no pieces. */
  async verify(): Promise<undefined> {
    return undefined;
  }

  keep(): void {}

  /** The unchanged pieces of a run; none when a part of it cannot be read. */
  async #readRun(first: number): Promise<ReadonlyMap<number, Uint8Array>> {
    const { source, stream, manifest, hasher } = this.#options;
    const end = Math.min(first + RUN_PIECES, manifest.hashedPieces);
    const unchanged = new Map<number, Uint8Array>();
    const bytes = await source.read(stream, first, end).catch(() => undefined);
    if (!bytes) return unchanged;
    const { pieceBytes } = stream;
    await Promise.all(
      Array.from({ length: end - first }, async (_, at) => {
        const piece = first + at;
        const pieceData = bytes.subarray(at * pieceBytes, (at + 1) * pieceBytes);
        if (!(await hasHash(pieceData, manifest.hash(piece), hasher))) return;
        unchanged.set(piece, pieceData);
        this.#cache.put(piece, pieceData);
      }),
    );
    return unchanged;
  }

  /** For a piece that its run did not bring: another file in the run may be the one that is lost. */
  async #readAlone(piece: number): Promise<Uint8Array | undefined> {
    const { source, stream, manifest, hasher } = this.#options;
    const bytes = await source.read(stream, piece).catch(() => undefined);
    if (bytes && (await hasHash(bytes, manifest.hash(piece), hasher))) return bytes;
    await this.giveUp(piece);
    return undefined;
  }

  /** Reads a piece file by file, and leaves out each that is not as it was hashed. */
  async #readFiles(piece: number): Promise<Remainder & { readonly hasFoundLoss: boolean }> {
    const { source, stream, manifest, hasher } = this.#options;
    const wasHashed = !equalBytes(manifest.hash(piece) ?? NO_HASH, NO_HASH);
    const bytes = new Uint8Array(stream.lengthOf(piece));
    const omitted = new Set<number>();
    let hasFoundLoss = false;
    await forEachConcurrently(stream.spansOf(piece), PARALLEL_FILES, async (span) => {
      const part = manifest.lostFiles.has(span.file) ? undefined : await source.readSpan(stream, span);
      const hash = source.spanHash(span);
      if (part && (!wasHashed || (await hasHash(part, hash, hasher)))) return bytes.set(part, span.offset);
      omitted.add(span.file);
      if (!part || hash) hasFoundLoss = true;
      if (part && hash) await this.#reportChanged([span.file]);
    });
    return { bytes, omitted, hasFoundLoss };
  }

  /** For files that seem unchanged to their source. Of several, at least one has changed. */
  async #reportChanged(files: readonly number[]): Promise<void> {
    const { stream, onLost } = this.#options;
    const first = `"${stream.files[files[0] as number]?.path}"`;
    const what = files.length === 1 ? first : `One of ${files.length} files, the first of them ${first},`;
    const message = `${what} was changed since it was shared, and is not sent any more. Share it again.`;
    await onLost(files, new RivuletError("file-changed", message));
  }
}

interface ReceiverPiecesOptions {
  /** May still be opening. */
  readonly sink: Promise<ShareSink>;
  readonly manifest: ShareManifest;
  readonly hasher: Hasher;
  readonly exchange: Pick<ManifestExchange, "checked">;
  /** Writing has failed: the share cannot continue. */
  readonly onFailure: (error: RivuletError) => void;
  readonly onProblem: (error: RivuletError) => void;
}

const RECEIVER_CACHE_BYTES = 8 * MIB;
/** A verified piece as the engine gets it: it is on disk, and the engine does not need its bytes. */
const NO_BYTES = new Uint8Array(0);
const NEVER = new Promise<never>(() => undefined);

/**
 * Verifies a receiver's pieces and writes them to disk. The engine counts a piece as unverified until it is written; its limit
 * on unverified bytes slows the senders down when the disk is slow.
 */
export class ReceiverPieces {
  readonly #options: ReceiverPiecesOptions;
  readonly #cache = new ByteCache<number>(RECEIVER_CACHE_BYTES);
  readonly #load = singleFlight((piece) => this.#readVerified(piece));
  /** Pieces that are on disk or being written. The zeros of a remainder must never replace their bytes. */
  readonly #whole = new Set<number>();
  readonly #remainderWrites = new Map<number, Promise<unknown>>();

  constructor(options: ReceiverPiecesOptions) {
    this.#options = options;
  }

  /** Undefined when the sender signed another hash; never settles when the piece cannot be written. */
  async verify(piece: number, payloads: readonly Payload[]): Promise<Uint8Array | undefined> {
    const parts = payloads.filter((part): part is Uint8Array => part instanceof Uint8Array);
    try {
      return (await this.#store(piece, parts)) ? NO_BYTES : undefined;
    } catch (cause) {
      this.#options.onFailure(asRivuletError(cause, "file-unwritable", "Writing to disk failed."));
      return NEVER;
    }
  }

  keep(): void {}

  /**
   * Writes a verified remainder; false when the whole piece has come meanwhile. Not before `checkStored` has ended.
   * @throws RivuletError `storage-full`, `file-unwritable`.
   */
  async storeRemainder(piece: number, remainder: Remainder): Promise<boolean> {
    if (this.#whole.has(piece)) return false;
    const writing = this.#writeRemainder(piece, remainder);
    this.#remainderWrites.set(piece, writing);
    await writing.finally(() => this.#remainderWrites.delete(piece));
    return true;
  }

  /** For uploads. Undefined when the piece is not on disk any more, or is damaged. */
  async read(piece: number): Promise<Uint8Array | undefined> {
    return this.#cache.get(piece) ?? this.#load(piece);
  }

  /** Verifies a piece of an earlier visit, whose hash must be known. */
  async checkStored(piece: number): Promise<boolean> {
    const bytes = await this.#readDisk(piece);
    const isValid = bytes !== undefined && (await this.#isValid(piece, bytes));
    if (isValid) this.#whole.add(piece);
    return isValid;
  }

  async #store(piece: number, parts: readonly Uint8Array[]): Promise<boolean> {
    const sink = await this.#options.sink;
    const hash = await this.#hashOf(piece);
    if (!hash) return false;
    const wasWhole = this.#whole.has(piece);
    this.#whole.add(piece);
    await this.#remainderWrites.get(piece);
    const isStored = await sink.store(piece, parts, hash);
    if (!isStored && !wasWhole) this.#whole.delete(piece);
    return isStored;
  }

  async #writeRemainder(piece: number, remainder: Remainder): Promise<void> {
    const sink = await this.#options.sink;
    if (sink.storeRemainder) await sink.storeRemainder(piece, remainder);
    else await sink.store(piece, [remainder.bytes], await this.#options.hasher(remainder.bytes));
  }

  async #readVerified(piece: number): Promise<Uint8Array | undefined> {
    const bytes = await this.#readDisk(piece);
    if (!bytes) return undefined;
    if (await this.#isValid(piece, bytes)) {
      this.#cache.put(piece, bytes);
      return bytes;
    }
    this.#options.onProblem(
      new RivuletError(
        "storage-corrupt",
        "A received piece was changed or corrupted on disk, and is no longer uploaded to peers.",
      ),
    );
    return undefined;
  }

  async #readDisk(piece: number): Promise<Uint8Array | undefined> {
    const sink = await this.#options.sink;
    return sink.read(piece).catch(() => undefined);
  }

  async #isValid(piece: number, bytes: Uint8Array): Promise<boolean> {
    return hasHash(bytes, await this.#hashOf(piece), this.#options.hasher);
  }

  /** The hash has arrived before the piece, but its signature may still have to be checked. */
  async #hashOf(piece: number): Promise<Uint8Array | undefined> {
    const { manifest, exchange } = this.#options;
    if (!manifest.hash(piece)) await exchange.checked;
    return manifest.hash(piece);
  }
}

async function hasHash(bytes: Uint8Array, hash: Uint8Array | undefined, sha256: Hasher): Promise<boolean> {
  return hash !== undefined && equalBytes(await sha256(bytes), hash);
}
