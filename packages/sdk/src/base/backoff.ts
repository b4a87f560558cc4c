import type { Random } from "./random.ts";

interface Backoff {
  /** The longest delay before the first retry. It doubles with each retry, up to `maxMs`. */
  readonly firstMs: number;
  readonly maxMs: number;
  /** The server's Retry-After. It gets jitter too, because all clients may have received the same value. */
  readonly retryAfterMs?: number;
}

/** Exponential backoff with equal jitter: half of the delay is fixed, half is random. `retries` starts at 0. */
export function backoffDelayMs(retries: number, backoff: Backoff, random: Pick<Random, "next">): number {
  const { firstMs, maxMs, retryAfterMs = 0 } = backoff;
  const half = Math.min(maxMs, firstMs * 2 ** retries) / 2;
  return Math.max(half, retryAfterMs) + half * random.next();
}
