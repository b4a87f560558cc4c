import { bodyOf, lengthOf, ownCopy } from "../../client/http.ts";
import type { RivuletRequestInit } from "../../client/playback.ts";
import { reportListenerError } from "../../platform/console.ts";
import type { DashProgress, DashRequest, DashResponse } from "./dash-api.ts";
import type { GuardedSource } from "./guarded-source.ts";
import { LoadClock } from "./load-clock.ts";

interface DashLoadOptions {
  readonly source: GuardedSource;
  readonly init: RivuletRequestInit;
  readonly request: DashRequest;
  /** Receives the response. */
  readonly response: DashResponse;
  /** Called once, when the load has ended in any way. */
  readonly onOver: (load: DashSegmentLoad) => void;
  /** Has dash.js load the segment itself. */
  readonly fallBack: (error: unknown) => void;
}

/** Progress is reported in steps of at least this, ms, as by an XMLHttpRequest. */
const STEP_MS = 50;

/** One attempt to load a segment for dash.js through Rivulet, with the events of an XMLHttpRequest. */
export class DashSegmentLoad {
  readonly request: DashRequest;
  readonly #options: DashLoadOptions;
  readonly #cancel = new AbortController();
  readonly #timer: ReturnType<typeof setTimeout> | undefined;
  readonly #clock: LoadClock;
  /** 0 before the first byte. */
  #firstByteAt = 0;
  #stepAt = 0;
  #loadedBytes = 0;
  #reportedBytes = 0;
  #totalBytes = 0;
  #isOver = false;

  constructor(options: DashLoadOptions) {
    this.#options = options;
    const { source, init, request } = options;
    this.#clock = new LoadClock(source, init);
    this.request = request;
    request.customData.abort = () => this.abort();
    if (request.timeout > 0) this.#timer = setTimeout(() => this.#timeOut(), request.timeout);
    this.#run().catch((error: unknown) => {
      if (this.#isOver) return;
      this.drop();
      options.fallBack(error);
    });
  }

  abort(): void {
    this.#stop(this.request.customData.onabort);
  }

  /** Ends the load without an event, because dash.js continues it itself. */
  drop(): void {
    if (this.#isOver) return;
    this.#close();
    this.#cancel.abort();
  }

  async #run(): Promise<void> {
    const { source, init, request, response: result } = this.#options;
    const response = await source.fetch(request.url, { ...init, signal: this.#cancel.signal });
    this.#clock.responded(response);
    this.#stepAt = this.#clock.start;
    this.#totalBytes = lengthOf(response);
    const parts: Uint8Array[] = [];
    for await (const part of bodyOf(response)) {
      if (this.#isOver) return;
      parts.push(part);
      this.#receive(part.byteLength);
    }
    if (this.#isOver) return;
    this.#totalBytes = this.#loadedBytes;
    if (this.#reportedBytes < this.#loadedBytes) this.#reportProgress();
    if (this.#isOver) return;
    result.url = response.url || request.url;
    result.status = response.status;
    result.statusText = response.statusText;
    result.headers = Object.fromEntries(response.headers);
    result.data = ownCopy(parts);
    this.#end(request.customData.onloadend);
  }

  #receive(bytes: number): void {
    const now = performance.now();
    this.#loadedBytes += bytes;
    if (this.#firstByteAt > 0 && now - this.#stepAt < STEP_MS) return;
    if (this.#firstByteAt === 0) this.#firstByteAt = now;
    this.#reportProgress();
  }

  /** Only the first step contains the wait for the first byte: dash.js leaves that step out of the throughput. */
  #reportProgress(): void {
    const now = performance.now();
    const bytes = this.#loadedBytes - this.#reportedBytes;
    const real = { start: this.#stepAt, first: Math.max(this.#stepAt, this.#firstByteAt), end: now };
    const { start, first, end } = this.#clock.times(real, bytes);
    const progress = this.#progress(end - (this.#reportedBytes === 0 ? start : first));
    this.#stepAt = now;
    this.#reportedBytes = this.#loadedBytes;
    dispatch(() => this.request.customData.onprogress?.(progress));
  }

  #progress(time: number): DashProgress {
    const total = this.#totalBytes;
    return { loaded: this.#loadedBytes, total, lengthComputable: total > 0, time };
  }

  #timeOut(): void {
    const { ontimeout, onloadend } = this.request.customData;
    const progress = this.#progress(0);
    this.#stop(() => {
      ontimeout?.(progress);
      onloadend?.();
    });
  }

  #stop(report: (() => void) | undefined): void {
    this.#end(report);
    this.#cancel.abort();
  }

  #end(report: (() => void) | undefined): void {
    if (this.#isOver) return;
    this.#close();
    const end = performance.now();
    dispatch(report);
    this.#options.source.guard(() => this.#correctTimes(end));
  }

  #close(): void {
    this.#isOver = true;
    clearTimeout(this.#timer);
    this.#options.onOver(this);
  }

  /**
   * Replaces the times that dash.js noted during the report, before it reads them. Those of the browser's Resource
   * Timing belong to one of Rivulet's requests for a part of the file.
   */
  #correctTimes(endedAt: number): void {
    const { response } = this.#options;
    const bandwidth = this.#clock.line;
    const real = { start: this.#clock.start, first: this.#firstByteAt || endedAt, end: endedAt };
    const { start, first, end } = this.#clock.times(real, this.#loadedBytes);
    const timing = {
      startTime: start,
      responseStart: first,
      responseEnd: end,
      duration: end - start,
      encodedBodySize: this.#loadedBytes,
    };
    Object.assign(response.resourceTiming, timing);
    const fragment = this.request.customData.request;
    if (!fragment) return;
    // Without these dash.js uses the real times, and takes a segment that arrived instantly for a cached one.
    fragment.resourceTimingValues = bandwidth && {
      ...timing,
      transferSize: this.#loadedBytes,
      decodedBodySize: this.#loadedBytes,
    };
    if (!bandwidth) return;
    const epoch = Date.now() - performance.now();
    fragment.startDate = new Date(epoch + start);
    fragment.firstByteDate = new Date(epoch + first);
  }
}

/** dash.js calls the page's listeners from its callbacks. As in an XMLHttpRequest's event, their errors do not end the load. */
function dispatch(callback: (() => void) | undefined): void {
  try {
    callback?.();
  } catch (error) {
    reportListenerError(error);
  }
}
