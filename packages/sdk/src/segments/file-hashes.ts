import { concatBytes } from "../base/bytes.ts";
import { type FileHashes, pieceBytesFor } from "../content/manifest.ts";
import { merkleRoot } from "../content/merkle.ts";
import type { Hasher } from "../engine/ports.ts";

/** As the manifest service hashes it. */
export async function hashFile(bytes: Uint8Array, hasher: Hasher): Promise<FileHashes> {
  const sizeBytes = bytes.byteLength;
  return fileOf({ sizeBytes, pieces: await hashPieces(bytes, pieceBytesFor(sizeBytes), hasher) }, hasher);
}

/** `pieces`: the hash of each. */
export async function fileOf(
  { sizeBytes, pieces }: { readonly sizeBytes: number; readonly pieces: readonly Uint8Array[] },
  hasher: Hasher,
): Promise<FileHashes> {
  const hashes = concatBytes(pieces);
  const root = await merkleRoot(hashes, hasher);
  return { sizeBytes, pieceBytes: pieceBytesFor(sizeBytes), mediaType: undefined, hashes, root };
}

export function hashPieces(bytes: Uint8Array, pieceBytes: number, hasher: Hasher): Promise<Uint8Array[]> {
  const hashes: Promise<Uint8Array>[] = [];
  for (let at = 0; at < bytes.length; at += pieceBytes)
    hashes.push(hasher(bytes.subarray(at, at + pieceBytes)));
  return Promise.all(hashes);
}
