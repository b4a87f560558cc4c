import { MIB } from "../base/bytes.ts";
import { second } from "../base/time.ts";

/**
 * A cancelled response loses what is in flight and in buffers, about a megabyte on a home connection. Within their deadline, peers make
 * up for that only in a rest for which the origin needs this long.
 */
const WORTH_CANCELLING_MS = 2.5 * second;

/** A faster response comes from the HTTP cache, or over a link to which peers would add little. */
export const MAX_BYTES_PER_SECOND = 25 * MIB;

/**
 * Whether the origin's response is cancelled if the store and peers have all of its rest. A part is not enough: a second request
 * may get an error, or another version of the file. `bytesPerSecond`: its rate, or 0 where the site trades time for savings.
 */
export function isWorthCancelling(restBytes: number, bytesPerSecond: number): boolean {
  return (
    bytesPerSecond < MAX_BYTES_PER_SECOND && (restBytes * second) / bytesPerSecond >= WORTH_CANCELLING_MS
  );
}
