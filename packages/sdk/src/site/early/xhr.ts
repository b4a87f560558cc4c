import { attempt } from "../../base/attempt.ts";
import { concatBytes } from "../../base/bytes.ts";
import { bodyOf } from "../../client/http.ts";
import { contentEncoding } from "../../platform/origin/responses.ts";
import { largeRequest } from "./fetches.ts";
import { hook } from "./hook.ts";
import type { LargeFiles } from "./large-files.ts";

/** As the standard has it. */
const PROGRESS_EVERY_MS = 50;

/**
 * An `XMLHttpRequest` gives no part of a binary response before its end, so no other source could continue it. One for a large
 * file is therefore sent with `fetch`, and behaves as https://xhr.spec.whatwg.org/ says. Call after `watchFetches`.
 */
export function watchXhrs(files: LargeFiles): void {
  const { prototype } = XMLHttpRequest;
  const send = fetch;
  const opened = new WeakMap<XMLHttpRequest, Request | undefined>();
  const running = new WeakMap<XMLHttpRequest, FetchedXhr>();
  hook(
    prototype,
    "open",
    (open, xhr: XMLHttpRequest, [method, url, ...rest]: [string, string, ...unknown[]]) => {
      const [isAsync, user] = rest.length > 0 ? rest : [true];
      const before = running.get(xhr);
      const wasOpened = xhr.readyState === xhr.OPENED;
      running.delete(xhr);
      before?.release();
      opened.set(xhr, isAsync && !user ? attempt(() => largeRequest(files, url, { method })) : undefined);
      open();
      // The browser's own object has stayed open, and reports no change.
      if (before && !wasOpened) xhr.dispatchEvent(new Event("readystatechange"));
    },
  );
  for (const name of ["setRequestHeader", "overrideMimeType"])
    hook(prototype, name, (set, xhr: XMLHttpRequest) => {
      opened.delete(xhr);
      set();
    });
  hook(prototype, "send", (sendNatively, xhr: XMLHttpRequest) => {
    if (running.has(xhr)) throw new DOMException("The object's state must be OPENED.", "InvalidStateError");
    const request = opened.get(xhr);
    opened.delete(xhr);
    if (!request || xhr.withCredentials || !/^(arraybuffer|blob)$/.test(xhr.responseType))
      return sendNatively();
    const fetched = new FetchedXhr(xhr);
    running.set(xhr, fetched);
    return void fetched.send((signal) => send(request, { signal }));
  });
}

/** Gives an object that was opened and not sent the state and the events of a request. */
class FetchedXhr {
  readonly #xhr: XMLHttpRequest;
  readonly #abort = new AbortController();
  readonly #members: PropertyDescriptorMap;
  #state: number = XMLHttpRequest.OPENED;
  /** Undefined before the headers, and after an error. */
  #head: Response | undefined;
  #body: ArrayBuffer | Blob | null = null;
  #timer: ReturnType<typeof setTimeout> | undefined;

  constructor(xhr: XMLHttpRequest) {
    const getters = {
      readyState: () => this.#state,
      status: () => this.#head?.status ?? 0,
      statusText: () => this.#head?.statusText ?? "",
      responseURL: () => this.#head?.url ?? "",
      response: () => this.#body,
    };
    const methods = {
      getResponseHeader: (name: string) => attempt(() => this.#head?.headers.get(name)) ?? null,
      getAllResponseHeaders: () =>
        Array.from(this.#head?.headers ?? [], (line) => `${line.join(": ")}\r\n`).join(""),
      abort: () => this.#onAbort(),
    };
    this.#xhr = xhr;
    this.#members = Object.fromEntries([
      ...Object.entries(getters).map(([name, get]) => [name, { get, configurable: true }]),
      ...Object.entries(methods).map(([name, value]) => [
        name,
        { value, configurable: true, writable: true },
      ]),
    ]);
    Object.defineProperties(xhr, this.#members);
  }

  /** Ends the request without an event, because the object is opened again. */
  release(): void {
    this.#stop();
    for (const name of Object.keys(this.#members)) Reflect.deleteProperty(this.#xhr, name);
  }

  async send(fetch: (signal: AbortSignal) => Promise<Response>): Promise<void> {
    const { signal } = this.#abort;
    const { timeout } = this.#xhr;
    if (timeout > 0) this.#timer = setTimeout(() => this.#fail("timeout"), timeout);
    this.#fire("loadstart");
    try {
      await this.#receive(await fetch(signal), signal);
    } catch {
      if (!signal.aborted) this.#fail("error");
    }
  }

  /** Any listener may abort the request, or open the object again. */
  async #receive(head: Response, signal: AbortSignal): Promise<void> {
    const { headers } = head;
    const total = contentEncoding(headers) ? 0 : Number(headers.get("content-length"));
    const chunks: Uint8Array<ArrayBuffer>[] = [];
    let [loaded, reported, reportedAt] = [0, 0, Number.NEGATIVE_INFINITY];
    const reportProgress = () => {
      this.#enter(XMLHttpRequest.LOADING);
      signal.throwIfAborted();
      [reported, reportedAt] = [loaded, performance.now()];
      this.#fire("progress", loaded, total);
      signal.throwIfAborted();
    };
    signal.throwIfAborted();
    this.#head = head;
    this.#enter(XMLHttpRequest.HEADERS_RECEIVED);
    for await (const chunk of bodyOf(head)) {
      signal.throwIfAborted();
      chunks.push(chunk as Uint8Array<ArrayBuffer>);
      loaded += chunk.byteLength;
      if (performance.now() >= reportedAt + PROGRESS_EVERY_MS) reportProgress();
    }
    signal.throwIfAborted();
    if (loaded > reported) reportProgress();
    const type = headers.get("content-type")?.replace(/;.*/s, "") ?? "text/xml";
    const isBlob = this.#xhr.responseType === "blob";
    this.#body = isBlob ? new Blob(chunks, { type }) : (concatBytes(chunks).buffer as ArrayBuffer);
    clearTimeout(this.#timer);
    this.#enter(XMLHttpRequest.DONE);
    for (const name of ["load", "loadend"]) this.#fire(name, loaded, total);
  }

  #onAbort(): void {
    if (this.#state !== XMLHttpRequest.UNSENT && this.#state !== XMLHttpRequest.DONE) this.#fail("abort");
    this.#state = XMLHttpRequest.UNSENT;
    this.#head = undefined;
    this.#body = null;
  }

  #fail(type: "abort" | "error" | "timeout"): void {
    this.#stop();
    this.#head = undefined;
    this.#enter(XMLHttpRequest.DONE);
    for (const name of [type, "loadend"]) this.#fire(name);
  }

  #stop(): void {
    clearTimeout(this.#timer);
    this.#abort.abort();
  }

  #enter(state: number): void {
    this.#state = state;
    this.#xhr.dispatchEvent(new Event("readystatechange"));
  }

  #fire(type: string, loaded = 0, total = 0): void {
    this.#xhr.dispatchEvent(new ProgressEvent(type, { loaded, total, lengthComputable: total > 0 }));
  }
}
