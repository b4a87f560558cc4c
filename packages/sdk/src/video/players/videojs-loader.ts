import { second } from "../../base/time.ts";
import { bodyOf, lengthOf, ownCopy } from "../../client/http.ts";
import type { RivuletRequestInit } from "../../client/playback.ts";
import { LoadClock } from "./load-clock.ts";
import type { SegmentSource } from "./segment-source.ts";
import type { VhsRequest } from "./videojs-api.ts";
import { DONE, setMembers, setResponse } from "./xhr-response.ts";

interface VideojsLoadOptions {
  readonly source: SegmentSource;
  readonly url: string;
  readonly init: RivuletRequestInit;
  /** Opened, and never sent. It gets the response and the events of a request that was. */
  readonly xhr: VhsRequest;
  /** Sends the request after all. */
  readonly fallBack: (error: unknown) => void;
}

/** Progress is reported in steps of at least this, ms, as by an XMLHttpRequest. */
const STEP_MS = 50;
/** An XMLHttpRequest after `abort()`, even one that had ended. */
const ABORTED: Partial<XMLHttpRequest> = {
  readyState: 0,
  status: 0,
  statusText: "",
  response: null,
  responseURL: "",
  getResponseHeader: () => null,
  getAllResponseHeaders: () => "",
};

/** Loads one segment for Video.js through Rivulet. Video.js has its own timer, and aborts the load at a timeout. */
export class VideojsSegmentLoad {
  readonly #options: VideojsLoadOptions;
  readonly #cancel = new AbortController();
  readonly #clock: LoadClock;
  /** For a timeout that a hook has set on the request itself. */
  readonly #timer: ReturnType<typeof setTimeout> | undefined;
  #firstByteAt: number | undefined;
  #stepAt = Number.NEGATIVE_INFINITY;
  #isOver = false;

  constructor(options: VideojsLoadOptions) {
    this.#options = options;
    this.#clock = new LoadClock(options.source, options.init);
    const { timeout } = options.xhr;
    if (timeout) this.#timer = setTimeout(() => this.#timeOut(), timeout);
    this.#run().catch((error: unknown) => {
      if (this.#isOver) return;
      this.#close();
      this.#cancel.abort();
      options.fallBack(error);
    });
  }

  abort(): void {
    this.#end("abort");
    this.#cancel.abort();
    setMembers(this.#options.xhr, ABORTED);
  }

  #timeOut(): void {
    this.#end("timeout");
    this.#cancel.abort();
  }

  async #run(): Promise<void> {
    const { source, url, init, xhr } = this.#options;
    const response = await source.fetch(url, { ...init, signal: this.#cancel.signal });
    this.#clock.responded(response);
    const total = lengthOf(response);
    const parts: Uint8Array[] = [];
    let loaded = 0;
    for await (const part of bodyOf(response)) {
      if (this.#isOver) return;
      parts.push(part);
      loaded += part.byteLength;
      this.#reportProgress(loaded, total);
    }
    if (this.#isOver) return;
    setResponse(xhr, response, url, ownCopy(parts));
    xhr.bandwidth = Math.round((8 * loaded * second) / this.#correctStart(loaded));
    this.#end("load", { loaded, total: loaded, lengthComputable: true });
  }

  /** By its progress VHS decides whether to give a segment up for a lower rendition. */
  #reportProgress(loaded: number, total: number): void {
    const now = performance.now();
    this.#firstByteAt ??= now;
    if (now < this.#stepAt + STEP_MS || !this.#clock.showsProgress(total - loaded)) return;
    this.#stepAt = now;
    this.#correctStart(loaded);
    const progress = { loaded, total, lengthComputable: total > 0 };
    this.#options.xhr.dispatchEvent(new ProgressEvent("progress", progress));
  }

  /** Returns how long these bytes have taken, for VHS, ms. */
  #correctStart(bytes: number): number {
    const clock = this.#clock;
    const now = performance.now();
    const { start } = clock.times({ start: clock.start, first: this.#firstByteAt ?? now, end: now }, bytes);
    const tookMs = Math.max(1, now - start);
    this.#options.xhr.requestTime = Date.now() - Math.round(tookMs);
    return tookMs;
  }

  #close(): void {
    this.#isOver = true;
    clearTimeout(this.#timer);
  }

  #end(how: "load" | "abort" | "timeout", progress: ProgressEventInit = {}): void {
    if (this.#isOver) return;
    this.#close();
    const { xhr } = this.#options;
    setMembers(xhr, { readyState: DONE });
    xhr.dispatchEvent(new Event("readystatechange"));
    for (const type of [how, "loadend"]) xhr.dispatchEvent(new ProgressEvent(type, progress));
  }
}
