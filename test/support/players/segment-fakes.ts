import { after, before, type TestContext } from "node:test";
import { withSentAt } from "#sdk/client/media/origin-request-time.ts";
import type { Line, RivuletRequestInit } from "#sdk/client/playback.ts";
import type { SegmentSource } from "#sdk/video/players/segment-source.ts";

/** One request to a Rivulet. The test sends its response part by part. */
export class SourceRequest {
  readonly url: string;
  readonly init: RivuletRequestInit;
  #answer: (response: Response) => void = () => {};
  #refuse: (error: unknown) => void = () => {};
  #body: ReadableStreamDefaultController<Uint8Array> | undefined;
  #state: "open" | "ended" | "cancelled" = "open";
  readonly response: Promise<Response>;

  constructor(url: string, init: RivuletRequestInit) {
    this.url = url;
    this.init = init;
    this.response = new Promise((resolve, reject) => {
      this.#answer = resolve;
      this.#refuse = reject;
    });
    init.signal?.addEventListener("abort", () => this.fail(init.signal?.reason));
  }

  /** False after either side has ended it. */
  get isOpen(): boolean {
    return this.#state === "open" && !this.init.signal?.aborted;
  }

  get headers(): Headers {
    return new Headers(this.init.headers);
  }

  /** Sends the response's status and headers. */
  async answer(init: ResponseInit = {}, url = this.url): Promise<void> {
    const body = new ReadableStream<Uint8Array>({
      start: (controller) => {
        this.#body = controller;
      },
      cancel: () => {
        this.#state = "cancelled";
      },
    });
    this.#answer(Object.defineProperty(new Response(body, init), "url", { value: url }));
    await settled();
  }

  /** As the origin's own response, to a request that left at this time. */
  async answerFromOrigin(sentAt: number, init: ResponseInit = {}): Promise<void> {
    const answer = this.#answer;
    this.#answer = (response) => answer(withSentAt(response, sentAt));
    await this.answer(init);
  }

  async send(...parts: readonly Uint8Array[]): Promise<void> {
    for (const part of parts) {
      this.#body?.enqueue(part);
      await settled();
    }
  }

  async end(): Promise<void> {
    this.#state = "ended";
    this.#body?.close();
    await settled();
  }

  async fail(error: unknown): Promise<void> {
    if (this.#state === "open") this.#state = "ended";
    this.#refuse(error);
    this.#body?.error(error);
    await settled();
  }

  /** Sends the whole response. */
  async respond(bytes: Uint8Array, init: ResponseInit = {}): Promise<void> {
    await this.answer({ headers: { "Content-Length": String(bytes.byteLength) }, ...init });
    await this.send(bytes);
    await this.end();
  }
}

/** A Rivulet whose responses the test sends. */
export class FakeSource implements SegmentSource {
  readonly requests: SourceRequest[] = [];
  readonly bypassedBytes: number[] = [];
  /** The playlists whose prefetching was paused. */
  readonly paused: (string | undefined)[] = [];
  line: Line | undefined;

  pausePrefetch(playlist: string | undefined): void {
    this.paused.push(playlist);
  }

  bypassed(bytes: number): void {
    this.bypassedBytes.push(bytes);
  }

  fetch(url: string, init: RivuletRequestInit = {}): Promise<Response> {
    const requests = new SourceRequest(url, init);
    this.requests.push(requests);
    return requests.response;
  }

  /** The newest request. */
  get last(): SourceRequest {
    const last = this.requests.at(-1);
    if (!last) throw new Error("Rivulet got no request.");
    return last;
  }

  get open(): number {
    return this.requests.filter(({ isOpen }) => isOpen).length;
  }
}

/** Waits until all promises that can settle have settled. */
export async function settled(): Promise<void> {
  await new Promise((resolve) => setImmediate(resolve));
}

/** A media element with these buffered ranges, s. */
export function mediaAt(currentTime: number, ...ranges: readonly (readonly [number, number])[]) {
  const start = (i: number) => ranges[i]?.[0] ?? Number.NaN;
  const end = (i: number) => ranges[i]?.[1] ?? Number.NaN;
  return { currentTime, playbackRate: 1, buffered: { length: ranges.length, start, end } };
}

/** Counts the running timers that are started from now on. Those of earlier tests in the process may end at any time. */
export function watchTimers(t: TestContext): () => number {
  const running = new Set<unknown>();
  const { setTimeout: start, clearTimeout: clear } = globalThis;
  t.mock.method(globalThis, "setTimeout", (run: () => void, ms?: number) => {
    const timer = start(() => running.delete(timer) && run(), ms);
    running.add(timer);
    return timer;
  });
  t.mock.method(globalThis, "clearTimeout", (timer?: NodeJS.Timeout) => {
    running.delete(timer);
    clear(timer);
  });
  return () => running.size;
}

/** Sets globals that browsers have and Node lacks, until the test is over. */
export function withGlobals(t: TestContext, globals: Readonly<Record<string, unknown>>): void {
  Object.assign(globalThis, globals);
  t.after(() => {
    for (const name of Object.keys(globals)) Reflect.deleteProperty(globalThis, name);
  });
}

/** Gives the tests of the enclosing suite an XMLHttpRequest, which is never sent. */
export function withUnsentXhr(): void {
  before(() => void Object.assign(globalThis, { XMLHttpRequest: class {} }));
  after(() => void Reflect.deleteProperty(globalThis, "XMLHttpRequest"));
}
