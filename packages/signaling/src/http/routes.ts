import { type IncomingMessage, ServerResponse, STATUS_CODES } from "node:http";
import type { SignalingOptions } from "../config/options.ts";
import { pathOf, queryOf, rawQueryOf } from "../config/request-target.ts";
import type { ManifestStats, Protocol, ServiceStatus, UpgradeRefusal } from "../monitoring/counts.ts";
import { type Condition, liveness, readiness } from "../monitoring/health.ts";
import type { Logger } from "../monitoring/logger.ts";
import type { Metrics } from "../monitoring/metrics.ts";
import { destroyOnError } from "./client-socket.ts";
import type { OperatorToken } from "./operator-token.ts";

const METRICS_PATH = "/metrics";

interface RoutesParts {
  readonly options: Pick<SignalingOptions, "basePath">;
  readonly condition: () => Condition;
  /** The stats for `/healthz`. */
  readonly stats: () => Readonly<Record<string, unknown>>;
  /** The protocol of each WebSocket path. */
  readonly paths: ReadonlyMap<string, Protocol>;
  readonly metrics: Metrics;
  readonly status: StatusEndpoint;
  readonly operatorToken: OperatorToken;
  readonly manifests: ManifestEndpoint;
  /** A client's rate-limit key; see `addressKey`. */
  readonly addressOf: (request: IncomingMessage) => string;
}

/** Everything that is served by plain HTTP. */
export class Routes {
  readonly #parts: RoutesParts;

  constructor(parts: RoutesParts) {
    this.#parts = parts;
  }

  async respond(request: IncomingMessage): Promise<HttpResponse> {
    const { method = "", url, headers } = request;
    const { options, manifests, addressOf } = this.#parts;
    const path = pathOf(url, options.basePath);
    const address = addressOf(request);
    const readBody = (maxBytes: number) => textOf(request, maxBytes);
    const manifest = manifests.respond({ method, path, query: rawQueryOf(url), headers, address, readBody });
    if (manifest) return manifest;
    const handler = this.#handlerFor(path);
    // Proxies hide the metrics from the public by this path, so no other spelling of it is accepted.
    const isMisspelled = path === METRICS_PATH && !/^\/metrics(\?|$)/.test(url ?? "");
    if (!handler || isMisspelled) return NOT_FOUND;
    // Node leaves the body out of the response to HEAD.
    return method === "GET" || method === "HEAD" ? handler(request) : METHOD_NOT_ALLOWED;
  }

  #handlerFor(
    path: string,
  ): ((request: IncomingMessage) => HttpResponse | Promise<HttpResponse>) | undefined {
    const { status, operatorToken } = this.#parts;
    if (this.#parts.paths.has(path)) return () => UPGRADE_REQUIRED;
    switch (path) {
      case "/healthz":
        return () => liveness(this.#parts.stats());
      case "/readyz":
        return () => readiness(this.#parts.condition());
      case METRICS_PATH:
        return (request) => this.#refusal(request) ?? this.#metrics();
      case "/status":
        return () => status.page();
      case "/status.json":
        if (!operatorToken.isSet) return () => NO_TOKEN_SET;
        return (request) => this.#refusal(request) ?? status.json(queryOf(request.url));
      default:
        return undefined;
    }
  }

  #refusal(request: IncomingMessage): HttpResponse | undefined {
    const { operatorToken, addressOf } = this.#parts;
    return operatorToken.refusal(request.headers.authorization, addressOf(request));
  }

  async #metrics(): Promise<HttpResponse> {
    const { metrics } = this.#parts;
    return { status: 200, body: await metrics.text(), headers: { "content-type": metrics.contentType } };
  }
}

/** The status page, which is public and has no data, and its data. */
interface StatusEndpoint {
  page(): Promise<HttpResponse>;
  json(query: URLSearchParams): Promise<HttpResponse>;
}

/** An object is sent as JSON; a string or bytes need a `content-type` among the headers. */
interface HttpResponse {
  readonly status: number;
  readonly body: Readonly<Record<string, unknown>> | string | Uint8Array;
  readonly headers?: Readonly<Record<string, string>>;
}

/** The protocol of each WebSocket path. */
export function pathsOf({ webTorrent }: Pick<SignalingOptions, "webTorrent">): ReadonlyMap<string, Protocol> {
  const paths = new Map<string, Protocol>([["/", "rivulet"]]);
  return webTorrent ? paths.set("/announce", "webtorrent") : paths;
}

const NOT_FOUND: HttpResponse = { status: 404, body: { code: "not-found" } };
/** Proxies pass the status page on, so it is never open as `/metrics` may be. */
const NO_TOKEN_SET: HttpResponse = {
  status: 403,
  body: { code: "no-token-set", message: "The status page is off. Start the server with --metrics-token." },
};
const METHOD_NOT_ALLOWED: HttpResponse = {
  status: 405,
  body: { code: "method-not-allowed" },
  headers: { allow: "GET, HEAD" },
};
/** For plain requests to a path on which only WebSockets are served. */
const UPGRADE_REQUIRED: HttpResponse = {
  status: 426,
  body: { code: "upgrade-required" },
  headers: { upgrade: "websocket" },
};

/** Refuses an upgrade with one of the protocol's own codes. */
export function refusedUpgrade(status: number, code: UpgradeRefusal): HttpResponse {
  return { status, body: { code } };
}

/** The whole response as a string, for the socket of an upgrade, which has no response object. */
export function rawResponse(reply: HttpResponse): string {
  const headers = Object.entries({ ...responseHeaders(reply), connection: "close" });
  const lines = headers.map(([name, value]) => `${name}: ${value}`);
  const first = `HTTP/1.1 ${reply.status} ${STATUS_CODES[reply.status]}`;
  return [first, ...lines, "", bodyOf(reply).toString()].join("\r\n");
}

export function bodyOf({ body }: HttpResponse): string | Uint8Array {
  return typeof body === "string" || body instanceof Uint8Array ? body : JSON.stringify(body);
}

export function responseHeaders(reply: HttpResponse): Record<string, string> {
  // Responses without a body may have no headers about one (RFC 9110 §8.6).
  if (reply.status === 204 || reply.status === 304) return { ...reply.headers };
  return {
    "content-type": "application/json",
    "content-length": String(Buffer.byteLength(bodyOf(reply))),
    "cache-control": "no-store",
    ...reply.headers,
  };
}

/** The parts of a request that the manifest service needs. */
interface ManifestRequest {
  readonly method: string;
  readonly path: string;
  /** As it was sent, without its question mark. */
  readonly query: string;
  readonly headers: IncomingMessage["headers"];
  /** The client's rate-limit key; see `addressKey`. */
  readonly address: string;
  readonly readBody: (maxBytes: number) => Promise<string | undefined>;
}

/** A request's body. Undefined if it is longer, or breaks off. */
function textOf(request: IncomingMessage, maxBytes: number): Promise<string | undefined> {
  return new Promise((resolve) => {
    const chunks: Buffer[] = [];
    let bytes = 0;
    if (request.destroyed) return resolve(undefined);
    request.on("data", (chunk: Buffer) => {
      bytes += chunk.length;
      if (bytes > maxBytes) resolve(undefined);
      else chunks.push(chunk);
    });
    request.on("end", () => resolve(Buffer.concat(chunks).toString()));
    request.on("close", () => resolve(undefined));
  });
}

/** The manifest service, as HTTP reaches it. */
export interface ManifestEndpoint {
  /** Undefined for paths that are not the manifest service's. */
  respond(request: ManifestRequest): Promise<HttpResponse> | undefined;
  stats(): ManifestStats | undefined;
  status(): ServiceStatus | undefined;
  close(): Promise<void>;
}

/** A server without the manifest service. */
export const NO_MANIFESTS: ManifestEndpoint = {
  respond: () => undefined,
  stats: () => undefined,
  status: () => undefined,
  close: () => Promise.resolve(),
};

interface HttpResponderParts {
  readonly routes: Pick<Routes, "respond">;
  readonly logger: Pick<Logger, "error" | "warn">;
  /** Whether the server is about to stop. Connections are not kept open then, so that clients go to another server. */
  readonly isDraining: () => boolean;
}

/** Sends the responses of `Routes`. */
export class HttpResponder {
  readonly #parts: HttpResponderParts;
  readonly #open = new Set<ServerResponse>();
  #onDone: () => void = () => {};
  #hasWarned = false;

  constructor(parts: HttpResponderParts) {
    this.#parts = parts;
  }

  /** Resolves when all responses are sent. After `withinMs` the rest are aborted. To be called once. */
  async done(withinMs: number): Promise<void> {
    if (this.#open.size === 0) return;
    const deadline = setTimeout(() => {
      for (const response of this.#open) response.destroy();
    }, withinMs);
    await new Promise<void>((resolve) => {
      this.#onDone = resolve;
    });
    clearTimeout(deadline);
  }

  respond(request: IncomingMessage, response: ServerResponse): void {
    const { routes, logger, isDraining } = this.#parts;
    this.#open.add(response);
    response.on("close", () => {
      this.#open.delete(response);
      if (this.#open.size === 0) this.#onDone();
    });
    routes
      .respond(request)
      .then((reply) => {
        if (reply.status === UPGRADE_REQUIRED.status) this.#warnOfProxy(request);
        if (isDraining()) response.shouldKeepAlive = false;
        response.writeHead(reply.status, responseHeaders(reply)).end(bodyOf(reply));
      })
      .catch((error: unknown) => {
        logger.error({ error }, "An HTTP request failed.");
        if (response.headersSent) response.destroy();
        else response.writeHead(500).end();
      });
  }

  /** A WebSocket's key without the header Upgrade shows a proxy that does not pass that header on. */
  #warnOfProxy({ headers }: IncomingMessage): void {
    if (this.#hasWarned || headers["sec-websocket-key"] === undefined) return;
    this.#hasWarned = true;
    const text =
      "A reverse proxy blocks WebSocket upgrades: it must use HTTP/1.1 and forward the Upgrade and Connection headers.";
    this.#parts.logger.warn({}, text);
  }

  /**
   * Handles a request to upgrade to another protocol, such as h2c, as if it were a plain one (RFC 9110 §7.8). Node no
   * longer handles the socket after such a request, so this is the last response on it.
   */
  respondWithoutUpgrade(request: IncomingMessage): void {
    const { socket } = request;
    const response = new ServerResponse(request);
    response.shouldKeepAlive = false;
    response.assignSocket(socket);
    response.on("finish", () => socket.destroySoon());
    // Unread bytes would truncate the response when the socket is closed.
    socket.on("error", destroyOnError).resume();
    socket.once("timeout", () => socket.destroy());
    this.respond(request, response);
  }
}

/** Whether a WebSocket is among the protocols that the client offers to upgrade to (RFC 6455 §4.2.1). */
export function asksForWebSocket({ headers }: IncomingMessage): boolean {
  const protocols = headers.upgrade?.toLowerCase().split(",") ?? [];
  return protocols.some((protocol) => protocol.trim() === "websocket");
}
