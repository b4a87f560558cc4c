import { MIB } from "../../base/bytes.ts";
import { second } from "../../base/time.ts";
import type { ByteRange } from "../responses/response.ts";

/**
 * A cancelled response loses what is in flight and in buffers, about a megabyte on a home connection. Within their deadline, peers make
 * up for that only in a rest for which the origin needs this long.
 */
const WORTH_CANCELLING_MS = 2.5 * second;

/** A faster response comes from the HTTP cache, or over a link to which peers would add little. */
export const MAX_BYTES_PER_SECOND = 25 * MIB;

/** A peer that has only a part of a file is worth it too. The engine requests what peers lack from the origin. */
const NEEDED_BYTES = 8 * MIB;

/**
 * The bytes that peers must have before the origin's response is cancelled; undefined if it stays, whatever they have. `rest`:
 * what it has still to send. `bytesPerSecond`: its rate, or 0 where the site trades time for savings. `url`: a query may be a signature
 * that a second request is refused with, so peers then need all of the rest.
 */
export function neededFromPeers(rest: ByteRange, bytesPerSecond: number, url: string): ByteRange | undefined {
  const restMs = ((rest.end - rest.start) * second) / bytesPerSecond;
  if (bytesPerSecond >= MAX_BYTES_PER_SECOND || !(restMs >= WORTH_CANCELLING_MS)) return undefined;
  return url.includes("?") ? rest : { start: rest.start, end: Math.min(rest.end, rest.start + NEEDED_BYTES) };
}
