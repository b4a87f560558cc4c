import { get, type UseStore } from "idb-keyval";
import type { IndexEntry } from "./indexeddb-records.ts";

/** Where a piece is that has no record of its own: bytes [start, end) of a complete file's record. */
export type PieceLocation = readonly [key: string, start: number, end: number];

/** The pieces of the complete files among these index records, by hash. */
export function locatePieces(entries: Iterable<readonly [string, IndexEntry]>): Map<string, PieceLocation> {
  const locations = new Map<string, PieceLocation>();
  for (const [key, { file }] of entries)
    file?.hashes.forEach((hash, at) => {
      locations.set(hash, [key, at * file.pieceBytes, (at + 1) * file.pieceBytes]);
    });
  return locations;
}

/**
 * The bytes are not verified.
 * @throws if the record is gone, or cannot be read.
 */
export async function readJoinedPiece(
  [key, start, end]: PieceLocation,
  store: UseStore,
): Promise<Uint8Array> {
  const blob = (await get(key, store)) as Blob;
  return new Uint8Array(await blob.slice(start, end).arrayBuffer());
}
