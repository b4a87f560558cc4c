import { attempt } from "../../base/attempt.ts";
import { MIB } from "../../base/bytes.ts";
import { throwIfAborted } from "../../platform/abort.ts";
import { contentEncoding } from "../../platform/origin/responses.ts";
import { isNative, wrap, xhrPrototype } from "../../platform/wrap.ts";
import { largeRequest } from "./fetches.ts";
import { type LargeFiles, noteBypass } from "./large-files.ts";

/** As the standard has it. */
const PROGRESS_EVERY_MS = 50;
const CHUNK_BYTES = 2 * MIB;

/** The states. A library's replacement of the class may lack its constants. */
const [UNSENT, OPENED, HEADERS_RECEIVED, LOADING, DONE] = [0, 1, 2, 3, 4];

/**
 * An `XMLHttpRequest` gives no part of a binary response before its end, so no other source could continue it. One for a large
 * file is therefore sent with `fetch`, and behaves as https://xhr.spec.whatwg.org/ says. Call after `watchFetches`.
 */
export function watchXhrs(files: LargeFiles): void {
  const prototype = xhrPrototype();
  // A library that has wrapped either method before would miss the request, or see one that the page did not make.
  if (!prototype || !isNative(prototype, "send") || !isNative(window, "fetch")) return;
  const send = fetch;
  const opened = new WeakMap<XMLHttpRequest, Request>();
  const running = new WeakMap<XMLHttpRequest, FetchedXhr>();
  wrap(
    prototype,
    "open",
    (open, xhr: XMLHttpRequest, [method, url, ...rest]: [string, string, ...unknown[]]) => {
      const [isAsync, user] = rest.length > 0 ? rest : [true];
      const before = running.get(xhr);
      const wasOpened = xhr.readyState === OPENED;
      running.delete(xhr);
      opened.delete(xhr);
      before?.release();
      const request = isAsync && !user ? attempt(() => largeRequest(files, url, { method })) : undefined;
      if (request) opened.set(xhr, request);
      open();
      // The browser's own object has stayed open, and reports no change.
      if (before && !wasOpened) xhr.dispatchEvent(new Event("readystatechange"));
    },
  );
  wrap(prototype, "setRequestHeader", (set, xhr: XMLHttpRequest, [name, value]: [string, string]) => {
    set();
    opened.get(xhr)?.headers.append(name, value);
  });
  wrap(prototype, "overrideMimeType", (set, xhr: XMLHttpRequest) => {
    opened.delete(xhr);
    set();
  });
  wrap(prototype, "send", (sendNatively, xhr: XMLHttpRequest) => {
    const request = opened.get(xhr);
    opened.delete(xhr);
    const isBinary = /^(arraybuffer|blob)$/.test(xhr.responseType);
    if (request && xhr.withCredentials) noteBypass(request.url, "cookies");
    if (!request || !isBinary || xhr.withCredentials || !largeRequest(files, request)) return sendNatively();
    const fetched = new FetchedXhr(xhr);
    running.set(xhr, fetched);
    return void fetched.send((signal) => send(request, { signal }));
  });
}

function refuseAfterSend(): never {
  throw new DOMException("The object's state must be OPENED.", "InvalidStateError");
}

/**
 * A response's body, for a reader that copies each chunk before it reads the next. All chunks have one buffer where the browser
 * allows that: the garbage collector would let hundreds of megabytes pile up.
 */
function countedBody({ body }: Response, onChunk: (bytes: number) => void): ReadableStream<Uint8Array> {
  const reader = attempt(() => body?.getReader({ mode: "byob" })) ?? body?.getReader();
  let buffer = new ArrayBuffer(CHUNK_BYTES);
  const pull = async (controller: ReadableStreamDefaultController<Uint8Array>) => {
    const { done, value } = (await reader?.read(new Uint8Array(buffer))) ?? {};
    if (done || !value) return controller.close();
    buffer = value.buffer;
    onChunk(value.byteLength);
    controller.enqueue(value);
  };
  return new ReadableStream({ pull }, { highWaterMark: 0 });
}

/** Gives an object that was opened and not sent the state and the events of a request. */
class FetchedXhr {
  readonly #xhr: XMLHttpRequest;
  readonly #abort = new AbortController();
  /** What the object had under the names of the members that it is given, such as a library's wrappers. */
  readonly #replaced: readonly (readonly [string, PropertyDescriptor | undefined])[];
  #state: number = OPENED;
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
      send: refuseAfterSend,
      setRequestHeader: refuseAfterSend,
    };
    this.#xhr = xhr;
    const members: PropertyDescriptorMap = Object.fromEntries([
      ...Object.entries(getters).map(([name, get]) => [name, { get, configurable: true }]),
      ...Object.entries(methods).map(([name, value]) => [
        name,
        { value, configurable: true, writable: true },
      ]),
    ]);
    this.#replaced = Object.keys(members).map((name) => [name, Object.getOwnPropertyDescriptor(xhr, name)]);
    Object.defineProperties(xhr, members);
  }

  /** Ends the request without an event, because the object is opened again. */
  release(): void {
    this.#stop();
    for (const [name, member] of this.#replaced)
      if (member) Object.defineProperty(this.#xhr, name, member);
      else Reflect.deleteProperty(this.#xhr, name);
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
    let total = contentEncoding(headers) ? 0 : Number(headers.get("content-length"));
    let [loaded, reported, reportedAt] = [0, 0, Number.NEGATIVE_INFINITY];
    const reportProgress = () => {
      this.#enter(LOADING);
      throwIfAborted(signal);
      [reported, reportedAt] = [loaded, performance.now()];
      this.#fire("progress", loaded, total);
      throwIfAborted(signal);
    };
    throwIfAborted(signal);
    this.#head = head;
    this.#enter(HEADERS_RECEIVED);
    const counted = countedBody(head, (bytes) => {
      throwIfAborted(signal);
      loaded += bytes;
      // CORS hides Content-Encoding, and the length was that of the compressed body.
      if (loaded > total) total = 0;
      if (performance.now() >= reportedAt + PROGRESS_EVERY_MS) reportProgress();
    });
    const type = headers.get("content-type")?.replace(/;.*/s, "") ?? "text/xml";
    // The browser collects the body, and keeps a blob outside the page's memory.
    const whole = new Response(counted, { headers: { "content-type": type } });
    const body = await (this.#xhr.responseType === "blob" ? whole.blob() : whole.arrayBuffer());
    throwIfAborted(signal);
    if (loaded > reported) reportProgress();
    this.#body = body;
    clearTimeout(this.#timer);
    this.#enter(DONE);
    for (const name of ["load", "loadend"]) this.#fire(name, loaded, total);
  }

  #onAbort(): void {
    if (this.#state !== UNSENT && this.#state !== DONE) this.#fail("abort");
    this.#state = UNSENT;
    this.#head = undefined;
    this.#body = null;
  }

  #fail(type: "abort" | "error" | "timeout"): void {
    this.#stop();
    this.#head = undefined;
    this.#enter(DONE);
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
