import type { FragmentLoaderContext, LoaderCallbacks, LoaderConfiguration, LoaderStats } from "hls.js";
import { bodyOf, lengthOf, ownCopy } from "../../client/http.ts";
import type { SegmentInit, StartCopy } from "../../client/media/segment-copy.ts";
import type { RivuletRequestInit } from "../../client/playback.ts";
import { reportListenerError } from "../../platform/console.ts";
import type { GuardedSource } from "./guarded-source.ts";
import { LoadClock } from "./load-clock.ts";
import { setResponse } from "./xhr-response.ts";

export interface HlsLoadOptions {
  readonly source: GuardedSource;
  readonly url: string;
  readonly init: RivuletRequestInit;
  readonly context: FragmentLoaderContext;
  readonly config: LoaderConfiguration;
  readonly callbacks: LoaderCallbacks<FragmentLoaderContext>;
  /** Receives the load's progress. */
  readonly stats: LoaderStats;
  /** The player accepts a segment in steps. hls.js before 1.6 asks for progress even when it does not. */
  readonly isProgressive: boolean;
  /** Where hls.js's own loader would send one: the unsent request, which handlers get in place of the Response. */
  readonly xhr?: XMLHttpRequest | undefined;
  /** That of the request which the page's `fetchSetup` has made. It may have a timeout. */
  readonly signal?: AbortSignal | undefined;
  /** Has hls.js's own loader load the segment, after an error. */
  readonly fallBack: () => void;
  /** Has it load and copy the segment, in a page without an engine. */
  readonly ownLoader?: ((url: string, startCopy: StartCopy) => void) | undefined;
}

/** hls.js tries again after a 5xx, and gives up after 0 or a 4xx. */
const RETRIED_STATUS = 503;

/** One attempt to load a segment for hls.js through Rivulet. hls.js retries HTTP errors, by its `fragLoadPolicy`. */
export class HlsSegmentLoad {
  readonly stats: LoaderStats;
  context: FragmentLoaderContext | null;
  readonly #options: HlsLoadOptions;
  readonly #cancel = new AbortController();
  readonly #clock: LoadClock;
  #timer: ReturnType<typeof setTimeout>;
  /** For a timeout that the page's `xhrSetup` has set. */
  readonly #xhrTimer: ReturnType<typeof setTimeout> | undefined;
  /** 0 before the first byte. */
  #firstByteAt = 0;
  #loadedBytes = 0;
  #response: Response | null = null;
  /** The player has received a part of the segment. */
  #isStreamed = false;
  #isOver = false;

  constructor(options: HlsLoadOptions) {
    this.#options = options;
    const { source, stats, context, config, init, xhr, signal } = options;
    this.stats = stats;
    this.context = context;
    this.#clock = new LoadClock(source, init);
    const { maxTimeToFirstByteMs, maxLoadTimeMs } = config.loadPolicy;
    const firstByteMs = Number.isFinite(maxTimeToFirstByteMs) && maxTimeToFirstByteMs;
    this.#timer = setTimeout(() => this.#stop("onTimeout"), firstByteMs || maxLoadTimeMs);
    stats.loading.start = this.#clock.start;
    if (xhr) xhr.responseType = "arraybuffer";
    if (xhr?.timeout) this.#xhrTimer = setTimeout(() => this.#endForPage(), xhr.timeout);
    signal?.addEventListener("abort", () => this.#endForPage());
    this.#run()
      .then(
        (report) => report?.(),
        (error: unknown) => this.#fail(error),
      )
      .catch(reportListenerError);
  }

  abort(): void {
    this.#stop("onAbort");
  }

  destroy(): void {
    this.#stop();
    this.#response = null;
    this.context = null;
  }

  getCacheAge(): number | null {
    const age = this.getResponseHeader("age");
    return age === null ? null : Number.parseFloat(age);
  }

  getResponseHeader(name: string): string | null {
    return this.#response?.headers.get(name) ?? null;
  }

  /** Returns the call of the player's callbacks, whose errors are not Rivulet's. Undefined when the load has ended meanwhile. */
  async #run(): Promise<(() => void) | undefined> {
    const {
      source,
      url,
      init,
      context,
      config,
      callbacks,
      isProgressive,
      xhr,
      ownLoader: loadOwn,
    } = this.#options;
    const ownLoader: SegmentInit["ownLoader"] = async (...request) => {
      // Not before the constructor has returned.
      await undefined;
      this.#handTo(() => loadOwn?.(...request));
      return new Promise<never>(() => undefined);
    };
    const request: SegmentInit = { ...init, signal: this.#cancel.signal, ownLoader: loadOwn && ownLoader };
    const response = await source.fetch(url, request);
    if (this.#isOver) return;
    this.#response = response;
    this.#clock.responded(response);
    this.stats.loading.start = this.#clock.start;
    const { ok, status: code, statusText: text } = response;
    if (!ok && !xhr) {
      this.#end();
      // As hls.js's FetchLoader, which does not read an error's body.
      this.stats.aborted = true;
      this.#cancel.abort();
      return () => this.#onError(code, text);
    }
    this.stats.total = lengthOf(response);

    const { onProgress } = callbacks;
    const stepBytes = config.highWaterMark ?? Number.POSITIVE_INFINITY;
    const inSteps = ok && isProgressive && onProgress !== undefined && Number.isFinite(stepBytes);
    const details = xhr ?? response;
    let parts: Uint8Array[] = [];
    let partsBytes = 0;
    for await (const part of bodyOf(response)) {
      if (this.#isOver) return;
      this.#receive(part.byteLength);
      parts.push(part);
      partsBytes += part.byteLength;
      if (inSteps && partsBytes >= stepBytes) {
        this.#isStreamed = true;
        onProgress(this.stats, context, ownCopy(parts), details);
        parts = [];
        partsBytes = 0;
        // The callback may have aborted the load.
        if (this.#isOver) return;
      }
    }
    if (this.#isOver) return;
    const data = ownCopy(parts);
    if (xhr) setResponse(xhr, response, url, data);
    this.#end();
    return () => {
      if (!ok) return this.#onError(code, text);
      if (!inSteps || partsBytes > 0)
        onProgress?.(this.stats, context, inSteps ? data : data.slice(0), details);
      callbacks.onSuccess(
        { url: response.url || url, data: inSteps ? new ArrayBuffer(0) : data, code },
        this.stats,
        context,
        details,
      );
    };
  }

  #receive(bytes: number): void {
    const now = performance.now();
    this.#loadedBytes += bytes;
    // The body's first byte counts, not the headers: only then is the segment on its way.
    if (this.#firstByteAt === 0) {
      this.#firstByteAt = now;
      clearTimeout(this.#timer);
      const leftMs = this.#options.config.loadPolicy.maxLoadTimeMs - (now - this.#clock.start);
      this.#timer = setTimeout(() => this.#stop("onTimeout"), Math.max(0, leftMs));
    }
    if (!this.stats.loaded && !this.#clock.showsProgress(this.stats.total - this.#loadedBytes)) return;
    this.stats.loaded = this.#loadedBytes;
    this.stats.loading.first = this.#firstByteAt;
  }

  #fail(error: unknown): void {
    if (this.#isOver) return;
    const { source, fallBack } = this.#options;
    this.#cancel.abort();
    if (this.#isStreamed) {
      this.#end();
      return this.#onError(RETRIED_STATUS, String(error));
    }
    source.report(error);
    this.#handTo(fallBack);
  }

  /** To hls.js's own loaders, a request that the page's timeout ends is a network error. */
  #endForPage(): void {
    if (this.#isOver) return;
    this.#stop();
    this.#onError(0, "");
  }

  /** Ends the load without a callback, and lets hls.js's own loader continue. */
  #handTo(load: () => void): void {
    if (this.#isOver) return;
    this.#close();
    this.stats.loaded = this.stats.loading.first = 0;
    try {
      load();
    } catch (error) {
      // As for an invalid URL. hls.js would wait for ever.
      this.#onError(0, String(error));
    }
  }

  #onError(code: number, text: string): void {
    const { callbacks, context, xhr } = this.#options;
    callbacks.onError({ code, text }, context, xhr ?? this.#response, this.stats);
  }

  #stop(report?: "onAbort" | "onTimeout"): void {
    if (this.#isOver) return;
    this.stats.aborted = true;
    this.#close();
    this.#cancel.abort();
    const { callbacks, context, xhr } = this.#options;
    if (report) callbacks[report]?.(this.stats, context, xhr ?? this.#response);
  }

  #close(): void {
    this.#isOver = true;
    clearTimeout(this.#timer);
    clearTimeout(this.#xhrTimer);
  }

  /** The load ended by itself, so its times count for the player's bandwidth estimate. */
  #end(): void {
    this.#close();
    const end = performance.now();
    const real = { start: this.#clock.start, first: this.#firstByteAt || end, end };
    const times = this.#clock.times(real, this.#loadedBytes);
    Object.assign(this.stats.loading, times);
    this.stats.bwEstimate = (8000 * this.#loadedBytes) / Math.max(1, end - times.first);
    this.stats.loaded = this.stats.total = this.#loadedBytes;
  }
}
