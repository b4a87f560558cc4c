import { MIB } from "../../base/bytes.ts";
import type { FetchOutcome } from "../../platform/origin/port.ts";
import { deferred } from "../../platform/timers.ts";

/** The origin's body is dropped when the page leaves this much of it unread. */
export const MAX_BUFFERED_BYTES = 32 * MIB;

/**
 * The origin's response to the fetch that replaces a page's request. The page gets its headers. If it is an error, or not
 * the listed file, the page gets the body too, which saves a second origin request.
 */
export class OriginResponse {
  /** Its body is read by the fetch. */
  head: Response | undefined;
  /** The error or error response that arrived instead of usable headers. */
  failure: FetchOutcome | undefined;
  readonly #abort: AbortController;
  /** The body from byte `#offset` on; undefined when it is not held. */
  #chunks: Uint8Array[] | undefined;
  #offset = 0;
  #length = 0;
  #end: { readonly error?: unknown } | undefined;
  #isTaken = false;
  #isClosed = false;
  #changed = deferred();

  /** `holdsBody`: the body is the one that the page requested. */
  constructor(abort: AbortController, holdsBody: boolean) {
    this.#abort = abort;
    this.#chunks = holdsBody ? [] : undefined;
  }

  /** True when the page reads this response, so the request continues even if the engine cancels it. */
  get isTaken(): boolean {
    return this.#isTaken;
  }

  get holdsBody(): boolean {
    return this.#chunks !== undefined;
  }

  get isAborted(): boolean {
    return this.#abort.signal.aborted;
  }

  push(bytes: Uint8Array): void {
    this.#length += bytes.byteLength;
    if (this.#length - this.#offset > MAX_BUFFERED_BYTES && !this.#isTaken) this.#chunks = undefined;
    this.#chunks?.push(bytes);
    this.#wake();
  }

  /** The fetch fails. True when the page may still be given `outcome` instead of a response. */
  fail(outcome: FetchOutcome): boolean {
    const isKept = !this.head && !this.#isClosed;
    if (isKept) this.failure = outcome;
    return isKept;
  }

  /** Without `broken` the body is complete. */
  end(broken?: { readonly error: unknown }): void {
    this.#end ??= broken ?? {};
    this.#wake();
  }

  /** The page has the bytes before this one. */
  release(position: number): void {
    const chunks = this.#chunks ?? [];
    for (let first = chunks[0]; first && this.#offset + first.byteLength <= position; first = chunks[0]) {
      this.#offset += first.byteLength;
      chunks.shift();
    }
  }

  /** Reserves the body for the page; false when part of it is lost. */
  take(): boolean {
    this.#isTaken ||= Boolean(this.head && this.#chunks && (this.#end || !this.isAborted));
    return this.#isTaken;
  }

  /** After `take`: the next bytes from `position` on; undefined at the end. Throws the error that interrupted the body. */
  async read(position: number): Promise<Uint8Array | undefined> {
    for (;;) {
      this.release(position);
      const [first] = this.#chunks ?? [];
      // A copy, because the page may transfer what it gets.
      if (first) return first.slice(position - this.#offset);
      if (this.#end && "error" in this.#end) throw this.#end.error;
      if (this.#end) return undefined;
      await this.#changed.promise;
    }
  }

  /** After `take`, and if nothing was released: the whole body. */
  async *body(): AsyncGenerator<Uint8Array> {
    let position = 0;
    for (let bytes = await this.read(position); bytes; bytes = await this.read(position)) {
      position += bytes.byteLength;
      yield bytes;
    }
  }

  /** The page needs nothing more of it. A fetch that the engine still needs continues. */
  close(reason?: unknown): void {
    if (this.#isClosed) return;
    this.#isClosed = true;
    this.#chunks = undefined;
    if (this.#isTaken || this.failure) this.#abort.abort();
    this.#end = { error: reason };
    this.#wake();
  }

  #wake(): void {
    this.#changed.resolve();
    this.#changed = deferred();
  }
}
