import { backoffDelayMs } from "../../base/backoff.ts";
import { dropOldest } from "../../base/drop-oldest.ts";
import { RivuletError } from "../../base/errors.ts";
import type { Random } from "../../base/random.ts";
import { second } from "../../base/time.ts";
import { sleepUnlessAborted } from "../timers.ts";
import { probeCompression } from "./compression.ts";
import { marked } from "./mark.ts";
import type { Compression, FetchOutcome, Origin, OriginRequest } from "./port.ts";
import { preflightsRanges } from "./range-preflight.ts";
import {
  classifyResponse,
  contentEncoding,
  type Failure,
  failed,
  lacksRanges,
  RangeReader,
  type Usable,
} from "./responses.ts";

export interface FetchOriginOptions {
  /** Default: the page's own fetch, as it is when the constructor runs. Scripts may patch it later. */
  readonly fetch?: (url: string, init: RequestInit) => Promise<Response>;
  /** How often in a row a failed request is retried, where its caller allows that. */
  readonly retries?: number;
  /** The wait before the first retry, ms; it doubles each time. Jitter takes off up to half of it. */
  readonly backoffMs?: number;
  /** The longest such wait, ms. */
  readonly backoffMaxMs?: number;
  /** How long a request that may be retried can go without a byte, ms. */
  readonly stallTimeoutMs?: number;
  readonly random: Random;
  /** The page's origin; undefined in Node. Cross-origin responses are unreadable without CORS headers. */
  readonly page?: string | undefined;
  /** See the function of that name, which is the default. */
  readonly preflightsRanges?: () => boolean;
  /** Milliseconds since 1970, for a Retry-After with a date. */
  readonly now?: () => number;
  readonly sleep?: typeof sleepUnlessAborted;
}

const DEFAULTS = {
  retries: 4,
  backoffMs: second / 4,
  backoffMaxMs: 8 * second,
  stallTimeoutMs: 30 * second,
  preflightsRanges,
  now: () => Date.now(),
  sleep: sleepUnlessAborted,
};

const NO_CORS =
  "does not allow cross-origin requests (CORS), so its files bypass Rivulet. Make it send Access-Control-Allow-Origin.";

/** A server that asks for a longer wait gets no further request. */
const MAX_RETRY_AFTER_MS = 30 * second;
/** A live stream keeps adding URLs; the oldest are forgotten. */
const MAX_URLS = 4096;

type Outcome =
  | { readonly kind: "done" }
  /** Another request brings the rest. */
  | { readonly kind: "more" }
  | Failure;

/** Fetches from the origin with the browser's own fetch. */
export class FetchOrigin implements Origin {
  readonly #options: FetchOriginOptions & typeof DEFAULTS & Required<Pick<FetchOriginOptions, "fetch">>;
  /** URLs whose server cannot send ranges. */
  readonly #withoutRanges = new Set<string>();
  /** Servers that have sent a whole file, and offered no ranges of it. */
  readonly #rangeless = new Set<string>();
  /** Servers whose responses this page could read. */
  readonly #readable = new Set<string>();
  /** Whether the page's own origin redirects to another. Before its first response, a failed range request counts as that. */
  #redirects: boolean | undefined;

  constructor(options: FetchOriginOptions) {
    const { fetch, location } = globalThis;
    this.#options = { fetch: fetch.bind(globalThis), page: location?.origin, ...DEFAULTS, ...options };
  }

  async fetch(request: OriginRequest): Promise<void> {
    const { url, start, end, signal } = request;
    if (end !== undefined && end <= start) return request.onAnswer({ kind: "range" });
    const reader = new RangeReader(request);
    for (let failures = 0; ;) {
      if (signal.aborted) throw new RivuletError("aborted", `The fetch of ${url} was aborted.`);
      const before = reader.position;
      const outcome = await this.#attempt(reader, failures);
      if (outcome.kind === "done") return;
      // The connection broke after the last byte.
      if (outcome.kind === "failed" && reader.position >= request.sizeBytes) return;
      if (reader.position > before) failures = 0;
      if (outcome.kind === "failed") await this.#options.sleep(this.#waitMs(failures++, outcome), signal);
    }
  }

  needsPreflight(url: string): boolean {
    return this.#options.preflightsRanges() && (this.#redirects || this.#isCrossOrigin(url));
  }

  async send(url: string, init: RequestInit): Promise<Response> {
    const response = await this.#options.fetch(marked(url), init);
    this.#noteRanges(url, response);
    return response;
  }

  ignoresRanges(url: string): boolean {
    return this.#rangeless.has(new URL(url).origin);
  }

  /** Servers drop Accept-Ranges from what they compress, and still serve ranges. */
  #noteRanges(url: string, response: Response): void {
    if (response.status === 200 && lacksRanges(response) && !contentEncoding(response.headers))
      this.#rangeless.add(new URL(url).origin);
  }

  compression({
    url,
    sizeBytes,
    init,
  }: Pick<OriginRequest, "url" | "sizeBytes" | "init">): Promise<Compression | undefined> {
    return probeCompression((own) => this.#options.fetch(url, { ...init, ...own, mode: "cors" }), sizeBytes);
  }

  #waitMs(failures: number, { retryAfterMs = 0 }: Failure): number {
    const { backoffMs, backoffMaxMs, random } = this.#options;
    return backoffDelayMs(failures, { firstMs: backoffMs, maxMs: backoffMaxMs, retryAfterMs }, random);
  }

  /** One request. A failure is returned if it is to be retried, and otherwise thrown. */
  async #attempt(reader: RangeReader, failures: number): Promise<Outcome> {
    const { request, position } = reader;
    const { retries, stallTimeoutMs } = this.#options;
    const attempt = new Attempt(request, stallTimeoutMs);
    try {
      const outcome = await this.#read(reader, attempt);
      if (request.signal.aborted) return { kind: "more" };
      if (outcome.kind !== "failed") return outcome;
      const hasRetries = failures < retries || reader.position > position;
      if (hasRetries && (outcome.retryAfterMs ?? 0) <= MAX_RETRY_AFTER_MS && request.mayRetry?.())
        return outcome;
      throw outcome.error;
    } catch (error) {
      attempt.isKept = attempt.failure !== undefined && (request.onFailure?.(attempt.failure) ?? false);
      throw error;
    } finally {
      attempt.close();
    }
  }

  async #read(reader: RangeReader, attempt: Attempt): Promise<Outcome> {
    const { url, init, signal, isWholeFile } = reader.request;
    const avoidsRange = () => this.#withoutRanges.has(url) || (isWholeFile && this.needsPreflight(url));
    const range = avoidsRange() ? undefined : reader.rangeHeader;
    const response = await attempt.step(() =>
      this.#options.fetch(marked(url), requestInit(range, attempt.signal, init)),
    );
    if ("error" in response) {
      if (range !== undefined && isWholeFile && response.error.cause instanceof TypeError) {
        this.#redirects ??= true;
        if (avoidsRange()) return { kind: "more" };
      }
      if (!this.#isUnreadable(url, response.error.cause)) return response;
      throw new RivuletError("origin-failed", `${new URL(url).origin} ${NO_CORS}`, { cause: 0 });
    }
    if (!this.#isCrossOrigin(url)) this.#redirects = response.type === "cors";
    this.#readable.add(new URL(url).origin);
    this.#noteRanges(url, response);
    attempt.failure = { response };
    const verdict = classifyResponse(response, reader, {
      isRangeRequest: range !== undefined,
      now: this.#options.now(),
    });
    if (verdict.kind === "failed") return verdict;
    attempt.failure = undefined;
    if (verdict.kind === "no-ranges") {
      dropOldest(this.#withoutRanges.add(url), MAX_URLS);
      return { kind: "more" };
    }
    const from = reader.position;
    reader.begin(verdict.body, response);
    const body = response.body?.getReader();
    for (;;) {
      const bytes = await attempt.step(async () => (await body?.read())?.value);
      if (bytes && "error" in bytes) return bytes;
      if (!bytes) return atEndOfBody(reader, verdict, from);
      // The caller may have aborted while these bytes arrived.
      if (signal.aborted) return { kind: "more" };
      if (await reader.take(bytes)) return { kind: "done" };
    }
  }

  /** True when a cross-origin server has never let the page read a response, which is how a missing CORS header shows. */
  #isUnreadable(url: string, error: unknown): boolean {
    const isOffline = globalThis.navigator?.onLine === false;
    const wasReadable = this.#readable.has(new URL(url).origin);
    return this.#isCrossOrigin(url) && error instanceof TypeError && !isOffline && !wasReadable;
  }

  #isCrossOrigin(url: string): boolean {
    const { page } = this.#options;
    return page !== undefined && page !== new URL(url).origin;
  }
}

function requestInit(range: string | undefined, signal: AbortSignal, init: RequestInit = {}): RequestInit {
  const headers = new Headers(init.headers);
  // No If-Range: across origins it needs a CORS preflight, which costs a round trip and fails where the server does
  // not handle it. A resource that has changed is noticed by its length or by its pieces' hashes.
  if (range !== undefined) headers.set("range", range);
  // Chromium's cache handles the ranges of one URL one by one: five of 1 MB, 200 ms away, took 1070 ms instead of 243.
  const cache = init.cache ?? (range === undefined ? "no-cache" : "no-store");
  return { ...init, mode: "cors", signal, headers, cache };
}

/**
 * A body that ended without an error may be complete, or shorter than its headers promised. A server may also send only
 * the beginning of a range (RFC 9110 §15.3.7). `from`: where the reader was before this body.
 */
function atEndOfBody(reader: RangeReader, { body, endsAt = 0 }: Usable, from: number): Outcome {
  const { url, sizeBytes } = reader.request;
  const isShort = body === "part" && reader.position < (reader.end ?? sizeBytes);
  if (reader.responsePosition < endsAt || (isShort && reader.position === from))
    return failed(url, `its response ended at byte ${reader.responsePosition}`);
  return { kind: isShort ? "more" : "done" };
}

/** One request: it ends when the caller aborts, or when it stalls and may be retried. */
class Attempt {
  /** What the page's own `fetch` would have given, if this attempt fails. */
  failure: FetchOutcome | undefined;
  /** The caller reads the response. */
  isKept = false;
  readonly #request: OriginRequest;
  readonly #stallTimeoutMs: number;
  readonly #controller = new AbortController();
  readonly #abort = (): void => this.#controller.abort();

  constructor(request: OriginRequest, stallTimeoutMs: number) {
    this.#request = request;
    this.#stallTimeoutMs = stallTimeoutMs;
    request.signal.addEventListener("abort", this.#abort, { once: true });
  }

  get signal(): AbortSignal {
    return this.#controller.signal;
  }

  /** Waits for the headers, or for the next bytes. */
  async step<T>(wait: () => Promise<T>): Promise<T | Failure> {
    const timer = setInterval(() => this.#request.mayRetry?.() && this.#abort(), this.#stallTimeoutMs);
    // In Node the request's socket keeps the process alive. A read that never settles must not.
    if (typeof timer === "object") timer.unref();
    try {
      return await wait();
    } catch (error) {
      this.failure = { error };
      return failed(this.#request.url, error);
    } finally {
      clearInterval(timer);
    }
  }

  /** Ends the request, also while its body is arriving. */
  close(): void {
    if (this.isKept) return;
    this.#request.signal.removeEventListener("abort", this.#abort);
    this.#abort();
  }
}
