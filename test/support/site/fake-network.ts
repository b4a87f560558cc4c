import type { TestContext } from "node:test";
import { readRange } from "#sdk/client/response.ts";

/** A request that reached the network. */
export interface NetworkRequest {
  readonly url: string;
  readonly method: string;
  readonly range: string | null;
  readonly cache: string | undefined;
  /** If-None-Match. */
  readonly etag: string | null;
  /** The fields that decide on Cookie and Referer. */
  readonly identity: Pick<RequestInit, "credentials" | "referrer" | "referrerPolicy">;
  readonly signal: AbortSignal | undefined;
  /** The body was read to its end, or cancelled. */
  cancelled: boolean;
}

const CHUNK_BYTES = 10_000;

/** The network behind `fetch`: an origin with one file. */
export interface FakeNetwork {
  readonly requests: NetworkRequest[];
  bytes: Uint8Array;
  /** Whether the origin honours ranges, or responds with the whole file. */
  ranges: boolean;
  /** Replaces the usual headers; null removes one. */
  headers: Readonly<Record<string, string | null>>;
  /** Settles before each response. */
  delay: Promise<unknown>;
  /** Bodies break off after this many bytes. */
  breaksAt: number;
  /** Bodies wait after this many bytes until `resume` settles. */
  waitsAt: number;
  resume: Promise<unknown>;
  /** Replaces the whole response. */
  answer: (() => Promise<Response>) | undefined;
}

export function fakeNetwork(t: TestContext, bytes: Uint8Array): FakeNetwork {
  const never = Number.POSITIVE_INFINITY;
  const network: FakeNetwork = {
    requests: [],
    bytes,
    ranges: true,
    headers: {},
    delay: Promise.resolve(),
    breaksAt: never,
    waitsAt: never,
    resume: Promise.resolve(),
    answer: undefined,
  };
  t.mock.method(globalThis, "fetch", async (input: string | Request, init: RequestInit = {}) => {
    const asked = typeof input === "string" ? { url: input, headers: new Headers(init.headers) } : input;
    const { cache, signal, method = "GET" } = init;
    const {
      credentials = "same-origin",
      referrer = "about:client",
      referrerPolicy = "",
    } = typeof input === "string" ? init : input;
    const range = asked.headers.get("range");
    const etag = asked.headers.get("if-none-match");
    const request = {
      url: asked.url,
      method,
      range,
      etag,
      cache,
      identity: { credentials, referrer, referrerPolicy },
      signal: signal ?? undefined,
      cancelled: false,
    };
    network.requests.push(request);
    const aborted = new Promise((_, reject) =>
      signal?.addEventListener("abort", () => reject(signal.reason)),
    );
    await Promise.race([network.delay, aborted]);
    return network.answer ? network.answer() : answerOf(network, request);
  });
  return network;
}

function answerOf(network: FakeNetwork, request: NetworkRequest): Response {
  const { bytes, ranges, breaksAt, waitsAt, resume } = network;
  if (request.etag === '"of the origin"') return new Response(null, { status: 304, headers: { age: "5" } });
  const found = request.range === null || !ranges ? "ignored" : readRange(request.range, bytes.length);
  if (typeof found === "string" && found === "unsatisfiable") return new Response(null, { status: 416 });
  const { start, end } = typeof found === "string" ? { start: 0, end: bytes.length } : found;
  const headers = new Headers({ "content-length": String(end - start), etag: '"of the origin"' });
  if (typeof found !== "string") headers.set("content-range", `bytes ${start}-${end - 1}/${bytes.length}`);
  for (const [name, value] of Object.entries(network.headers))
    if (value === null) headers.delete(name);
    else headers.set(name, value);
  let at = start;
  const body = new ReadableStream<Uint8Array>(
    {
      async pull(controller) {
        if (at >= end) return controller.close();
        if (at - start >= breaksAt) return controller.error(new TypeError("The line broke."));
        if (at - start >= waitsAt) await resume;
        const stop = Math.min(at + CHUNK_BYTES, end, at - start < breaksAt ? start + breaksAt : end);
        controller.enqueue(bytes.slice(at, stop));
        at = stop;
      },
      cancel() {
        request.cancelled = true;
      },
    },
    { highWaterMark: 0 },
  );
  return new Response(body, { status: typeof found === "string" ? 200 : 206, headers });
}
