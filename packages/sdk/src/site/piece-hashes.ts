import { equalBytes } from "../base/bytes.ts";
import { HASH_BYTES } from "../content/limits.ts";
import type { ListedFile } from "./service-worker/listed-files.ts";

type Hashed = Pick<ListedFile, "hashes">;

/** The SHA-256 that a piece must have. */
export function hashOf({ hashes }: Hashed, piece: number): Uint8Array {
  return hashes.subarray(piece * HASH_BYTES, (piece + 1) * HASH_BYTES);
}

export async function matchesHash(listed: Hashed, piece: number, bytes: Uint8Array): Promise<boolean> {
  const digest = await crypto.subtle.digest("SHA-256", bytes as Uint8Array<ArrayBuffer>);
  return equalBytes(new Uint8Array(digest), hashOf(listed, piece));
}
