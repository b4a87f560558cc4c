import { LRUCache } from "lru-cache";
import { TokenBucket } from "../admission/rate-limits.ts";
import { METRICS_FORBIDDEN, mayReadMetrics } from "../monitoring/metrics.ts";

const SECONDS_PER_GUESS = 10;
const GUESSES = { perSecond: 1 / SECONDS_PER_GUESS, burst: 10 };
const MAX_ADDRESSES = 10_000;
/** Such a token needs no limit, with which anybody who shares the operator's address could lock the operator out. */
const UNGUESSABLE_LENGTH = 32;

const TOO_MANY_GUESSES = {
  status: 429,
  body: { code: "too-many-wrong-tokens" },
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

  get isSet(): boolean {
    return this.#token !== undefined;
  }

  /** Undefined when the Authorization header has the token, or when no token is set. */
  refusal(
    authorization: string | undefined,
    address: string,
  ): typeof METRICS_FORBIDDEN | typeof TOO_MANY_GUESSES | undefined {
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
