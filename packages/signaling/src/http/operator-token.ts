import { createHash, timingSafeEqual } from "node:crypto";
import { LRUCache } from "lru-cache";
import { TokenBucket } from "../admission/rate-limits.ts";
import type { HttpRequest, HttpResponse } from "../ports.ts";

const SECONDS_PER_GUESS = 10;
const GUESSES = { perSecond: 1 / SECONDS_PER_GUESS, burst: 10 };
const MAX_ADDRESSES = 10_000;
/** Such a token needs no limit, with which anybody who shares the operator's address could lock the operator out. */
const UNGUESSABLE_LENGTH = 32;

const TOO_MANY_GUESSES = {
  status: 429,
  body: { code: "too-many-wrong-tokens" }, // This address has sent too many wrong tokens. Wait 10 s, then send the right one.
  headers: { "retry-after": String(SECONDS_PER_GUESS) },
} as const;

/** The option `metricsToken`, with one limit on wrong guesses for all the paths that it protects. */
export class OperatorToken {
  readonly #token: string | undefined;
  readonly #now: () => number;
  readonly #guesses = new LRUCache<string, TokenBucket>({ maxSize: MAX_ADDRESSES, sizeCalculation: () => 1 });

  constructor(token: string | undefined, now: () => number) {
    this.#token = token;
    this.#now = now;
  }

  /** Undefined when the Authorization header has the token, or when no token is set. */
  refusal({ headers: { authorization }, address }: HttpRequest): HttpResponse | undefined {
    if (this.#token === undefined) return undefined;
    if (this.#token.length >= UNGUESSABLE_LENGTH)
      return mayReadMetrics(authorization, this.#token) ? undefined : METRICS_FORBIDDEN;
    // No guess. Any page can make the operator's browser send such requests, which must not lock the operator out.
    if (authorization === undefined) return METRICS_FORBIDDEN;
    const guesses = this.#guesses.get(address) ?? new TokenBucket(GUESSES);
    // The right token is refused too: otherwise the response would still tell right from wrong.
    if (!guesses.has(this.#now())) return TOO_MANY_GUESSES;
    if (mayReadMetrics(authorization, this.#token)) return undefined;
    guesses.take(this.#now());
    this.#guesses.set(address, guesses);
    return METRICS_FORBIDDEN;
  }
}

const BEARER = /^Bearer +(\S+)$/i;

/** Whether a request with this Authorization header may read `/metrics`. Takes the same time for every wrong token. */
export function mayReadMetrics(authorization: string | undefined, token: string): boolean {
  const given = BEARER.exec(authorization ?? "")?.[1];
  return given !== undefined && timingSafeEqual(digest(given), digest(token));
}

/** The response to other requests (RFC 6750 §3). */
export const METRICS_FORBIDDEN = {
  status: 401,
  body: { code: "unauthorized" }, // `/metrics` or `/status.json` requires a token. Send `metricsToken` as a bearer token.
  headers: { "www-authenticate": 'Bearer realm="rivulet-signal"' },
} as const;

/** `timingSafeEqual` needs buffers of the same length. */
function digest(text: string): Buffer {
  return createHash("sha256").update(text).digest();
}
