import { MIB } from "../../base/bytes.ts";
import { type ErrorCode, RivuletError } from "../../base/errors.ts";
import { abortReason } from "../../platform/abort.ts";
import { deferred } from "../../platform/timers.ts";
import { isSegment, type PlainGet } from "../http.ts";
import { type ResponsePlan, respond, type WantStream } from "../response.ts";
import type { Delivered } from "../stats/manifest-statistics.ts";
import { MAX_BUFFERED_BYTES, OriginResponse } from "./origin-response.ts";

/** An origin fetch reads at most this far ahead of the page. */
const READ_AHEAD_BYTES = 16 * MIB;

/** The origin's version continues a body after these: the file has changed, or the engine has crashed. */
const CONTINUED: readonly ErrorCode[] = ["stale-manifest", "unsupported-browser"];

/** The open requests for listed resources. */
export class PageRequests {
  readonly #open = new Map<number, Set<PageRequest>>();
  #moved = deferred();

  of(resource: number): PageRequest[] {
    return [...(this.#open.get(resource) ?? [])];
  }

  add(request: PageRequest): void {
    this.#open.set(request.resource, (this.#open.get(request.resource) ?? new Set()).add(request));
    this.moved();
  }

  delete(request: PageRequest): void {
    const open = this.#open.get(request.resource);
    if (open?.delete(request) && open.size === 0) this.#open.delete(request.resource);
    this.moved();
  }

  failAll(error: RivuletError): void {
    for (const request of [...this.#open.values()].flatMap((open) => [...open])) request.fail(error);
  }

  /** Resolves when no request is open. */
  async ended(): Promise<void> {
    while (this.#open.size > 0) await this.#moved.promise;
  }

  /** A request has read further. */
  moved(): void {
    this.#moved.resolve();
    this.#moved = deferred();
  }

  /** For a fetch of bytes [start, end) that is at `position`: undefined if it may continue, else when to check again. */
  backpressure(
    resource: number,
    fetch: Record<"start" | "position" | "end", number>,
  ): Promise<void> | undefined {
    const readers = this.of(resource).flatMap(({ position }) => (position < fetch.end ? position : []));
    return fetch.position - Math.max(fetch.start, ...readers) > READ_AHEAD_BYTES
      ? this.#moved.promise
      : undefined;
  }
}

interface PageRequestParts {
  readonly request: PlainGet;
  readonly resource: number;
  readonly plan: ResponsePlan;
  readonly avoidsRounding: boolean;
  readonly requests: PageRequests;
  /** See `restOfChanged`. Without `held`, the origin's version is requested. */
  readonly restOfChanged: (
    position: number,
    error: RivuletError,
    held: AsyncIterable<Uint8Array> | undefined,
  ) => AsyncGenerator<Uint8Array>;
  /** Requests the bytes from the engine. */
  readonly open: (events: { onDelivered(delivered: Delivered): void; onEnd(): void }) => WantStream;
}

/**
 * One request for a listed resource. Its body is what the engine delivers, verified. Where that fails and all bytes so
 * far were those of one response of the origin, it continues with that response: the page then gets what it would have got
 * without Rivulet, and never parts of two versions.
 */
export class PageRequest {
  readonly request: PlainGet;
  readonly resource: number;
  readonly plan: ResponsePlan;
  /** If its first bytes have to come from the origin, the page sends its own request instead of one for whole pieces. */
  readonly avoidsRounding: boolean;
  /** The page has the bytes before this one of the resource. */
  position: number;
  readonly #requests: PageRequests;
  readonly #stream: WantStream;
  readonly #restOfChanged: PageRequestParts["restOfChanged"];
  #origin: OriginResponse | undefined;
  /** A fallback's response with the whole resource. If the file has changed, holding it saves a second download. */
  #fallback: OriginResponse | undefined;
  #hasBegun = false;
  #isAllFromOrigin = true;

  constructor({ request, resource, plan, avoidsRounding, requests, restOfChanged, open }: PageRequestParts) {
    this.request = request;
    this.resource = resource;
    this.plan = plan;
    this.avoidsRounding = avoidsRounding;
    this.position = plan.range.start;
    this.#requests = requests;
    this.#restOfChanged = restOfChanged;
    requests.add(this);
    this.#stream = open({
      onDelivered: ({ bytes, source }) => {
        this.#isAllFromOrigin &&= source.from === "origin";
        this.#advance(this.position + bytes);
      },
      onEnd: () => this.#origin?.isTaken || this.#fallback?.isTaken || requests.delete(this),
    });
  }

  /** True once the page has the headers, and can no longer be given another status. */
  get hasBegun(): boolean {
    return this.#hasBegun;
  }

  /** True once the origin has been asked for the very response that the page requested. */
  get hasOwnFetch(): boolean {
    return this.#origin?.holdsBody === true;
  }

  /** True if the store or a peer has delivered the first bytes. */
  get isBegunWithoutOrigin(): boolean {
    return (this.#stream.firstSource?.from ?? "origin") !== "origin";
  }

  /** The origin's response, while it has sent all that the page has read. */
  get originHead(): Response | undefined {
    return this.#isAllFromOrigin ? this.#origin?.head : undefined;
  }

  /** True for a request of the whole resource. */
  get isWhole(): boolean {
    return this.plan.status === 200;
  }

  /** True if the page requested the whole resource, even if another source has sent its beginning. */
  get isWholeFile(): boolean {
    return this.isWhole || this.request.isRest === true;
  }

  get isSegment(): boolean {
    return isSegment(this.request);
  }

  /** True until an origin fetch is attached to this request. */
  get needsOrigin(): boolean {
    return !this.#hasBegun && (this.#origin?.isAborted ?? true);
  }

  /** Attaches an origin fetch to this request. `isSame`: it requests the same bytes. */
  attachOrigin(abort: AbortController, isSame: boolean): OriginResponse {
    this.#origin = new OriginResponse(abort, isSame && this.isWhole && this.request.caller === "page");
    return this.#origin;
  }

  /** Attaches a fetch of the whole resource that starts after another source has. */
  attachFallback(abort: AbortController): OriginResponse | undefined {
    if (!this.isWhole || this.request.caller !== "page" || this.#fallback?.isTaken) return undefined;
    // The page reads none of it while peers continue the listed version.
    if (this.plan.range.end > MAX_BUFFERED_BYTES) return undefined;
    this.#fallback?.close();
    this.#fallback = new OriginResponse(abort, true);
    return this.#fallback;
  }

  /** An origin fetch delivered a piece of the resource; `response` is what `attachOrigin` returned for that fetch. */
  noteSource(response: OriginResponse | undefined): void {
    this.#isAllFromOrigin &&= response === this.#origin;
  }

  fail(error: RivuletError): void {
    this.#stream.fail(error);
    this.#close(error);
  }

  /** The origin's file differs from the listed one. */
  originChanged(error: RivuletError): void {
    if (!this.leaveToOrigin(error)) this.#fallback?.take();
  }

  /** Continues with the origin's response alone, if that is possible. */
  leaveToOrigin(error: RivuletError): boolean {
    const isTaken = this.#takesOrigin();
    if (isTaken) this.#stream.fail(error);
    return isTaken;
  }

  /**
   * Undefined when the page has to send its own request.
   * @throws the signal's reason, or the network's error.
   */
  async response(): Promise<Response | undefined> {
    const { url, caller } = this.request;
    const stream = this.#stream;
    try {
      await stream.started;
    } catch (error) {
      this.#throwIfOver(error);
      if (!this.#takesOrigin()) return this.#failure();
    }
    this.#hasBegun = true;
    const head = caller === "page" ? this.#origin?.head : undefined;
    if (!head) this.#origin?.close();
    const body = caller === "page" ? this.#body() : stream.body;
    return head ? respond(body, withHead(this.plan, head), head) : respond(body, this.plan, { url });
  }

  /** The page will not get this response. */
  cancel(): Promise<void> {
    this.#close();
    return this.#stream.body.cancel();
  }

  /** The page aborted the request, or destroyed Rivulet. */
  #throwIfOver(error: unknown): void {
    const { signal } = this.request;
    if (!signal?.aborted && !(error instanceof RivuletError && error.code === "destroyed")) return;
    this.#close();
    throw signal?.aborted ? abortReason(signal) : error;
  }

  #takesOrigin(): boolean {
    return (
      this.#origin !== undefined && (this.#origin.isTaken || (this.#isAllFromOrigin && this.#origin.take()))
    );
  }

  /** The origin's error response, if the page's own request would have got the same. */
  #failure(): Response | undefined {
    const { caller, signal } = this.request;
    const failure = caller === "page" ? this.#origin?.failure : undefined;
    if (failure && "error" in failure) throw failure.error;
    const status = failure?.response.status ?? 206;
    // These depend on the range, which may have differed from the page's.
    if (!failure || status === 206 || status === 416) return void this.#close();
    signal?.addEventListener("abort", () => this.#close(abortReason(signal)), { once: true });
    return failure.response;
  }

  #body(): ReadableStream<Uint8Array> {
    const { signal } = this.request;
    const verified = this.#stream.body.getReader();
    let rest: AsyncGenerator<Uint8Array> | undefined;
    const onAbort = () => this.#close(abortReason(signal));
    signal?.addEventListener("abort", onAbort, { once: true });
    const end = () => {
      signal?.removeEventListener("abort", onAbort);
      void rest?.return(undefined);
      this.#close();
    };
    let position = this.plan.range.start;
    const read = async (): Promise<Uint8Array | undefined> => {
      try {
        return (await verified.read()).value;
      } catch (error) {
        this.#throwIfOver(error);
        this.#advance(position);
        if (this.#takesOrigin()) return this.#origin?.read(position);
        if (!this.isWhole || !(error instanceof RivuletError && CONTINUED.includes(error.code))) throw error;
        const held = this.#fallback?.isTaken ? this.#fallback.body() : undefined;
        rest ??= this.#restOfChanged(position, error, held);
        return (await rest.next()).value;
      }
    };
    return new ReadableStream<Uint8Array>(
      {
        pull: async (controller) => {
          const bytes = await read().catch((error: unknown) => {
            end();
            throw error;
          });
          if (!bytes) {
            end();
            return controller.close();
          }
          position += bytes.byteLength;
          this.#origin?.release(position);
          controller.enqueue(bytes);
        },
        cancel: () => {
          end();
          return verified.cancel().catch(() => undefined);
        },
      },
      { highWaterMark: 0 },
    );
  }

  #advance(position: number): void {
    this.position = position;
    this.#requests.moved();
  }

  #close(reason?: unknown): void {
    this.#origin?.close(reason);
    this.#fallback?.close(reason);
    this.#requests.delete(this);
  }
}

/** The origin's headers. Length, range and encoding are the planned ones, unless the origin sent the very same body. */
function withHead(plan: ResponsePlan, head: Response): Pick<Response, "status" | "headers"> {
  if (head.status !== 206 && plan.status === 200) return head;
  const headers = new Headers(head.headers);
  for (const name of ["content-length", "content-range", "content-encoding"]) {
    const value = plan.headers.get(name);
    if (value === null) headers.delete(name);
    else headers.set(name, value);
  }
  return { status: plan.status, headers };
}
