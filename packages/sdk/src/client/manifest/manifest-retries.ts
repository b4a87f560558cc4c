import { backoffDelayMs } from "../../base/backoff.ts";
import type { RivuletError } from "../../base/errors.ts";
import { isTransientStatus } from "../../base/http.ts";
import type { Random } from "../../base/random.ts";
import { minute, second } from "../../base/time.ts";
import { parseRetryAfter } from "../../platform/origin/responses.ts";

const BACKOFF = { firstMs: second, maxMs: minute };
const MAX_RETRY_AFTER_MS = 60 * minute;

/** The Retry-After of the response that caused an error; 0 without one. */
export function retryAfterMsOf(cause: unknown): number {
  const header = cause instanceof Response ? cause.headers.get("retry-after") : null;
  return Math.min(parseRetryAfter(header, Date.now()) ?? 0, MAX_RETRY_AFTER_MS);
}

interface RetriesParts {
  readonly now: () => number;
  readonly random: Random;
  /** Loads the manifest again. `cache`: the cache mode of that request. */
  readonly retry: (cache: RequestCache) => void;
}

/**
 * Decides when a manifest that did not load is requested again. Each retry needs a request of the page since the previous
 * one began, so an idle page sends nothing.
 */
export class ManifestRetries {
  readonly #parts: RetriesParts;
  #failures = 0;
  #isNeeded = false;
  /** Undefined while an attempt runs, and after a permanent failure. */
  #next: { readonly at: number; readonly cache: RequestCache } | undefined;
  #timer: ReturnType<typeof setTimeout> | undefined;

  constructor(parts: RetriesParts) {
    this.#parts = parts;
  }

  /** The page requests something that the manifest may list. */
  needed(): void {
    this.#isNeeded = true;
    const next = this.#next;
    if (!next) return;
    this.#next = undefined;
    this.#timer = setTimeout(
      () => {
        this.#isNeeded = false;
        this.#parts.retry(next.cache);
      },
      Math.max(0, next.at - this.#parts.now()),
    );
  }

  failed({ code, cause }: RivuletError): void {
    // A malformed one may be half written, or the page that a site sends for every missing file.
    if (code !== "manifest-unreachable" && code !== "manifest-malformed") return;
    const { now, random } = this.#parts;
    const response = cause instanceof Response ? cause : undefined;
    const backoff = { ...BACKOFF, retryAfterMs: retryAfterMsOf(cause) };
    const waitMs = backoffDelayMs(this.#failures++, backoff, random);
    const mayBeCached = response ? !isTransientStatus(response.status) : code === "manifest-malformed";
    this.#next = { at: now() + waitMs, cache: mayBeCached ? "no-cache" : "default" };
    if (this.#isNeeded) this.needed();
  }

  close(): void {
    this.#next = undefined;
    clearTimeout(this.#timer);
  }
}
