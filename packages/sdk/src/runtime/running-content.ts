import type { ContentId } from "../base/ids.ts";
import { type Bitfield, emptyBitfield } from "../content/bitfield.ts";
import type { Geometry } from "../content/geometry.ts";
import type { Engine, PeerReport } from "../engine/engine.ts";
import type { Input } from "../engine/io.ts";
import type { PieceRun } from "../protocol/piece-run.ts";
import type { StoredSegments } from "./stored-segments.ts";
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
  /**
   * Keeps a video segment beyond the memory cache. With `cachedUrl` the HTTP cache has it, and it is offered to peers from there.
   * Otherwise its pieces are stored as one record, if the engine has them all.
   */
  keepSegment(resource: number, cachedUrl?: string): void;
  /** Leaves the swarm. The store keeps the pieces. */
  close(): void;
}

interface LocalContentParts {
  readonly content: ContentId;
  readonly geometry: Geometry;
  readonly pieces: VerifiedPieces;
  readonly segments: StoredSegments;
  /** The pieces that an earlier visit stored. */
  readonly stored: readonly number[];
  readonly engine: Pick<Engine, "have" | "copies">;
  readonly input: (input: Input) => void;
  readonly peers: () => readonly PeerReport[];
  readonly onClose: () => void;
}

/** A content of a `LocalEngine`. */
export type LocalContent = ReturnType<typeof localContent>;

export function localContent(parts: LocalContentParts) {
  const { content, geometry, pieces, segments, stored, engine, input, onClose } = parts;
  const has = (piece: number) => engine.have(content)?.has(piece) ?? false;

  const hadOf = (resource: number) =>
    geometry.hasResource(resource) ? piecesIn(geometry.piecesOf(resource)).filter(has) : [];
  const reportMissing = async (had: readonly number[]) => {
    for (const piece of await pieces.missing(had)) input({ type: "lost", content, piece });
  };

  // Browsers clear storage as a whole. Detected one by one, each lost piece would cost an origin request.
  pieces.onLost = async (lost) => {
    if (geometry.has(lost)) await reportMissing(hadOf(geometry.resourceOf(lost)));
  };

  return {
    ...parts,
    unsaved: pieces.unsaved,
    has,
    /** Undefined before `start`. */
    get have(): Bitfield | undefined {
      return engine.have(content);
    },
    start(host?: string): void {
      const have = emptyBitfield(geometry);
      for (const piece of stored) have.add(piece);
      input({ type: "content-added", content, geometry, have, host });
    },
    async offered(run?: PieceRun): Promise<ReadonlySet<number>> {
      const all = piecesIn(run ?? { first: geometry.first, count: geometry.end - geometry.first });
      return new Set(all.filter((piece) => engine.copies(content, piece) > 0));
    },
    async adopt(piece: number, bytes: Uint8Array): Promise<boolean> {
      const data = geometry.has(piece) && (await pieces.verify(piece, [bytes]));
      if (!data || has(piece)) return false;
      input({ type: "found", content, piece, data });
      // A closed engine ignores inputs.
      if (!has(piece)) return false;
      await pieces.unsaved.room();
      return true;
    },
    keepSegment(resource: number, cachedUrl?: string): void {
      if (!geometry.hasResource(resource)) return;
      const all = piecesIn(geometry.piecesOf(resource));
      const offer = () => {
        for (const piece of all)
          if (geometry.has(piece) && !has(piece)) input({ type: "found", content, piece });
      };
      if (cachedUrl) {
        segments.addCached(resource, cachedUrl);
        return offer();
      }
      // A page may have stored it after the engine has read the store's index.
      segments
        .save(resource, (piece) => pieces.read(piece))
        .then((isStored) => isStored && offer())
        .catch(() => undefined);
    },
    /** Stops offering the segments that the store has lost. One that is still in memory is checked again at the next call. */
    async dropEvicted(): Promise<void> {
      const evicted = await segments.evicted();
      if (evicted.length === 0) return;
      await reportMissing(evicted.flatMap(hadOf));
      for (const resource of evicted) if (hadOf(resource).length === 0) segments.forget(resource);
    },
    close(): void {
      input({ type: "content-removed", content });
      onClose();
      void pieces.unsaved.flush();
    },
  };
}

function piecesIn({ first, count }: PieceRun): number[] {
  return Array.from({ length: count }, (_, at) => first + at);
}
