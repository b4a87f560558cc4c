import { ByteCache } from "../base/byte-cache.ts";
import { concatBytes, MIB, toHex } from "../base/bytes.ts";
import { isSegmentPath } from "../base/http.ts";
import { second } from "../base/time.ts";
import type { Geometry } from "../content/geometry.ts";
import { matchesPiece } from "../content/piece-hash.ts";
import type { Hasher, PieceStore } from "../engine/ports.ts";
import { memoryLimit } from "../platform/device.ts";
import type { Payload } from "../protocol/payload.ts";
import type { PieceRun } from "../protocol/piece-run.ts";
import type { StoredSegments } from "./stored-segments.ts";

/** Up to this many bytes are also kept as received from the network, so that the page gets them without a copy. */
const MAX_RECEIVED_BYTES = 16 * MIB;

/**
 * The pieces of one content, between the engine and the store. Nothing leaves here unverified: what comes from the
 * network is hashed before it is stored, and again whenever it is read from disk, which reports no damage.
 */
export class VerifiedPieces {
  /** What the store has not confirmed yet. */
  readonly unsaved: SaveQueue;
  /** Called when a piece for the page is missing from the store. The read fails once this has resolved. */
  onLost: ((piece: number) => Promise<void>) | undefined;
  readonly #geometry: Geometry;
  readonly #store: PieceStore;
  readonly #segments: StoredSegments | undefined;
  readonly #hasher: Hasher;
  /** Pieces whose bytes in the store were hashed since this page began, and those bytes while they are in memory. */
  readonly #verified = new Set<number>();
  readonly #hashed = new WeakSet<Uint8Array>();
  /** The received parts of verified pieces. The store has a copy, so nobody else reads these bytes. */
  readonly #received = new ByteCache<number, { parts: Uint8Array[]; byteLength: number }>(
    memoryLimit(MAX_RECEIVED_BYTES),
  );
  readonly #names = new Map<number, string>();

  constructor(parts: {
    readonly geometry: Geometry;
    readonly store: PieceStore;
    /** Where pieces are that the store does not have. */
    readonly segments?: StoredSegments;
    readonly hasher: Hasher;
    /** How many bytes may stay unwritten while a busy page is loading. Default: 0. */
    readonly maxHeldBytes?: number;
  }) {
    this.#geometry = parts.geometry;
    this.#store = parts.store;
    this.#segments = parts.segments;
    this.#hasher = parts.hasher;
    this.unsaved = new SaveQueue(parts.store, parts.maxHeldBytes ?? 0);
  }

  /** The pieces that are stored already, of a run or of all. */
  async stored(run?: PieceRun): Promise<number[]> {
    this.#forgetOldPieces();
    const { first, count } = run ?? { first: this.#geometry.first, count: this.#geometry.pieceCount };
    const pieces = Array.from({ length: count }, (_, at) => first + at);
    const names = pieces.map((piece) => this.#nameOf(piece));
    // A growing content may list the same bytes again before they are written.
    const unsaved = new Map(Array.from(this.unsaved.pieces.values(), ({ name, bytes }) => [name, bytes]));
    for (const [at, name] of names.entries()) {
      const bytes = unsaved.get(name);
      if (bytes) this.keep(first + at, bytes);
    }
    const present = await this.#present(pieces);
    return pieces.filter((_, at) => present[at] || unsaved.has(names[at] as string));
  }

  /** Those of these pieces that the store no longer has. */
  async missing(pieces: readonly number[]): Promise<number[]> {
    const saved = pieces.filter((piece) => !this.unsaved.pieces.has(piece));
    const present = await this.#present(saved).catch(() => undefined);
    return saved.filter((_, at) => present?.[at] === false);
  }

  async #present(pieces: readonly number[]): Promise<boolean[]> {
    const names = pieces.map((piece) => this.#nameOf(piece));
    const [stored, inSegments] = await Promise.all([
      this.#store.present(names),
      this.#segments?.present(pieces, names),
    ]);
    return names.map((name, at) => stored.has(name) || inSegments?.[at] === true);
  }

  /** Joins the parts of a piece; undefined if they do not match the manifest's hash. */
  async verify(piece: number, parts: readonly Payload[]): Promise<Uint8Array | undefined> {
    const bytes = parts.filter((part): part is Uint8Array => part instanceof Uint8Array);
    const [only] = bytes;
    // A single part that is a view of a larger frame is copied too, because it would keep the frame in memory.
    const isOwned = bytes.length === 1 && only?.byteLength === only?.buffer.byteLength;
    const whole = isOwned && only ? only : concatBytes(bytes);
    if (!(await matchesPiece(whole, { geometry: this.#geometry, piece }, this.#hasher))) return undefined;
    if (whole !== only) this.#received.put(piece, { parts: bytes, byteLength: whole.byteLength });
    return whole;
  }

  /** Stores a verified piece, which is readable immediately. */
  keep(piece: number, bytes: Uint8Array): void {
    this.#forgetOldPieces();
    this.#verified.add(piece);
    this.#hashed.add(bytes);
    const resource = this.#geometry.resourceOf(piece);
    const { path, sizeBytes } = this.#geometry.resource(resource);
    // The store would leave room for the site's own copy of each large segment.
    const fileBytes = isSegmentPath(path) ? 0 : sizeBytes;
    const { first, count } = this.#geometry.piecesOf(resource);
    let missing = first + count - 1;
    while (missing >= first && this.#verified.has(missing)) missing--;
    this.unsaved.add(piece, { name: this.#nameOf(piece), bytes, fileBytes }, missing >= first);
  }

  /** The piece, verified; undefined when it is gone, or was damaged in the store. The caller must not change it. */
  async read(piece: number): Promise<Uint8Array | undefined> {
    const unsaved = this.unsaved.pieces.get(piece);
    if (unsaved) return unsaved.bytes;
    if (!this.#geometry.has(piece)) return undefined;
    const name = this.#nameOf(piece);
    const stored = await this.#store.get(name).catch(() => undefined);
    if (stored && this.#hashed.has(stored)) return stored;
    // The HTTP cache may have another version at any time, so these are hashed at each read.
    const bytes = stored ?? (await this.#segments?.read(piece, name).catch(() => undefined));
    // It may have been evicted meanwhile.
    if (!bytes || !this.#geometry.has(piece)) return undefined;
    if (!(await matchesPiece(bytes, { geometry: this.#geometry, piece }, this.#hasher))) {
      await (stored ? this.#store.delete(name) : this.#segments?.delete(piece, name))?.catch(() => undefined);
      return undefined;
    }
    if (stored) this.#verified.add(piece);
    this.#hashed.add(bytes);
    return bytes;
  }

  /** As `read`, but only bytes [start, end) of the piece, and the page may change or transfer them. */
  async readForPage(piece: number, start: number, end: number): Promise<readonly Uint8Array[] | undefined> {
    const parts = this.#received.get(piece)?.parts;
    this.#received.delete(piece);
    if (!parts) {
      const bytes = await this.read(piece);
      if (!bytes) await this.onLost?.(piece);
      return bytes && [bytes.slice(start, end)];
    }
    let offset = 0;
    return parts
      .map((part) => {
        const range = part.subarray(Math.max(0, start - offset), Math.max(0, end - offset));
        offset += part.byteLength;
        return range;
      })
      .filter(({ byteLength }) => byteLength > 0);
  }

  /** Marks pieces as recently used that were read from the store elsewhere. */
  used(pieces: readonly number[]): void {
    this.#store.touch(pieces.map((piece) => this.#nameOf(piece)));
  }

  /** Drops the state of evicted pieces. They have the lowest numbers, which were mostly inserted first. */
  #forgetOldPieces(): void {
    const { first } = this.#geometry;
    for (const known of [this.#names, this.#verified])
      for (const piece of known.keys()) {
        if (piece >= first) break;
        known.delete(piece);
      }
  }

  /** The piece's key in the store: its hash in hex, inverted for a dag-pb leaf. Cached: it is needed often. */
  #nameOf(piece: number): string {
    let name = this.#names.get(piece);
    if (name === undefined) {
      // Another file may consist of a whole dag-pb leaf, and so have other bytes with the same hash.
      const { dagPb } = this.#geometry.resource(this.#geometry.resourceOf(piece));
      name = toHex(this.#geometry.hash(piece).map((byte) => (dagPb ? ~byte : byte)));
      this.#names.set(piece, name);
    }
    return name;
  }
}

/** A transaction costs as much CPU as the piece in it. So a file's pieces are collected, up to this size and time. */
const COLLECT_BYTES = 1 * MIB;
const COLLECT_MS = 1 * second;
/** The size of a write batch, and the backlog at which `room` waits for the store. */
const BATCH_BYTES = 8 * MIB;
/** The batch size when the page unloads: later batches may never be written. */
const LAST_BATCH_BYTES = 32 * MIB;
/** With this much backlog beyond `maxHeldBytes`, new pieces go straight to the store without a copy here. */
const MAX_BACKLOG_BYTES = 32 * MIB;
/** A page whose requests are all complete may request the next file in a moment. */
const IDLE_DELAY_MS = second / 4;

interface Unsaved {
  readonly name: string;
  readonly bytes: Uint8Array;
  readonly fileBytes?: number | undefined;
}

/**
 * The write-behind queue of verified pieces, in arrival order. While the page is loading and busy, they stay in memory,
 * because writing them would take CPU time from loading.
 */
export class SaveQueue {
  readonly #store: Pick<PieceStore, "put">;
  readonly #maxHeldBytes: number;
  readonly #pieces = new Map<number, Unsaved>();
  #bytes = 0;
  /** Whether the page's CPU is saturated; undefined while it has no pending request. */
  #isBusy: (() => boolean) | undefined;
  #isWriting = false;
  #batch: Promise<unknown> = Promise.resolve();
  #collectTimer: ReturnType<typeof setTimeout> | undefined;
  #idleTimer: ReturnType<typeof setTimeout> | undefined;

  /** `maxHeldBytes`: how much is held while a busy page waits; beyond it the oldest pieces are written. */
  constructor(store: Pick<PieceStore, "put">, maxHeldBytes: number) {
    this.#store = store;
    this.#maxHeldBytes = maxHeldBytes;
  }

  get pieces(): ReadonlyMap<number, Unsaved> {
    return this.#pieces;
  }

  get bytes(): number {
    return this.#bytes;
  }

  /** `expectsMore`: its file is not complete yet. */
  add(piece: number, { name, bytes, fileBytes }: Unsaved, expectsMore = false): void {
    this.#remove(piece);
    if (this.#bytes > this.#maxHeldBytes + MAX_BACKLOG_BYTES)
      return void this.#store.put(name, bytes, fileBytes).catch(() => undefined);
    this.#pieces.set(piece, { name, bytes, fileBytes });
    this.#bytes += bytes.byteLength;
    if (!expectsMore || this.#bytes >= COLLECT_BYTES) void this.#write(BATCH_BYTES);
    else this.#collectTimer ??= setTimeout(() => this.#write(BATCH_BYTES), COLLECT_MS);
  }

  /**
   * Call with `isBusy` while the page has pending requests. Call with undefined after that, to write the backlog soon.
   */
  pageWaits(isBusy: (() => boolean) | undefined): void {
    clearTimeout(this.#idleTimer);
    if (isBusy) this.#isBusy = isBusy;
    else if (this.#heldBytes === 0) this.#writeAll(BATCH_BYTES);
    else this.#idleTimer = setTimeout(() => this.#writeAll(BATCH_BYTES), IDLE_DELAY_MS);
  }

  /** Backpressure: resolves when more may be added. Bytes that are being held back do not count. */
  async room(): Promise<void> {
    while (this.#isWriting && this.#bytes >= Math.max(BATCH_BYTES, this.#heldBytes)) await this.#batch;
  }

  /** Writes everything. Resolves when the store has confirmed or dropped it. */
  async flush(): Promise<void> {
    clearTimeout(this.#idleTimer);
    this.#writeAll(LAST_BATCH_BYTES);
    while (this.#isWriting) await this.#batch;
  }

  #writeAll(batchBytes: number): void {
    this.#isBusy = undefined;
    void this.#write(batchBytes);
  }

  /** How many bytes are to be held now. */
  get #heldBytes(): number {
    return this.#isBusy?.() ? this.#maxHeldBytes : 0;
  }

  async #write(batchBytes: number): Promise<void> {
    clearTimeout(this.#collectTimer);
    this.#collectTimer = undefined;
    if (this.#isWriting) return;
    this.#isWriting = true;
    while (this.#bytes > this.#heldBytes) {
      this.#batch = this.#saveBatch(batchBytes);
      await this.#batch;
    }
    this.#isWriting = false;
  }

  #saveBatch(batchBytes: number): Promise<unknown> {
    const saves: Promise<void>[] = [];
    let bytes = 0;
    for (const [piece, unsaved] of this.#pieces) {
      bytes += unsaved.bytes.byteLength;
      saves.push(this.#save(piece, unsaved));
      if (bytes >= batchBytes) break;
    }
    return Promise.all(saves);
  }

  async #save(piece: number, unsaved: Unsaved): Promise<void> {
    await this.#store.put(unsaved.name, unsaved.bytes, unsaved.fileBytes).catch(() => undefined);
    // The piece may have come again meanwhile.
    if (this.#pieces.get(piece) === unsaved) this.#remove(piece);
  }

  #remove(piece: number): void {
    this.#bytes -= this.#pieces.get(piece)?.bytes.byteLength ?? 0;
    this.#pieces.delete(piece);
  }
}
