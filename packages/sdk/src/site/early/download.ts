import { attempt } from "../../base/attempt.ts";
import { MIB } from "../../base/bytes.ts";
import { second } from "../../base/time.ts";
import { isWorthCancelling } from "../../bodies/cancelling.ts";
import type { BodyPart } from "../../bodies/resumable-body.ts";
import { abortReason, throwIfAborted } from "../../platform/abort.ts";
import { abortable, sleep } from "../../platform/timers.ts";
import { BodyCopy } from "./body-copy.ts";
import { ResponseRate } from "./response-rate.ts";

/** How far the origin's response is read ahead of the page. */
const MAX_UNREAD_BYTES = 24 * MIB;
const READ_AHEAD_PAUSE_MS = 100;
/** A shorter sample would be mostly slow start. */
const RATE_SAMPLE_MS = 200;
/** No peer is connected sooner after the engine has begun to load. */
const ENGINE_START_MS = 500;

const BODY_READERS = ["arrayBuffer", "blob", "bytes", "formData", "json", "text"].filter(
  (name) => name in Response.prototype,
);

/** The rest of a download, from another source. */
export interface Rest extends BodyPart {
  /** Set if it is the whole body, and can be read into one buffer. That takes half as long as collecting a stream. */
  readAll?(): Promise<Uint8Array<ArrayBuffer>>;
}

/** The origin's response to a page's request, passed on as it arrives. Another source can continue it (transfer.ts). */
export class Download {
  readonly request: Request;
  /** The origin's response. Only this object reads its body. */
  readonly head: Response;
  /** What the page gets. */
  readonly response: Response;
  /** From the origin, decoded. */
  receivedBytes = 0;
  /** The origin's response was cancelled for another source. */
  isTransferred = false;
  /** What the engine has not had yet; undefined once it will get no more. */
  copy: BodyCopy | undefined = new BodyCopy();
  /** When the origin responded, ms since 1970. */
  readonly saidAt = Date.now();
  readonly #abort: AbortController;
  readonly #rate = new ResponseRate(performance.now());
  readonly #unread: Uint8Array[] = [];
  /** Of `receivedBytes`, those that the page has read. */
  #passedBytes = 0;
  #origin: ReadableStreamDefaultReader<Uint8Array> | undefined;
  #rest: Rest | undefined;
  #reading: Promise<void> | undefined;
  #end: { readonly error?: unknown } | undefined;
  #endedAt: number | undefined;
  #readAt = performance.now();

  /** `abort`: of the request to the origin. */
  constructor(request: Request, head: Response, abort: AbortController) {
    this.request = request;
    this.head = head;
    this.#abort = abort;
    this.response = this.#likeHead(new Response(this.#body(), head));
  }

  /** Another source may still continue it. */
  get isOpen(): boolean {
    return this.copy?.hasGap === false && !this.#end;
  }

  /** The origin's response is complete, has failed or was cancelled. */
  get hasEnded(): boolean {
    return this.#end !== undefined || this.isTransferred;
  }

  /** Since the last bytes arrived. */
  get idleMs(): number {
    return performance.now() - this.#readAt;
  }

  /** At least this much has arrived, or will. */
  get expectedBytes(): number {
    return Math.max(this.receivedBytes, this.hasEnded ? 0 : Number(this.head.headers.get("content-length")));
  }

  /** What the origin would sustain without Rivulet. */
  get bytesPerSecond(): number {
    return this.#rate.bytesPerSecond(this.#endedAt ?? performance.now());
  }

  /** See `IsSlow`. */
  async isSlow(sizeBytes: number): Promise<boolean> {
    for (;;) {
      await sleep(RATE_SAMPLE_MS);
      if (!this.isOpen) return false;
      const { receivedBytes, bytesPerSecond } = this;
      const bytesUntilPeers = (bytesPerSecond * ENGINE_START_MS) / second;
      if (isWorthCancelling(sizeBytes - receivedBytes - bytesUntilPeers, bytesPerSecond)) return true;
    }
  }

  /** Reads the origin's response however slowly the page does, as the browser's own buffer would. */
  async readAhead(maxBytes = MAX_UNREAD_BYTES): Promise<void> {
    while (this.isOpen)
      await (this.receivedBytes - this.#passedBytes < maxBytes
        ? this.#readOrigin()
        : sleep(READ_AHEAD_PAUSE_MS));
  }

  /** Cancels the origin's response. `rest` has the bytes from `receivedBytes` on. */
  continueWith(rest: Rest): void {
    this.#rest = rest;
    this.isTransferred = true;
    this.close();
    this.#abort.abort();
  }

  /** The download stays with its source, and is copied no more. */
  close(): void {
    this.copy?.drop();
    this.copy = undefined;
  }

  /** Settles when there is another chunk, the body has ended, or the origin was cancelled. */
  #readOrigin(): Promise<void> {
    const onChunk = (chunk: Uint8Array | undefined) => {
      if (this.isTransferred) return;
      if (!chunk) return this.#endWith({});
      this.#readAt = performance.now();
      this.#rate.add(chunk.byteLength, this.#readAt);
      this.#unread.push(chunk);
      this.copy?.push(chunk);
      this.receivedBytes += chunk.byteLength;
    };
    this.#origin ??= this.head.body?.getReader();
    this.#reading ??= Promise.resolve(this.#origin?.read())
      .then((read) => read?.value)
      .then(onChunk, (error: unknown) => void (this.isTransferred || this.#endWith({ error })))
      .then(() => {
        this.#reading = undefined;
      });
    return this.#reading;
  }

  /** A reader for the page's own buffers, once the origin's bytes only pass through. Undefined if the browser has none. */
  #directReader(): ReadableStreamBYOBReader | undefined {
    if (this.copy || this.#unread.length > 0 || this.#reading || this.#rest || this.#end) return undefined;
    this.#origin?.releaseLock();
    this.#origin = undefined;
    return attempt(() => this.head.body?.getReader({ mode: "byob" }));
  }

  #endWith(end: { readonly error?: unknown }): void {
    this.#end = end;
    this.#endedAt ??= performance.now();
  }

  async #next(): Promise<Uint8Array | undefined> {
    while (this.#unread.length === 0 && !this.#end && !this.#rest) await this.#readOrigin();
    throwIfAborted(this.request.signal);
    const chunk = this.#unread.shift();
    if (chunk) {
      this.#passedBytes += chunk.byteLength;
      return chunk;
    }
    if (this.#end && "error" in this.#end) throw this.#end.error;
    return this.#rest?.read().catch((cause: unknown) => this.#fail(cause));
  }

  #fail(cause: unknown): never {
    const error = new TypeError("network error", { cause });
    this.#end ??= { error };
    throw error;
  }

  /** In place of `arrayBuffer` or `bytes`. Undefined if the body has to be collected from the stream. */
  #readAll(response: Response, name: string): Promise<ArrayBuffer | Uint8Array> | undefined {
    const reading = name === "arrayBuffer" || name === "bytes" ? this.#rest?.readAll?.() : undefined;
    if (!reading) return undefined;
    // That makes it used and locked, as the browser's method does.
    response.body
      ?.getReader()
      .cancel()
      .catch(() => undefined);
    const read = reading.then(
      (bytes) => (name === "bytes" ? bytes : bytes.buffer),
      (cause) => this.#fail(cause),
    );
    return abortable(read, this.request.signal);
  }

  /** A page that reads into buffers of its own gets the bytes without a further allocation. */
  async #pull(controller: ReadableByteStreamController): Promise<void> {
    const { byobRequest: request } = controller;
    const view = request?.view as Uint8Array<ArrayBuffer> | undefined;
    const reader = view && this.#directReader();
    if (reader) {
      const { done, value } = await reader.read(view);
      reader.releaseLock();
      if (done) controller.close();
      return value && request?.respondWithNewView(value);
    }
    const chunk = await this.#next();
    if (!chunk) {
      controller.close();
      return controller.byobRequest?.respond(0);
    }
    if (view && chunk.byteLength <= view.byteLength) {
      view.set(chunk);
      return request?.respond(chunk.byteLength);
    }
    // The stream detaches the chunk's whole buffer.
    const isShared = this.copy || chunk.byteLength !== chunk.buffer.byteLength;
    controller.enqueue(isShared ? chunk.slice() : (chunk as Uint8Array<ArrayBuffer>));
  }

  #body(): ReadableStream<Uint8Array> {
    const { signal } = this.request;
    const source = {
      start: (controller: ReadableByteStreamController) =>
        signal.addEventListener("abort", () => {
          this.#endWith({ error: abortReason(signal) });
          controller.error(abortReason(signal));
        }),
      pull: (controller: ReadableByteStreamController) => this.#pull(controller),
      cancel: () => {
        this.#endWith({});
        this.#unread.length = 0;
        this.#abort.abort();
        this.#rest?.cancel();
      },
    };
    // A response's body is a byte stream, which not every browser can construct.
    return (
      attempt(() => new ReadableStream({ ...source, type: "bytes" })) ??
      new ReadableStream(source as UnderlyingSource<Uint8Array>, { highWaterMark: 0 })
    );
  }

  /** Gives a constructed response, and its clones, what only a fetched one has. */
  #likeHead(response: Response): Response {
    const { url, type, redirected, headers } = this.head;
    const { signal } = this.request;
    const native = (name: string, self: Response) => Reflect.get(Response.prototype, name).call(self);
    // Browsers replace the error of a constructed body with a TypeError of their own.
    const ownError = (error: unknown) => Promise.reject(this.#end?.error ?? error);
    const read = (name: string, self: Response) => {
      if (self.bodyUsed || self.body?.locked) return native(name, self);
      if (signal.aborted) return Promise.reject(abortReason(signal));
      return this.#readAll(self, name) ?? native(name, self).catch(ownError);
    };
    const reader = (name: string) =>
      function (this: Response) {
        return read(name, this);
      };
    const members = {
      ...{ url, type, redirected, headers },
      ...Object.fromEntries(BODY_READERS.map((name) => [name, reader(name)])),
      clone: () => this.#likeHead(native("clone", response)),
    };
    for (const [name, value] of Object.entries(members))
      Object.defineProperty(response, name, {
        value,
        configurable: true,
        writable: typeof value === "function",
      });
    return response;
  }
}
