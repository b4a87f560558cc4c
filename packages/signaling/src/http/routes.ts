import { type IncomingMessage, ServerResponse, STATUS_CODES } from "node:http";
import type { Admission } from "../admission/admission.ts";
import type { LimitScale } from "../admission/rate-limits.ts";
import type { SignalingOptions } from "../config/options.ts";
import { pathOf, rawQueryOf } from "../config/request-target.ts";
import type { Protocol, ServerStats } from "../monitoring/counts.ts";
import { liveness, readiness } from "../monitoring/health.ts";
import { Metrics } from "../monitoring/metrics.ts";
import type { SignalingStats } from "../monitoring/stats.ts";
import type { HttpRequest, HttpResponse } from "../ports.ts";
import type { ProtocolParts } from "../service.ts";
import { destroyOnError } from "./client-socket.ts";
import type { OperatorToken } from "./operator-token.ts";
import { RequestBodies } from "./request-bodies.ts";

interface RoutesParts extends ProtocolParts {
  readonly admission: Admission;
  readonly scaleOf: LimitScale;
  readonly operatorToken: OperatorToken;
  readonly stats: () => ServerStats;
  readonly summary: () => SignalingStats;
}

/** Everything that is served by plain HTTP. */
export class Routes {
  readonly #parts: RoutesParts;
  readonly #metrics: Metrics;
  readonly #bodies: RequestBodies;
  readonly #open = new Set<ServerResponse>();
  #hasWarned = false;

  constructor(parts: RoutesParts) {
    this.#parts = parts;
    this.#bodies = new RequestBodies(parts.scaleOf);
    this.#metrics = new Metrics(parts.stats, () =>
      parts.services.all.flatMap((one) => one.metrics?.() ?? []),
    );
  }

  /** Resolves when all responses are sent. After `withinMs` the rest are aborted. To be called once. */
  async done(withinMs: number): Promise<void> {
    const deadline = setTimeout(() => {
      for (const response of this.#open) response.destroy();
    }, withinMs);
    for (const response of this.#open) await new Promise((resolve) => response.once("close", resolve));
    clearTimeout(deadline);
  }

  respond(request: IncomingMessage, response: ServerResponse): void {
    const { runtime, admission } = this.#parts;
    this.#open.add(response);
    response.on("close", () => this.#open.delete(response));
    this.#route(request)
      .then((reply) => {
        if (reply.status === UPGRADE_REQUIRED.status) this.#warnOfProxy(request);
        // Clients are to go to another server. A body that was not read would keep its socket.
        if (admission.isDraining || (request.method === "POST" && !request.complete))
          response.shouldKeepAlive = false;
        response.writeHead(reply.status, responseHeaders(reply)).end(bodyOf(reply));
      })
      .catch((error: unknown) => {
        runtime.logger.error({ error }, "An HTTP request failed.");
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
    this.#parts.runtime.logger.warn({}, text);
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

  async #route(incoming: IncomingMessage): Promise<HttpResponse> {
    const { options, admission, operatorToken, services, stats, summary } = this.#parts;
    const { method = "", url = "", headers, socket } = incoming;
    const path = pathOf(url, options.basePath);
    const { address } = admission.arrivalOf(socket.remoteAddress, headers);
    const readBody = (maxBytes: number) => this.#bodies.read(incoming, address, maxBytes);
    const request = { method, path, query: rawQueryOf(url), headers, address, readBody };
    const fromService = () => services.first((service) => service.respond?.(request));
    const protocol = protocolAt(path, options);
    if (protocol) return unlessGet(request) ?? fromService() ?? this.#upgradeRequired(request, protocol);
    if (path === "/healthz") return unlessGet(request) ?? liveness(summary());
    if (path === "/readyz") return unlessGet(request) ?? readiness(stats(), admission.connections);
    // Proxies hide the metrics from the public by this path, so no other spelling of it is accepted.
    if (/^\/metrics(\?|$)/.test(url))
      return unlessGet(request) ?? operatorToken.refusal(request) ?? this.#scrape();
    return fromService() ?? NOT_FOUND;
  }

  /** Browsers hide why a WebSocket failed, so a page can find out here whether its origin is the cause. */
  #upgradeRequired({ headers: { origin } }: HttpRequest, protocol: Protocol): HttpResponse {
    if (origin === undefined || this.#parts.admission.allowsOrigin(origin, protocol)) return UPGRADE_REQUIRED;
    return { ...UPGRADE_REQUIRED, body: { ...UPGRADE_REQUIRED.body, refusesOrigin: true } };
  }

  async #scrape(): Promise<HttpResponse> {
    const headers = { "content-type": this.#metrics.contentType };
    return { status: 200, body: await this.#metrics.text(), headers };
  }
}

/** Undefined for a path without WebSockets. */
export function protocolAt(path: string, { webTorrent }: SignalingOptions): Protocol | undefined {
  if (path === "/") return "rivulet";
  return webTorrent && path === "/announce" ? "webtorrent" : undefined;
}

/** Refuses other methods. Node leaves the body out of the response to HEAD. */
export function unlessGet({ method }: HttpRequest): HttpResponse | undefined {
  if (method === "GET" || method === "HEAD") return undefined;
  return { status: 405, body: { code: "method-not-allowed" }, headers: { allow: "GET, HEAD" } }; // The method is not supported. Use GET or HEAD.
}

const NOT_FOUND: HttpResponse = { status: 404, body: { code: "not-found" } }; // The path is unknown, or its feature is off. Check the URL and `basePath`.
/** For plain requests to a path on which only WebSockets are served. */
const UPGRADE_REQUIRED = {
  status: 426,
  body: { code: "upgrade-required" }, // A plain HTTP request reached a WebSocket path. Have the proxy forward the `Upgrade` header.
  headers: { upgrade: "websocket", "access-control-allow-origin": "*" },
} satisfies HttpResponse;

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

/** Whether a WebSocket is among the protocols that the client offers to upgrade to (RFC 6455 §4.2.1). */
export function asksForWebSocket({ headers }: IncomingMessage): boolean {
  const protocols = headers.upgrade?.toLowerCase().split(",") ?? [];
  return protocols.some((protocol) => protocol.trim() === "websocket");
}
