import { concatBytes } from "../../base/bytes.ts";
import { RivuletError } from "../../base/errors.ts";
import { second } from "../../base/time.ts";

const BATCH_INTERVAL_MS = 0.2 * second;
const MAX_BATCH_HASHES = 512;

/** Joins piece hashes into the batches of `ShareSource.hashes`: the first immediately, then a few a second. */
export async function* inBatches(source: AsyncIterable<readonly Uint8Array[]>, signal: AbortSignal) {
  const batch: Uint8Array[] = [];
  let sentAt = Number.NEGATIVE_INFINITY;
  for await (const hashes of source) {
    if (signal.aborted) throw new RivuletError("aborted", "Hashing was stopped.");
    batch.push(...hashes);
    if (performance.now() - sentAt < BATCH_INTERVAL_MS && batch.length < MAX_BATCH_HASHES) continue;
    yield concatBytes(batch.splice(0));
    sentAt = performance.now();
  }
  if (batch.length > 0) yield concatBytes(batch);
}
