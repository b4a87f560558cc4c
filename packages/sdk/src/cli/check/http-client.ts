import { lookup } from "node:dns";
import { once } from "node:events";
import { type ClientRequestArgs, type IncomingMessage, request as send } from "node:http";
import { request as sendSecurely } from "node:https";
import type { LookupFunction } from "node:net";
import { pipeline, type Readable } from "node:stream";
import { createBrotliDecompress, createUnzip } from "node:zlib";
import { attempt } from "../../base/attempt.ts";
import { KIB } from "../../base/bytes.ts";
import { VERSION } from "../../base/version.ts";
import { type Connect, headersOf, proxyFor, readBounded } from "../../platform/node/proxy.ts";
import { failureReason } from "../../platform/node/signaling-sockets.ts";
import { parseUrl } from "../../platform/urls.ts";
import { scopeOf } from "./addresses.ts";
import { type Finding, fail, failed, Stop, stop } from "./checklist.ts";

export interface HttpRequest {
  /** Of the decoded body. The rest is not downloaded. */
  readonly maxBytes: number;
  readonly headers?: Readonly<Record<string, string>>;
  /** Makes it a POST request. */
  readonly body?: string | undefined;
  /** Called before the request and before each redirect. It returns further headers for that URL, or throws. */
  readonly before?: (url: URL) => Readonly<Record<string, string>>;
  /** Called with each response, redirects included. */
  readonly after?: (url: URL, response: Pick<HttpResponse, "status" | "headers">) => void;
}

export interface HttpResponse {
  /** After redirects. */
  readonly url: URL;
  readonly isRedirected: boolean;
  readonly status: number;
  readonly headers: Headers;
  /** Decoded, except in a 206 response. */
  readonly body: Buffer;
  /** False when the body is longer than `maxBytes`. */
  readonly isWhole: boolean;
  /** The server's IP address; undefined through a proxy. */
  readonly address: string | undefined;
}

const MAX_REDIRECTS = 10;
const REDIRECTS = [301, 302, 303, 307, 308];
/** Some sites have a CSP that is longer than Node's default. */
const MAX_HEADER_BYTES = 256 * KIB;
/** All requests together may take this many timeouts. */
const TIMEOUTS_IN_ALL = 6;

/** Browsers resolve every name below `localhost` by themselves. */
const lookupAsBrowser: LookupFunction = (host, options, done) =>
  lookup(host.endsWith(".localhost") ? "localhost" : host, options, done);

/** Requests that are bounded in time and bytes. Unlike `fetch`, they use the proxies of the environment. */
export class HttpClient {
  readonly timeoutMs: number;
  readonly #connect: Connect;
  readonly #endsAt: number;

  constructor(connect: Connect, timeoutMs: number) {
    this.#connect = connect;
    this.timeoutMs = timeoutMs;
    this.#endsAt = performance.now() + TIMEOUTS_IN_ALL * timeoutMs;
  }

  /** How to connect to a server, for a WebSocket too. */
  optionsFor(url: URL): Pick<ClientRequestArgs, "agent" | "lookup" | "maxHeaderSize"> {
    const agent = (proxyOf(url) && this.#connect(url)) ?? false;
    return { agent, lookup: lookupAsBrowser, maxHeaderSize: MAX_HEADER_BYTES };
  }

  /** @throws Stop when there is no complete response. */
  async get(first: URL, request: HttpRequest): Promise<HttpResponse> {
    const leftMs = Math.max(0, Math.floor(this.#endsAt - performance.now()));
    const signal = AbortSignal.timeout(Math.min(this.timeoutMs, leftMs));
    for (let url = first, redirects = 0; redirects <= MAX_REDIRECTS; redirects++) {
      const response = await this.#send(url, request, signal);
      const head = { status: response.statusCode ?? 0, headers: headersOf(response) };
      const address = proxyOf(url) ? undefined : response.socket.remoteAddress;
      const location = REDIRECTS.includes(head.status) ? head.headers.get("location") : null;
      try {
        request.after?.(url, head);
        if (location === null)
          return { url, isRedirected: redirects > 0, address, ...head, ...(await read(response, request)) };
      } catch (error) {
        throw error instanceof Stop ? error : new Stop(unreadable(url, error, signal.aborted));
      } finally {
        response.destroy();
      }
      url = parseUrl(location, url.href) ?? fail(`${url} redirects to an invalid URL.`, FIX_REDIRECT);
    }
    return fail(`${first} redirects more than ${MAX_REDIRECTS} times.`, FIX_REDIRECT);
  }

  async #send(url: URL, request: HttpRequest, signal: AbortSignal): Promise<IncomingMessage> {
    if (!/^https?:$/.test(url.protocol)) fail(`${url} is not an HTTP URL.`, "Correct the URL.");
    const headers = {
      "user-agent": USER_AGENT,
      accept: "*/*",
      // As in browsers, a range is requested without compression.
      "accept-encoding": request.headers?.range ? "identity" : "gzip, deflate, br",
      ...request.headers,
      ...request.before?.(url),
    };
    try {
      const options = { ...this.optionsFor(url), method: request.body ? "POST" : "GET", headers, signal };
      const sent = (url.protocol === "https:" ? sendSecurely : send)(url, options).end(request.body);
      // Errors after the response has begun reach its body too.
      sent.on("error", () => {});
      return (await once(sent, "response", { signal }))[0] as IncomingMessage;
    } catch (error) {
      return stop(unreachable(url, error));
    }
  }
}

export const USER_AGENT = `Mozilla/5.0 (compatible; rivulet-check/${VERSION})`;

const FIX_REDIRECT = "Correct the server's redirect rules.";

/** Browsers use no proxy for their own machine. */
function proxyOf(url: URL): URL | undefined {
  return scopeOf(url.hostname) === "loopback" ? undefined : proxyFor(url);
}

/** A connection that failed. */
export function unreachable(url: URL, error: unknown): Finding {
  const reason = failureReason(error, proxyOf(url));
  const fix = /certificate/.test(reason)
    ? `Install a valid certificate for ${url.hostname}, with its full chain. For a private CA, set NODE_EXTRA_CA_CERTS.`
    : /TLS/.test(reason)
      ? "Enable TLS on that port, or correct the URL."
      : "Check the URL and its DNS record, that the server is running, and that the firewall allows its port.";
  return failed(`${url} cannot be reached: ${reason}.`, fix, `connect ${url.host}`);
}

function unreadable(url: URL, error: unknown, isLate: boolean): Finding {
  const because = (cause: string, what: string, fix: string) =>
    failed(`${url} ${what}.`, fix, `${cause} ${url.host}`);
  if (isLate) return because("slow", "did not finish in time", "Check the server, or raise --timeout.");
  return /^(Z_|ERR__ERROR|ERR_BROTLI)/.test((error as NodeJS.ErrnoException).code ?? "")
    ? because("encoding", "is not compressed as its Content-Encoding says", "Correct or remove that header.")
    : because("connect", "was interrupted", "Check the server's log.");
}

async function read(
  response: IncomingMessage,
  { maxBytes }: HttpRequest,
): Promise<Pick<HttpResponse, "body" | "isWhole">> {
  const encoding = (response.statusCode !== 206 && response.headers["content-encoding"]) || "";
  const decoder = /^br$/i.test(encoding)
    ? createBrotliDecompress()
    : /gzip|deflate/i.test(encoding) && createUnzip();
  const source: Readable = decoder ? pipeline(response, decoder, () => {}) : response;
  const body = await readBounded(source, maxBytes);
  return { body: body.subarray(0, maxBytes), isWhole: body.length <= maxBytes };
}

/** Without parameters, in lower case. */
export function mediaTypeIn({ headers }: Pick<HttpResponse, "headers">): string {
  return (headers.get("content-type") ?? "").replace(/;.*/s, "").trim().toLowerCase();
}

/** True for an HTML document, which single-page apps send in place of every missing file. */
export function isHtml({ body }: Pick<HttpResponse, "body">): boolean {
  return /^\s*<(!doctype html|html|head|!--)/i.test(body.toString("utf8", 0, 256));
}

/** What came in place of a file that is not HTML; undefined if the file came. */
export function missingAs(response: HttpResponse): string | undefined {
  if (response.status !== 200) return `HTTP ${response.status}`;
  return isHtml(response) ? "an HTML page" : undefined;
}

/** The `code` and `message` of the signaling server's JSON errors. */
export function serverError(body: Buffer): { readonly code?: string; readonly message?: string } {
  const { code, message } = attempt(() => JSON.parse(body.toString())) ?? {};
  return typeof code === "string" ? { code, ...(typeof message === "string" && { message }) } : {};
}
