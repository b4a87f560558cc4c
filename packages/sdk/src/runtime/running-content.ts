import type { ContentId } from "../base/ids.ts";
import { type Bitfield, emptyBitfield } from "../content/bitfield.ts";
import type { Geometry } from "../content/geometry.ts";
import type { Engine, PeerReport } from "../engine/engine.ts";
import type { Input } from "../engine/io.ts";
import type { PieceRun } from "../protocol/piece-run.ts";
import type { SaveQueue, VerifiedPieces } from "./verified-pieces.ts";

/** One content of a `RunningEngine`. Piece numbers are those of this content. */
export interface RunningContent {
  /** Joins the swarm, with what an earlier visit stored. With the `host` of its files, also some of their swarms. */
  start(host?: string): void;
  readonly input: (input: Input) => void;
  readonly pieces: Pick<VerifiedPieces, "read" | "readForPage" | "used">;
  readonly unsaved: Pick<SaveQueue, "pieces">;
  has(piece: number): boolean;
  /** The engine's connected peers, whichever content they have. */
  peers(): readonly PeerReport[];
  /** The pieces that connected peers have, of a run or of all. */
  offered(run?: PieceRun): Promise<ReadonlySet<number>>;
  /**
   * Takes ownership of the bytes, and imports them; true if they are the piece and it was new. Applies backpressure.
   */
  adopt(piece: number, bytes: Uint8Array): Promise<boolean>;
  /** Leaves the swarm. The store keeps the pieces. */
  close(): void;
}

interface LocalContentParts {
  readonly content: ContentId;
  readonly geometry: Geometry;
  readonly pieces: VerifiedPieces;
  /** The pieces that an earlier visit stored. */
  readonly stored: readonly number[];
  readonly engine: Pick<Engine, "have" | "copies">;
  readonly input: (input: Input) => void;
  readonly peers: () => readonly PeerReport[];
  readonly onClose: () => void;
}

/** A content of a `LocalEngine`. */
export class LocalContent implements RunningContent {
  readonly geometry: Geometry;
  readonly stored: readonly number[];
  readonly pieces: VerifiedPieces;
  readonly unsaved: SaveQueue;
  readonly input: (input: Input) => void;
  readonly peers: () => readonly PeerReport[];
  readonly #parts: LocalContentParts;

  constructor(parts: LocalContentParts) {
    this.#parts = parts;
    this.geometry = parts.geometry;
    this.stored = parts.stored;
    this.pieces = parts.pieces;
    this.unsaved = parts.pieces.unsaved;
    this.input = parts.input;
    this.peers = parts.peers;
    this.pieces.onLost = (piece) => this.#findLost(piece);
  }

  start(host?: string): void {
    const { content, geometry, stored } = this.#parts;
    const have = emptyBitfield(geometry);
    for (const piece of stored) have.add(piece);
    this.input({ type: "content-added", content, geometry, have, host });
  }

  /** Undefined before `start`. */
  get have(): Bitfield | undefined {
    return this.#parts.engine.have(this.#parts.content);
  }

  has(piece: number): boolean {
    return this.have?.has(piece) ?? false;
  }

  async offered(run?: PieceRun): Promise<ReadonlySet<number>> {
    const { content, geometry, engine } = this.#parts;
    const pieces = new Set<number>();
    const { first, count } = run ?? { first: geometry.first, count: geometry.end - geometry.first };
    for (let piece = first; piece < first + count; piece++)
      if (engine.copies(content, piece) > 0) pieces.add(piece);
    return pieces;
  }

  async adopt(piece: number, bytes: Uint8Array): Promise<boolean> {
    const { content, geometry } = this.#parts;
    const data = geometry.has(piece) && (await this.pieces.verify(piece, [bytes]));
    if (!data || this.has(piece)) return false;
    this.input({ type: "found", content, piece, data });
    // A closed engine ignores inputs.
    if (!this.has(piece)) return false;
    await this.unsaved.room();
    return true;
  }

  close(): void {
    this.input({ type: "content-removed", content: this.#parts.content });
    this.#parts.onClose();
    void this.unsaved.flush();
  }

  /** Browsers clear storage as a whole. Detected one by one, each lost piece would cost an origin request. */
  async #findLost(lost: number): Promise<void> {
    const { content, geometry } = this.#parts;
    if (!geometry.has(lost)) return;
    const { first, count } = geometry.piecesOf(geometry.resourceOf(lost));
    const had = Array.from({ length: count }, (_, at) => first + at).filter((piece) => this.has(piece));
    for (const piece of await this.pieces.missing(had)) this.input({ type: "lost", content, piece });
  }
}
