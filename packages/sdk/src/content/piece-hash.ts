import { concatBytes, equalBytes } from "../base/bytes.ts";
import type { Geometry } from "./geometry.ts";
import type { Resource } from "./manifest.ts";

/** The UnixFS types that importers give a leaf: File in a balanced DAG, Raw in a trickle DAG. */
const LEAF_TYPES = [2, 0];

/** True if these are the piece's bytes. */
export async function matchesPiece(
  bytes: Uint8Array,
  { geometry, piece }: { readonly geometry: Geometry; readonly piece: number },
  sha256: (bytes: Uint8Array) => Promise<Uint8Array>,
): Promise<boolean> {
  if (bytes.byteLength !== geometry.length(piece)) return false;
  const { dagPb } = geometry.resource(geometry.resourceOf(piece));
  return matchesPieceHash(bytes, { hash: geometry.hash(piece), dagPb }, sha256);
}

/** True if `hash` is the hash that the resource's manifest has for a piece with these bytes. */
export async function matchesPieceHash(
  bytes: Uint8Array,
  { hash, dagPb }: Pick<Resource, "dagPb"> & { readonly hash: Uint8Array },
  sha256: (bytes: Uint8Array) => Promise<Uint8Array>,
): Promise<boolean> {
  if (!dagPb) return equalBytes(await sha256(bytes), hash);
  for (const type of LEAF_TYPES) {
    const [before, after] = leafEnvelope(bytes.byteLength, type);
    if (equalBytes(await sha256(concatBytes([before, bytes, after])), hash)) return true;
  }
  return false;
}

/** The size of the dag-pb leaf that holds this many bytes of a file. */
export function leafBlockBytes(sizeBytes: number): number {
  const [before, after] = leafEnvelope(sizeBytes, 0);
  return before.byteLength + sizeBytes + after.byteLength;
}

/**
 * What surrounds a file's bytes in a dag-pb leaf. The lengths are varints.
 *
 *   0a | length of the rest | 08 type | 12 size | the bytes | 18 size
 */
function leafEnvelope(sizeBytes: number, type: number): [before: Uint8Array, after: Uint8Array] {
  const size = varint(sizeBytes);
  const [head, tail] = [
    [0x08, type, 0x12, ...size],
    [0x18, ...size],
  ];
  return [
    Uint8Array.of(0x0a, ...varint(head.length + sizeBytes + tail.length), ...head),
    Uint8Array.from(tail),
  ];
}

function varint(value: number): number[] {
  return value < 128 ? [value] : [128 + (value % 128), ...varint(Math.floor(value / 128))];
}
