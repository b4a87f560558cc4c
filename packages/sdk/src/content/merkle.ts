import { concatBytes } from "../base/bytes.ts";
import { HASH_BYTES } from "./limits.ts";

/** SHA-256: 32 bytes from any number of bytes. */
type Sha256 = (bytes: Uint8Array) => Promise<Uint8Array>;

/**
 * The root of the binary SHA-256 tree over piece hashes. As in the piece layers of BEP 52, a row of odd length is
 * padded: the lowest with a zero hash, each one above with the hash of two paddings. One hash is its own root; the root
 * of none is the zero hash.
 */
export async function merkleRoot(hashes: Uint8Array, sha256: Sha256): Promise<Uint8Array> {
  let row: Uint8Array[] = [];
  for (let at = 0; at < hashes.byteLength; at += HASH_BYTES) row.push(hashes.subarray(at, at + HASH_BYTES));
  if (row.length === 0) return new Uint8Array(HASH_BYTES);
  let padding: Uint8Array = new Uint8Array(HASH_BYTES);
  while (row.length > 1) {
    const above: Promise<Uint8Array>[] = [];
    for (let i = 0; i < row.length; i += 2)
      above.push(sha256(concatBytes([row[i] as Uint8Array, row[i + 1] ?? padding])));
    above.push(sha256(concatBytes([padding, padding])));
    // In parallel, because browsers compute each digest on another thread.
    row = await Promise.all(above);
    padding = row.pop() as Uint8Array;
  }
  return row[0] as Uint8Array;
}
