import { MIB, toBase64Url } from "../base/bytes.ts";
import { RivuletError } from "../base/errors.ts";
import type { Resource } from "../content/manifest.ts";
import type { Input, PageWant, WantId } from "../engine/io.ts";
import { abortReason } from "../platform/abort.ts";
import type { Delivery } from "../runtime/engine-runner.ts";
import type { VerifiedPieces } from "../runtime/verified-pieces.ts";
import type { ManifestIndex } from "./manifest/manifest-index.ts";
import type { Delivered } from "./stats/manifest-statistics.ts";

/** The status, byte range and headers of the response to a request for a resource. */
export interface ResponsePlan {
  readonly status: 200 | 206;
  readonly range: ByteRange;
  readonly headers: Headers;
}

/** What response headers say about a resource. */
type DescribedResource = Pick<Resource, "sizeBytes" | "mediaType" | "root">;

/** The response that a well-behaved origin would send; undefined for a range that cannot be satisfied. */
export function planResponse(
  resource: DescribedResource,
  rangeHeader: string | null,
): ResponsePlan | undefined {
  const { sizeBytes, mediaType, root } = resource;
  const requested = rangeHeader === null ? "ignored" : readRange(rangeHeader, sizeBytes);
  if (requested === "unsatisfiable") return undefined;
  const isPart = requested !== "ignored";
  const range = isPart ? requested : { start: 0, end: sizeBytes };
  const headers = new Headers({
    "accept-ranges": "bytes",
    "content-length": String(range.end - range.start),
    "content-type": mediaType ?? "application/octet-stream",
    // The Merkle root changes whenever a byte does, which is all that a strong validator promises.
    etag: `"${toBase64Url(root)}"`,
  });
  if (isPart) headers.set("content-range", `bytes ${range.start}-${range.end - 1}/${sizeBytes}`);
  return { status: isPart ? 206 : 200, range, headers };
}

/** Bytes [start, end) of a body. */
export interface ByteRange {
  readonly start: number;
  readonly end: number;
}

/**
 * Reads a Range header (RFC 9110 §14.2) for a body of `size` bytes. `unsatisfiable` deserves a 416; `ignored` is
 * anything that a server may respond to with the whole body: several ranges, another unit, bad syntax.
 */
export function readRange(header: string, size: number): ByteRange | "unsatisfiable" | "ignored" {
  const match = /^bytes=[ \t]*(\d*)-(\d*)$/i.exec(header.trim());
  if (!match) return "ignored";
  const [, first = "", last = ""] = match;
  if (first === "" && last === "") return "ignored";
  if (first === "") {
    const length = Number(last);
    return length === 0 || size === 0 ? "unsatisfiable" : { start: Math.max(0, size - length), end: size };
  }
  const start = Number(first);
  if (last !== "" && Number(last) < start) return "ignored";
  const end = last === "" ? size : Number(last) + 1;
  return start >= size ? "unsatisfiable" : { start, end: Math.min(end, size) };
}

const STATUS_TEXTS = { 200: "OK", 206: "Partial Content", 416: "Range Not Satisfiable" } as const;

/** Where a response came from. */
type Source = Pick<Response, "url"> & Partial<Pick<Response, "redirected" | "type">>;

export function respond(
  body: ReadableStream<Uint8Array>,
  head: Pick<Response, "status" | "headers"> & { readonly statusText?: string },
  source: Source,
): Response {
  const { status, headers, statusText = STATUS_TEXTS[status as keyof typeof STATUS_TEXTS] } = head;
  return withSource(new Response(body, { status, statusText, headers }), source);
}

/** RFC 9110 §15.5.17. */
export function unsatisfiable(resource: DescribedResource, url: string): Response {
  const headers = { "accept-ranges": "bytes", "content-range": `bytes */${resource.sizeBytes}` };
  const init = { status: 416, statusText: STATUS_TEXTS[416], headers };
  return withSource(new Response(null, init), { url });
}

/** A Response that knows its URL, and so do its clones, as a fetched one does: without the fragment. */
function withSource(response: Response, { url, redirected = false, type = response.type }: Source): Response {
  const [whole] = url.split("#", 1);
  return Object.defineProperties(response, {
    url: { value: whole },
    redirected: { value: redirected },
    type: { value: type },
    clone: { value: () => withSource(Response.prototype.clone.call(response), { url, redirected, type }) },
  });
}

/** A part of a piece that the engine delivers: it is verified and can be read. */
type ReadyRange = Pick<Delivery, "piece" | "start" | "end" | "source" | "parts">;

interface WantStreamParts {
  readonly manifest: ManifestIndex;
  readonly resource: number;
  readonly range: ByteRange;
  readonly deadline: PageWant["deadline"];
  /** True for media that is being played. */
  readonly playing: boolean;
  /** See `Want`. */
  readonly isStreamed?: boolean;
  readonly isWholeFile?: boolean;
  readonly isRest?: boolean | undefined;
  readonly isWholeOnly?: boolean;
  readonly windowMs?: number | false | undefined;
  /** Aborting it ends the stream with its reason. */
  readonly signal: AbortSignal | undefined;
  readonly input: (input: Input) => void;
  readonly verified: Pick<VerifiedPieces, "readForPage">;
  readonly streams: Pick<OpenStreams, "add" | "delete">;
  readonly onDelivered: (delivered: Delivered) => void;
  /** It is complete, has failed or was cancelled. */
  readonly onEnd?: () => void;
}

/** Yields to the event loop after this many bytes, so that a large cached file does not block the page. */
const YIELD_BYTES = 1 * MIB;

/** A byte range on its way to the page: what the engine delivers goes out in order, as fast as the page reads. */
export class WantStream {
  readonly body: ReadableStream<Uint8Array>;
  /** Settles when the first byte can be read, or there is none; rejects with what ended the stream before that. */
  readonly started: Promise<void>;
  /** Where the first bytes came from. */
  firstSource: ReadyRange["source"] | undefined;
  readonly #parts: WantStreamParts;
  readonly #ready: ReadyRange[] = [];
  #want: WantId | undefined;
  /** The page has all bytes of the range before this one of the resource. */
  #position: number;
  #failure: unknown;
  #ended = false;
  #bytesSinceYield = 0;
  #wake: () => void = () => undefined;
  #settleStarted!: { readonly resolve: () => void; readonly reject: (error: unknown) => void };

  constructor(parts: WantStreamParts) {
    this.#parts = parts;
    this.#position = parts.range.start;
    this.started = new Promise((resolve, reject) => {
      this.#settleStarted = { resolve, reject };
    });
    this.started.catch(() => undefined);
    this.body = new ReadableStream<Uint8Array>(
      { pull: (controller) => this.#pull(controller), cancel: () => this.#end() },
      { highWaterMark: 0 },
    );
    if (parts.signal?.aborted) this.fail(abortReason(parts.signal));
    else {
      parts.signal?.addEventListener("abort", this.#onAbort);
      this.#request();
      if (this.#position >= parts.range.end) this.#settleStarted.resolve();
    }
  }

  readonly #onAbort = (): void => this.fail(abortReason(this.#parts.signal));

  /** The engine has these bytes for the page. */
  deliver(ready: ReadyRange): void {
    this.firstSource ??= ready.source;
    this.#ready.push(ready);
    this.#settleStarted.resolve();
    this.#wake();
  }

  /** Ends the stream with an error; what was delivered stays delivered. */
  fail(error: unknown): void {
    if (this.#ended) return;
    this.#failure = error ?? new RivuletError("aborted", "The fetch was aborted.");
    this.#end();
    this.#settleStarted.reject(this.#failure);
    this.#wake();
  }

  /** Requests from the engine what the page does not have yet. */
  #request(): void {
    const {
      manifest,
      resource,
      range,
      deadline,
      playing,
      isStreamed,
      isWholeFile,
      isRest,
      isWholeOnly,
      windowMs,
      streams,
      input,
    } = this.#parts;
    if (this.#position >= range.end) return;
    const want = streams.add(this);
    this.#want = want;
    const { content } = manifest;
    const wanted = { want, content, resource, start: this.#position, end: range.end, deadline, playing };
    input({
      type: "wanted",
      want: {
        ...wanted,
        ...(isStreamed && { isStreamed }),
        ...(isWholeFile && { isWholeFile }),
        ...(isRest && { isRest }),
        ...(isWholeOnly && { isWholeOnly }),
        ...(windowMs && { windowMs }),
      },
    });
  }

  async #pull(controller: ReadableStreamDefaultController<Uint8Array>): Promise<void> {
    const { end } = this.#parts.range;
    for (;;) {
      if (this.#failure !== undefined) return controller.error(this.#failure);
      if (this.#ended) return;
      if (this.#position >= end) {
        this.#end();
        return controller.close();
      }
      const next = this.#ready.shift();
      if (!next) {
        await new Promise<void>((resolve) => {
          this.#wake = resolve;
        });
      } else if (next.start === this.#position && (await this.#enqueue(controller, next))) {
        // The end goes out with the last bytes, so that a reader needs no further read.
        if (this.#position >= end) {
          this.#end();
          controller.close();
        }
        this.#bytesSinceYield += next.end - next.start;
        if (this.#bytesSinceYield < YIELD_BYTES) return;
        this.#bytesSinceYield = 0;
        return nextTask();
      }
    }
  }

  /** False when the store no longer has the piece: the rest is then requested from the engine again. */
  async #enqueue(
    controller: ReadableStreamDefaultController<Uint8Array>,
    { piece, start, end, source, parts: readAhead }: ReadyRange,
  ): Promise<boolean> {
    const { manifest, resource, verified, input } = this.#parts;
    const { offset } = manifest.geometry.locate(piece);
    const parts = readAhead ?? (await verified.readForPage(piece, start - offset, end - offset));
    if (this.#ended) return false;
    if (!parts) {
      this.#ready.length = 0;
      input({ type: "lost", content: manifest.content, piece });
      this.#cancelWant();
      this.#request();
      return false;
    }
    for (const bytes of parts) controller.enqueue(bytes);
    this.#position = end;
    this.#parts.onDelivered({ resource, bytes: end - start, source, part: { piece, start } });
    if (this.#want !== undefined) input({ type: "consumed", want: this.#want, position: end });
    return true;
  }

  #end(): void {
    if (this.#ended) return;
    this.#ended = true;
    this.#ready.length = 0;
    // A page may use one signal for thousands of fetches.
    this.#parts.signal?.removeEventListener("abort", this.#onAbort);
    this.#cancelWant();
    this.#parts.onEnd?.();
  }

  #cancelWant(): void {
    if (this.#want === undefined) return;
    this.#parts.input({ type: "want-cancelled", want: this.#want });
    this.#parts.streams.delete(this.#want);
    this.#want = undefined;
  }
}

/** Unlike a timer, a message is not throttled in a hidden page. */
function nextTask(): Promise<void> {
  return new Promise((resolve) => {
    const { port1, port2 } = new MessageChannel();
    port1.onmessage = () => {
      port1.close();
      resolve();
    };
    port2.postMessage(0);
  });
}

/** The streams that the page waits for, by the ids under which the engine delivers to them. */
export class OpenStreams extends Map<WantId, WantStream> {
  #lastWant = 0;

  /** Returns the new id of the stream. */
  add(stream: WantStream): WantId {
    this.set(++this.#lastWant, stream);
    return this.#lastWant;
  }
}
