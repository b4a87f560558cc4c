import { type IncomingMessage, type Server, request as sendRequest } from "node:http";
import { type AddressInfo, connect } from "node:net";
import { Duplex } from "node:stream";
import type { TestContext } from "node:test";
import { constants, gunzipSync } from "node:zlib";
import { KIB } from "#sdk/base/bytes.ts";
import { replaceFor } from "./replace-for.ts";

const DECODED_CHUNK_BYTES = 64 * KIB;
/** What the Fetch standard sends for a cache mode. */
const CACHE_CONTROL: Partial<Record<RequestCache, string>> = {
  "no-cache": "max-age=0",
  "no-store": "no-cache",
  reload: "no-cache",
};

/** By origin. */
type Servers = Map<string, Server>;

const serversOf = new WeakMap<TestContext, Servers>();

/** For the rest of the test, `fetch` reaches this listening server without a socket. Other local servers get one. */
export function serveInMemory(t: TestContext, server: Server): void {
  const servers: Servers = serversOf.get(t) ?? new Map();
  servers.set(`http://127.0.0.1:${(server.address() as AddressInfo).port}`, server);
  if (serversOf.has(t)) return;
  serversOf.set(t, servers);
  const realFetch = fetch;
  const memoryFetch: typeof fetch = async (input, init) => {
    const request = new Request(input, init);
    if (request.url.startsWith("data:")) return realFetch(request);
    // The signal of a `Request` stops following the given one when the request is collected.
    return follow(servers, new URL(request.url), request, init?.signal ?? request.signal);
  };
  replaceFor(t, globalThis, { fetch: memoryFetch });
}

async function follow(servers: Servers, url: URL, request: Request, signal: AbortSignal): Promise<Response> {
  const message = await send(servers.get(url.origin), url, request, signal);
  const { statusCode: status = 0, statusMessage: statusText = "" } = message;
  const headers = new Headers(message.headers as Record<string, string>);
  const location = headers.get("location");
  const hasBody = request.method !== "HEAD" && !location && ![204, 304].includes(status);
  if (!hasBody) message.resume();
  if (location) return follow(servers, new URL(location, url), request, signal);
  const response = new Response(hasBody ? bodyOf(message, signal) : null, { status, statusText, headers });
  return Object.defineProperties(response, {
    url: { value: url.origin + url.pathname + url.search },
    type: { value: "basic" },
    redirected: { value: url.href !== request.url },
  });
}

async function send(server: Server | undefined, url: URL, request: Request, signal: AbortSignal) {
  const body = request.body ? new Uint8Array(await request.clone().arrayBuffer()) : undefined;
  return new Promise<IncomingMessage>((resolve, reject) => {
    signal.throwIfAborted();
    if (url.hostname !== "127.0.0.1") throw new TypeError("fetch failed");
    const client = server?.listening ? connectInMemory(server) : connect(Number(url.port), url.hostname);
    const cacheControl = CACHE_CONTROL[request.cache];
    const headers = {
      "accept-encoding": request.headers.has("range") ? "identity" : "gzip",
      ...(cacheControl && { "cache-control": cacheControl }),
      ...Object.fromEntries(request.headers),
    };
    sendRequest(url, { method: request.method, headers, createConnection: () => client }, resolve)
      .on("error", (cause) => reject(new TypeError("fetch failed", { cause })))
      .end(body);
    const abort = () => {
      reject(signal.reason);
      client.destroy();
    };
    signal.addEventListener("abort", abort);
    client.once("close", () => signal.removeEventListener("abort", abort));
  });
}

function connectInMemory(server: Server): Duplex {
  const [client, accepted] = MemorySocket.pair();
  server.emit("connection", accepted);
  return client;
}

function bodyOf(message: IncomingMessage, signal: AbortSignal): ReadableStream<Uint8Array> {
  const chunks: AsyncIterator<Uint8Array> =
    message.headers["content-encoding"] === "gzip" ? decoded(message) : message[Symbol.asyncIterator]();
  return new ReadableStream<Uint8Array>(
    {
      start: (body) => signal.addEventListener("abort", () => body.error(signal.reason)),
      async pull(body) {
        const { done, value } = await chunks.next().catch((cause: unknown) => {
          throw new TypeError("terminated", { cause });
        });
        if (done) body.close();
        else body.enqueue(new Uint8Array(value));
      },
      cancel: () => void message.destroy(),
    },
    { highWaterMark: 0 },
  );
}

/** Node inflates a stream on another thread. So the body is inflated when it has ended, or broken off. */
async function* decoded(message: IncomingMessage): AsyncGenerator<Uint8Array> {
  const parts: Uint8Array[] = [];
  try {
    for await (const part of message) parts.push(part);
  } finally {
    const bytes = gunzipSync(Buffer.concat(parts), { finishFlush: constants.Z_SYNC_FLUSH });
    for (let at = 0; at < bytes.length; at += DECODED_CHUNK_BYTES)
      yield bytes.subarray(at, at + DECODED_CHUNK_BYTES);
  }
}

/** One end of a connection. A write takes a turn of the event loop, and ends when the other end wants more. */
class MemorySocket extends Duplex {
  #other: MemorySocket = this;
  #onDrained: (() => void) | undefined;

  static pair(): [MemorySocket, MemorySocket] {
    const [one, other] = [new MemorySocket(), new MemorySocket()];
    [one.#other, other.#other] = [other, one];
    return [one, other];
  }

  override _read(): void {
    const onDrained = this.#onDrained;
    this.#onDrained = undefined;
    onDrained?.();
  }

  override _write(bytes: Uint8Array, _encoding: string, done: () => void): void {
    setImmediate(() => {
      if (bytes.length === 0 || this.#other.destroyed || this.#other.push(bytes)) done();
      else this.#other.#onDrained = done;
    });
  }

  override _final(done: () => void): void {
    this.#other.push(null);
    done();
  }

  override _destroy(error: Error | null, done: (error: Error | null) => void): void {
    const other = this.#other;
    // What the other end has received stays readable.
    setImmediate(() => {
      other.push(null);
      this._read();
    });
    done(error);
  }
}
