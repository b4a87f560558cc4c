import { MIB } from "../../base/bytes.ts";
import { lastOf } from "../../base/compat.ts";
import { SMALL_RESOURCE_BYTES } from "../../engine/options.ts";
import type { RunningContent } from "../../runtime/running-content.ts";
import type { ManifestIndex } from "../manifest/manifest-index.ts";
import type { ByteRange } from "../response.ts";
import type { ManifestStatistics } from "../stats/manifest-statistics.ts";
import { PartialPieces } from "./partial-pieces.ts";

/** So much goes to the engine worker in one message. */
const BATCH_BYTES = 1 * MIB;

interface AdoptionParts {
  readonly manifest: ManifestIndex;
  readonly engine: Pick<RunningContent, "has" | "peers" | "offered" | "adopt" | "pieces" | "unsaved">;
  readonly statistics: ManifestStatistics;
  /** The resource that the manifest lists under a URL. */
  readonly find: (url: string) => number | undefined;
}

/** Verified bytes of a resource, from byte `offset` on. They must not be changed. */
interface Unsaved {
  readonly url: string;
  readonly offset: number;
  readonly bytes: Uint8Array;
}

/** How much of a byte range is available without the origin: from the store, or from connected peers. */
export type Availability = "none" | "some" | "all";

/** Bytes of listed resources that bypass `fetch`: those that the browser, a Service Worker or another tab loaded. */
export class Adoption {
  readonly #parts: AdoptionParts;
  readonly #partial = new PartialPieces();

  constructor(parts: AdoptionParts) {
    this.#parts = parts;
  }

  /** Verifies and stores the new pieces that these bytes complete. Returns their total size in bytes. */
  async adopt(url: string, bytes: Uint8Array, offset: number): Promise<number> {
    const resource = this.#parts.find(url);
    return resource === undefined ? 0 : this.adoptPieces(resource, bytes, offset);
  }

  /** As `adopt`, for a resource. */
  async adoptPieces(resource: number, bytes: Uint8Array, offset: number): Promise<number> {
    const { manifest, engine } = this.#parts;
    const { geometry } = manifest;
    const assemble = (piece: number | undefined) => {
      // A live stream may have dropped the piece meanwhile.
      if (piece === undefined || !geometry.has(piece) || engine.has(piece)) return undefined;
      const span = geometry.locate(piece);
      const at = span.offset - offset;
      const part = {
        bytes: bytes.subarray(Math.max(0, at), at + span.length),
        offset: Math.max(0, -at),
        length: span.length,
      };
      // A copy, because the caller may change the bytes while they are being hashed.
      return this.#partial.add(piece, part);
    };
    if (!geometry.hasResource(resource)) return 0;
    const pieces = this.#piecesIn(resource, offset, offset + bytes.byteLength);
    const batch = Math.ceil(BATCH_BYTES / geometry.resource(resource).pieceBytes);
    // Immediately, because a player's next request continues in this piece.
    const last = assemble(lastOf(pieces));
    if (!(await manifest.hasValidHashes(resource))) return 0;
    const adopt = async (piece: number) => {
      const whole = piece === lastOf(pieces) ? last : assemble(piece);
      const length = whole?.byteLength ?? 0;
      return whole && (await engine.adopt(piece, whole)) ? length : 0;
    };
    let adoptedBytes = 0;
    for (let at = 0; at < pieces.length; at += batch)
      for (const length of await Promise.all(pieces.slice(at, at + batch).map(adopt))) adoptedBytes += length;
    return adoptedBytes;
  }

  /** See `PartialPieces.firstRun`. */
  partOf(piece: number): ReturnType<PartialPieces["firstRun"]> {
    return this.#parts.engine.has(piece) ? undefined : this.#partial.firstRun(piece);
  }

  async availability(url: string, start: number, end: number): Promise<Availability> {
    const { manifest, engine, statistics, find } = this.#parts;
    const resource = find(url);
    if (resource === undefined) return "none";
    // A small resource is never requested from peers.
    const isSmall = manifest.resource(resource).sizeBytes <= SMALL_RESOURCE_BYTES;
    const offered = isSmall
      ? new Set()
      : await engine.offered(manifest.geometry.piecesIn(resource, start, end));
    const pieces = this.#piecesIn(resource, start, end);
    const { length } = pieces.filter((piece) => offered.has(piece) || engine.has(piece));
    // The Service Worker now loads the range itself.
    if (length < pieces.length && engine.peers().length > 0) statistics.requested(resource, "not-on-peers");
    return length === 0 ? "none" : length < pieces.length ? "some" : "all";
  }

  /** Verified pieces that the store has not confirmed yet. */
  unsaved(): Unsaved[] {
    const { manifest, engine } = this.#parts;
    const { geometry } = manifest;
    return [...engine.unsaved.pieces]
      .filter(([piece]) => geometry.has(piece))
      .map(([piece, { bytes }]) => {
        const { resource, offset } = geometry.locate(piece);
        return { url: manifest.listedUrl(resource), offset, bytes };
      });
  }

  /** Counts bytes [start, end) of a resource that reached a page from the store or the origin without this session. */
  used(url: string, { start, end }: ByteRange, from: "store" | "origin", wireBytes: number): void {
    const { engine, statistics, find } = this.#parts;
    const resource = find(url);
    if (resource === undefined) return;
    if (from === "origin") return statistics.bypassed(resource, { plainBytes: end - start, wireBytes });
    statistics.delivered({ resource, bytes: end - start, source: { from } });
    engine.pieces.used(this.#piecesIn(resource, start, end));
  }

  #piecesIn(resource: number, start: number, end: number): number[] {
    const { geometry } = this.#parts.manifest;
    const { first, count } = geometry.piecesIn(resource, Math.max(0, start), end);
    return Array.from({ length: count }, (_, at) => first + at);
  }
}
