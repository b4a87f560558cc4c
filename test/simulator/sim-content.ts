import { toHex } from "#sdk/base/bytes.ts";
import { type ContentId, parseContentId } from "#sdk/base/ids.ts";
import { Geometry } from "#sdk/content/geometry.ts";
import { HASH_BYTES, MIN_PIECE_BYTES } from "#sdk/content/limits.ts";
import { pieceBytesFor, pieceCount, type Resource } from "#sdk/content/manifest.ts";
import { syncSha256 } from "#sdk/platform/sync-sha256.ts";
import { interned } from "./interned.ts";

/** A stand-in for content bytes: how many, of which piece, and whether they match the manifest. */
export interface Token {
  readonly byteLength: number;
  readonly content: ContentId;
  readonly piece: number;
  /** First byte within the piece. */
  readonly offset: number;
  readonly good: boolean;
}

export interface SimContent {
  readonly content: ContentId;
  readonly geometry: Geometry;
  /** False: only peers have it. */
  readonly origin?: boolean;
}

/** A content whose resources have these sizes; `number` tells contents apart. */
export function simContent(number: number, sizes: readonly number[], pieceBytes?: number): SimContent {
  const resources = sizes.map((sizeBytes, index) =>
    resourceOf(`file-${index}`, { sizeBytes, pieceBytes: pieceBytes ?? pieceBytesFor(sizeBytes) }),
  );
  return { content: contentNo(number), geometry: new Geometry({ base: undefined, resources }) };
}

/** A live content: segments are published one after the other. */
export interface LiveContent extends SimContent {
  /**
   * A further segment of so many pieces, after so many numbers that belong to none; returns its resource. The engine is
   * to be told that the content grew.
   */
  publish(pieces: number, gap?: number): number;
}

/** A live content, of which nothing was published yet, whose next piece is `first`; a piece is one chunk. */
export function liveContent(number: number, first = 0): LiveContent {
  const live = { stream: "A".repeat(22) };
  const geometry = new Geometry({ base: undefined, live, resources: [] });
  let next = first;
  return {
    content: contentNo(number),
    geometry,
    publish(pieces, gap = 0) {
      const firstPiece = next + gap;
      next = firstPiece + pieces;
      const shape = { sizeBytes: pieces * MIN_PIECE_BYTES, pieceBytes: MIN_PIECE_BYTES };
      geometry.grow({
        base: undefined,
        live,
        resources: [{ ...resourceOf(`${firstPiece}.ts`, shape), firstPiece }],
      });
      return geometry.indices.end - 1;
    },
  };
}

/** A segment whose Merkle root follows from its path. */
export function simSegment(path: string, sizeBytes: number): Resource {
  const root = syncSha256(new TextEncoder().encode(path));
  return { ...resourceOf(path, { sizeBytes, pieceBytes: pieceBytesFor(sizeBytes) }), root };
}

/** By Merkle root. Each chunk needs one. */
const FILE_IDS = new WeakMap<Uint8Array, ContentId>();

/** Which bytes a piece stands for. Private contents have them in common by file. */
export function bytesOf({ content, geometry }: SimContent, piece: number): Pick<Token, "content" | "piece"> {
  if (!geometry.isPrivate) return { content, piece };
  const resource = geometry.resourceOf(piece);
  const { root } = geometry.resource(resource);
  const id = FILE_IDS.get(root) ?? parseContentId(toHex(root));
  FILE_IDS.set(root, id);
  return { content: id, piece: piece - geometry.piecesOf(resource).first };
}

export function contentNo(number: number): ContentId {
  return parseContentId(interned(number.toString(16).padStart(64, "0")));
}

function resourceOf(path: string, shape: Pick<Resource, "sizeBytes" | "pieceBytes">): Resource {
  return {
    ...shape,
    path,
    mediaType: undefined,
    root: new Uint8Array(HASH_BYTES),
    hashes: new Uint8Array(HASH_BYTES * pieceCount(shape)),
  };
}

/** The simulated hash check: the parts cover the piece in order, and are not corrupt. */
export function isWhole(parts: readonly Token[], content: SimContent, piece: number): boolean {
  const expected = bytesOf(content, piece);
  let at = 0;
  for (const part of parts) {
    if (part.content !== expected.content || part.piece !== expected.piece) return false;
    if (part.offset !== at || !part.good) return false;
    at += part.byteLength;
  }
  return at === content.geometry.locate(piece).length;
}
