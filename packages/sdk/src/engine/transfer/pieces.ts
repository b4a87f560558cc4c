import type { PeerId } from "../../base/ids.ts";
import type { Bitfield } from "../../content/bitfield.ts";
import type { Geometry } from "../../content/geometry.ts";
import type { Payload } from "../../protocol/payload.ts";
import { inRun, type PieceRun } from "../../protocol/piece-run.ts";
import type { PieceSource } from "../io.ts";

/** The state of each piece of one content: missing, being downloaded from peers, being verified, or available. */
export class Pieces {
  readonly have: Bitfield;
  /** The pieces that are being downloaded or verified, or are available. */
  readonly begun: Bitfield;
  readonly #geometry: Geometry;
  readonly #downloads = new Map<number, Download>();
  readonly #verifications = new Map<number, Verification>();
  readonly #sources = new Map<number, PieceSource>();
  /** Pieces that were corrupt and had several senders. The retry uses one, so that a failure identifies it. */
  readonly #needsSingleSender = new Set<number>();
  /** The runs that the store is being asked for. */
  #lookups: readonly PieceRun[] = [];
  #unverifiedBytes = 0;

  constructor(geometry: Geometry, have: Bitfield) {
    this.#geometry = geometry;
    this.have = have;
    this.begun = have.tail(have.length);
  }

  /** Bytes of all pieces that are being downloaded or verified. A download counts with its full length. */
  get unverifiedBytes(): number {
    return this.#unverifiedBytes;
  }

  /** True while the piece is to be fetched: it is not available, being verified, or being looked up in the store. */
  missing(piece: number): boolean {
    if (this.have.has(piece) || this.#verifications.has(piece)) return false;
    return this.#lookups.length === 0 || !this.#lookups.some((run) => inRun(run, piece));
  }

  get isLookingUp(): boolean {
    return this.#lookups.length > 0;
  }

  beginLookup(run: PieceRun): void {
    this.#lookups = [...this.#lookups, run];
  }

  endLookup({ first }: PieceRun): void {
    this.#lookups = this.#lookups.filter((run) => run.first !== first);
  }

  /** True while a piece of the run is being verified. */
  isVerifying(run: PieceRun): boolean {
    for (const piece of this.#verifications.keys()) if (inRun(run, piece)) return true;
    return false;
  }

  /** True if the piece must come from a single peer. */
  needsSingleSender(piece: number): boolean {
    return this.#needsSingleSender.has(piece);
  }

  /** Where an available piece came from. */
  source(piece: number): PieceSource {
    return this.#sources.get(piece) ?? { from: "store" };
  }

  get downloads(): ReadonlyMap<number, Download> {
    return this.#downloads;
  }

  /** True while any chunk request is pending. */
  get anyPending(): boolean {
    for (const download of this.#downloads.values()) if (download.pending) return true;
    return false;
  }

  download(piece: number): Download | undefined {
    return this.#downloads.get(piece);
  }

  /** Returns the download of a missing piece, and starts it with chunks of this size if there is none. */
  begin(piece: number, chunkBytes: number): Download {
    let download = this.#downloads.get(piece);
    if (!download) {
      const { length } = this.#geometry.locate(piece);
      download = new Download(length, chunkBytes);
      this.#downloads.set(piece, download);
      this.begun.add(piece);
      this.#unverifiedBytes += length;
    }
    return download;
  }

  /** Stores a chunk from a peer. `complete`: it was the piece's last missing chunk. */
  receive(piece: number, chunk: number, data: Payload, from: PeerId): "unneeded" | "kept" | "complete" {
    const download = this.#downloads.get(piece);
    if (!download || !this.missing(piece) || !download.receive(chunk, data, from)) return "unneeded";
    return download.complete ? "complete" : "kept";
  }

  /**
   * A peer rejected a chunk request. A piece with no data and no other request is ranked again. If it stayed started,
   * it would go to the first peer that has it, even to a seeder that suggested others.
   */
  refused(piece: number, chunk: number, by: PeerId): void {
    const download = this.#downloads.get(piece);
    download?.cancelRequest(chunk, by);
    if (download?.senders.size === 0 && !download.pending) this.drop(piece);
  }

  /** Abandons a download, and discards its chunks. */
  drop(piece: number): void {
    const download = this.#downloads.get(piece);
    if (!download) return;
    this.#downloads.delete(piece);
    this.#unverifiedBytes -= download.length;
    this.#update(piece);
  }

  /** All bytes of the piece have arrived and are being verified. `senders` is empty for the origin. */
  beginVerification(piece: number, senders: Verification["senders"]): void {
    this.drop(piece);
    const bytes = this.#geometry.locate(piece).length;
    this.#verifications.set(piece, { senders, bytes });
    this.begun.add(piece);
    this.#unverifiedBytes += bytes;
  }

  /** The hash matched. Returns the piece's source; undefined if it was already available. */
  accept(piece: number): PieceSource | undefined {
    const verification = this.#endVerification(piece);
    if (!verification || this.have.has(piece)) return undefined;
    const [sender] = verification.senders;
    const source: PieceSource = sender ? { from: "peer", peer: sender } : { from: "origin" };
    this.have.add(piece);
    this.begun.add(piece);
    this.#sources.set(piece, source);
    this.#needsSingleSender.delete(piece);
    return source;
  }

  /** The hash did not match, so the piece is missing again. */
  reject(piece: number): Verification | undefined {
    const verification = this.#endVerification(piece);
    if (verification && verification.senders.size > 1) this.#needsSingleSender.add(piece);
    return verification;
  }

  /**
   * The verified piece was obtained outside the engine. False if it was already available. A verification in progress
   * still completes, because it shows whether its sender is malicious.
   */
  found(piece: number): boolean {
    if (this.have.has(piece)) return false;
    this.drop(piece);
    this.have.add(piece);
    this.begun.add(piece);
    this.#needsSingleSender.delete(piece);
    return true;
  }

  /** The store no longer has an available piece. */
  lose(piece: number): void {
    this.have.delete(piece);
    this.#update(piece);
    this.#sources.delete(piece);
  }

  /** The lowest piece that is being downloaded or verified; `Infinity` without any. */
  get firstInProgress(): number {
    return Math.min(...this.#downloads.keys(), ...this.#verifications.keys());
  }

  /** The window of a growing content has moved. */
  slide(): void {
    const { first, end } = this.#geometry;
    this.have.slide(first, end);
    this.begun.slide(first, end);
    for (const piece of this.#sources.keys()) if (piece < first) this.#sources.delete(piece);
    for (const piece of this.#needsSingleSender) if (piece < first) this.#needsSingleSender.delete(piece);
  }

  #endVerification(piece: number): Verification | undefined {
    const verification = this.#verifications.get(piece);
    if (!verification) return undefined;
    this.#verifications.delete(piece);
    this.#unverifiedBytes -= verification.bytes;
    this.#update(piece);
    return verification;
  }

  #update(piece: number): void {
    if (!this.have.has(piece) && !this.#verifications.has(piece) && !this.#downloads.has(piece))
      this.begun.delete(piece);
  }
}

/** A piece that is being verified. */
export interface Verification {
  /** The peers that sent it; empty for the origin. */
  readonly senders: ReadonlySet<PeerId>;
  readonly bytes: number;
}

/** A piece that is being downloaded from peers: its chunks, and the requests for them. */
export class Download {
  readonly length: number;
  readonly chunkCount: number;
  /** The peers that sent chunks. Usually one, so that a corrupt piece identifies its sender. */
  readonly senders = new Set<PeerId>();
  /** When the peer of the latest request is expected to have sent all of it. */
  expectedAt = Number.POSITIVE_INFINITY;
  readonly #chunkBytes: number;
  readonly #chunks: (Payload | undefined)[] = [];
  /** The peer of each pending request, by chunk. */
  readonly #requests = new Map<number, PeerId>();
  /** Chunks that have not arrived. */
  #left: number;
  /** Chunks that have neither arrived nor been requested. */
  #open: number;

  constructor(length: number, chunkBytes: number) {
    this.length = length;
    this.#chunkBytes = chunkBytes;
    this.chunkCount = Math.ceil(length / chunkBytes);
    this.#left = this.chunkCount;
    this.#open = this.chunkCount;
  }

  get complete(): boolean {
    return this.#left === 0;
  }

  /** The chunks that have arrived, in order. */
  get parts(): readonly Payload[] {
    return this.#chunks.filter((chunk): chunk is Payload => chunk !== undefined);
  }

  chunkLength(chunk: number): number {
    return Math.min(this.#chunkBytes, this.length - chunk * this.#chunkBytes);
  }

  chunkOffset(chunk: number): number {
    return chunk * this.#chunkBytes;
  }

  /** The chunk with exactly these bytes; undefined for a request of an earlier download with another chunk size. */
  chunkAt({ offset, length }: { readonly offset: number; readonly length: number }): number | undefined {
    const chunk = offset / this.#chunkBytes;
    return Number.isInteger(chunk) && this.chunkLength(chunk) === length ? chunk : undefined;
  }

  /** Approximately how many bytes have neither arrived nor been requested. */
  get openBytes(): number {
    return Math.min(this.length, this.#open * this.#chunkBytes);
  }

  has(chunk: number): boolean {
    return this.#chunks[chunk] !== undefined;
  }

  isRequested(chunk: number): boolean {
    return this.#requests.has(chunk);
  }

  /** Only for a chunk that has neither arrived nor been requested. */
  request(chunk: number, peer: PeerId): void {
    this.#open--;
    this.#requests.set(chunk, peer);
  }

  /** The peer will not respond to the request. */
  cancelRequest(chunk: number, peer: PeerId): void {
    if (this.#requests.get(chunk) !== peer) return;
    this.#requests.delete(chunk);
    if (!this.has(chunk)) this.#open++;
  }

  cancelRequests(peer: PeerId): void {
    for (let chunk = 0; chunk < this.chunkCount; chunk++) this.cancelRequest(chunk, peer);
  }

  /** Stores a chunk. False if it has the wrong length or is a duplicate. */
  receive(chunk: number, data: Payload, from: PeerId): boolean {
    if (chunk < 0 || chunk >= this.chunkCount || this.has(chunk)) return false;
    if (data.byteLength !== this.chunkLength(chunk)) return false;
    if (!this.isRequested(chunk)) this.#open--;
    this.#chunks[chunk] = data;
    this.#left--;
    this.senders.add(from);
    this.cancelRequest(chunk, from);
    return true;
  }

  /** True while any peer is expected to send a chunk. */
  get pending(): boolean {
    return this.#requests.size > 0;
  }

  /** True while this peer is expected to send a chunk. */
  hasRequestsTo(peer: PeerId): boolean {
    return [...this.#requests.values()].includes(peer);
  }

  /** True while there are chunks that have neither arrived nor been requested. */
  get open(): boolean {
    return this.#open > 0;
  }

  /**
   * True if another of the chosen peers has sent chunks or has a pending request. A peer that has sent chunks itself
   * may continue even if others have too; otherwise each would wait for the others.
   */
  takenByAnother(peer: PeerId, chosen: (other: PeerId) => boolean): boolean {
    if (!this.senders.has(peer)) for (const sender of this.senders) if (chosen(sender)) return true;
    return [...this.#requests.values()].some((other) => other !== peer && chosen(other));
  }
}
