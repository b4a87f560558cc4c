import { concatBytes } from "../../base/bytes.ts";
import { matchesHash } from "../../bodies/piece-verifier.ts";
import { bodyOf } from "../../client/http.ts";
import { contentEncoding } from "../../platform/origin/responses.ts";
import type { ListedFile } from "./listed-files.ts";

/**
 * Whether a response brings a compressed file, such as `model.gz`, as it is stored. CORS hides Content-Encoding, so the first
 * piece's hash decides.
 */
export async function isStoredForm(response: Response, stored: ListedFile): Promise<boolean> {
  if (response.status !== 200 || contentEncoding(response.headers)) return false;
  const length = Math.min(stored.pieceBytes, stored.sizeBytes);
  let start: Uint8Array = new Uint8Array();
  for await (const chunk of bodyOf(response.clone())) {
    start = concatBytes([start, chunk]);
    if (start.byteLength >= length) break;
  }
  return matchesHash(stored, 0, start.subarray(0, length));
}
