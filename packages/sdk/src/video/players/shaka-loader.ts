import { makeProxySafe } from "../../base/proxy-safe.ts";
import { bodyOf, lengthOf, ownCopy } from "../../client/http.ts";
import type { RivuletRequestInit } from "../../client/playback.ts";
import type { GuardedSource } from "./guarded-source.ts";
import { LoadClock } from "./load-clock.ts";
import type { ShakaLibrary, ShakaOperation, ShakaPlugin, ShakaRequest, ShakaResponse } from "./shaka-api.ts";

interface ShakaLoadOptions {
  readonly source: GuardedSource;
  readonly shaka: ShakaLibrary;
  readonly uri: string;
  readonly init: RivuletRequestInit;
  readonly request: ShakaRequest;
  readonly requestType: number;
  /** Progress is reported in steps of at least this many bytes. */
  readonly minStepBytes: number;
  readonly progressUpdated: Parameters<ShakaPlugin>[3];
  readonly headersReceived: Parameters<ShakaPlugin>[4];
  /** Loads the segment with Shaka's own plugin. */
  readonly loadPlainly: () => ShakaOperation;
}

/** Progress is reported in longer steps than this, ms, as by Shaka's own plugins. */
const STEP_MS = 100;

/** One attempt to load a segment for Shaka Player through Rivulet. Shaka retries failures. */
export class ShakaSegmentLoad implements ShakaOperation {
  readonly promise: Promise<ShakaResponse>;
  readonly #options: ShakaLoadOptions;
  readonly #cancel = new AbortController();
  readonly #clock: LoadClock;
  readonly #timer: ReturnType<typeof setTimeout> | undefined;
  /** Settles `promise`. Undefined when the load has ended. */
  #settle: ((response: Promise<ShakaResponse> | ShakaResponse) => void) | undefined;
  #handedTo: ShakaOperation | undefined;
  /** The player has received a part of the segment. */
  #isStreamed = false;
  #stepAt = 0;
  #stepBytes = 0;
  #isFirstStep = true;
  /** The reported steps together. */
  #timeMs = 0;

  constructor(options: ShakaLoadOptions) {
    this.#options = options;
    const { source, init, request, requestType } = options;
    this.#clock = new LoadClock(source, init);
    const { timeout } = request.retryParameters;
    if (timeout) this.#timer = setTimeout(() => this.#stop(this.#error("TIMEOUT", requestType)), timeout);
    this.promise = new Promise((resolve) => {
      this.#settle = resolve;
      this.#run().then(
        (response) => response && this.#end(response),
        (cause: unknown) => {
          if (!this.#isOver() && !this.#isStreamed) source.report(cause);
          this.fallBack(cause);
        },
      );
    });
    makeProxySafe(this);
  }

  abort(): Promise<void> {
    if (this.#handedTo) return this.#handedTo.abort();
    this.#stop(this.#error("OPERATION_ABORTED", this.#options.requestType));
    return Promise.resolve();
  }

  finally(onFinal: (succeeded: boolean) => unknown): this {
    this.promise.then(
      () => onFinal(true),
      () => onFinal(false),
    );
    return this;
  }

  /** Lets Shaka's own plugin continue. When the player has received a part of the segment, the attempt fails instead. */
  fallBack(cause: unknown): void {
    if (this.#isOver()) return;
    if (this.#isStreamed) return this.#stop(this.#error("HTTP_ERROR", cause, this.#options.requestType));
    this.#handedTo = this.#options.loadPlainly();
    this.#end(this.#handedTo.promise);
    this.#cancel.abort();
  }

  /** Returns undefined when the load has ended meanwhile. */
  async #run(): Promise<ShakaResponse | undefined> {
    const { source, uri, init, request, requestType, headersReceived } = this.#options;
    const response = await source.fetch(uri, { ...init, signal: this.#cancel.signal });
    if (this.#isOver()) return undefined;
    this.#clock.responded(response);
    this.#stepAt = this.#clock.start;
    const headers = Object.fromEntries(response.headers);
    headersReceived(headers);
    const succeeded = isSuccess(response.status);
    const parts: Uint8Array[] = [];
    let leftBytes = lengthOf(response);
    for await (const part of bodyOf(response)) {
      if (this.#isOver()) return undefined;
      parts.push(part);
      // An error page is not media, and does not count for the bandwidth estimate.
      if (!succeeded) continue;
      this.#isStreamed = request.streamDataCallback !== null;
      await request.streamDataCallback?.(ownCopy([part]));
      if (this.#isOver()) return undefined;
      leftBytes -= part.byteLength;
      this.#receive(part.byteLength, leftBytes);
    }
    if (this.#isOver()) return undefined;
    const data = ownCopy(parts);
    if (!succeeded) {
      const text = new TextDecoder().decode(data);
      const url = response.url || uri;
      this.#stop(this.#error("BAD_HTTP_STATUS", response.status, text, headers, requestType, url));
      return undefined;
    }
    this.#reportProgress(0);
    return {
      uri: response.url || uri,
      originalUri: uri,
      data,
      status: response.status,
      headers,
      timeMs: this.#timeMs,
      fromCache: Boolean(headers["x-shaka-from-cache"]),
      originalRequest: request,
    };
  }

  #receive(bytes: number, leftBytes: number): void {
    this.#stepBytes += bytes;
    const isStep = performance.now() - this.#stepAt > STEP_MS;
    if (isStep && this.#stepBytes >= this.#options.minStepBytes) this.#reportProgress(leftBytes);
  }

  /** Shaka adds the steps' times up, so only the first one contains the wait for the first byte. */
  #reportProgress(leftBytes: number): void {
    const now = performance.now();
    const bytes = this.#stepBytes;
    const real = { start: this.#stepAt, first: this.#isFirstStep ? now : this.#stepAt, end: now };
    const { start, first, end } = this.#clock.times(real, bytes);
    const ms = end - (this.#isFirstStep ? start : first);
    this.#isFirstStep = false;
    this.#timeMs += ms;
    this.#stepAt = now;
    this.#stepBytes = 0;
    this.#options.progressUpdated(ms, bytes, leftBytes);
  }

  #isOver(): boolean {
    return !this.#settle;
  }

  #stop(error: Error): void {
    if (!this.#isOver()) this.#end(Promise.reject(error));
    this.#cancel.abort();
  }

  #end(response: Promise<ShakaResponse> | ShakaResponse): void {
    this.#settle?.(response);
    this.#settle = undefined;
    clearTimeout(this.#timer);
  }

  /** The error of Shaka's own http plugins, with the same data, and always recoverable. */
  #error(code: keyof ShakaLibrary["util"]["Error"]["Code"], ...data: readonly unknown[]): Error {
    const { shaka, uri } = this.#options;
    const { Error: ShakaError } = shaka.util;
    const { Severity, Category, Code } = ShakaError;
    return new ShakaError(Severity.RECOVERABLE, Category.NETWORK, Code[code], uri, ...data);
  }
}

/** As in Shaka: 202 means "not yet", and the body of a 304 comes from the browser's cache. */
function isSuccess(status: number): boolean {
  return (status >= 200 && status <= 299 && status !== 202) || status === 304;
}
