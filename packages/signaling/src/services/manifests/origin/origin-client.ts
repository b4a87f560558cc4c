import { Agent, type ClientRequest, type IncomingMessage, request as requestHttp } from "node:http";
import { request as requestHttps, Agent as SecureAgent } from "node:https";
import { mayLeaveFolder } from "../../../admission/url-prefixes.ts";
import type { ManifestOptions } from "../../../config/options.ts";
import type { Session } from "../common/caller.ts";
import { type Failure, failed } from "../common/failure.ts";
import { quoted, withoutQuery } from "../common/quoting.ts";
import type { ByteRange } from "../common/section.ts";
import type { AllowedOrigins } from "./allowed-origins.ts";
import type { Sign } from "./bucket.ts";
import { readBucketCode } from "./bucket-errors.ts";
import type { Credentials } from "./credentials.ts";
import { ADDRESS_REFUSED, isRefusedLiteral, pinnedLookup, type Resolve } from "./resolve.ts";
import { headOf, type ResponseHead, retryAfterOf, tagOf, type Validators } from "./response-head.ts";

export interface OriginRequest {
  /** Of an allowed origin, or the target of a mapping. */
  readonly url: URL;
  /** Given: the bytes are requested only if they have changed. */
  readonly validators?: Validators | undefined;
  /** Given: only these bytes are requested, and no others are accepted. */
  readonly range?: ByteRange | undefined;
  /** Only the head is wanted: by this method, and with GET for the first byte alone. `receive` gets a whole body that has no length. */
  readonly probe?: "HEAD" | "GET" | undefined;
  /** The content codings that the caller decodes. By default none: hashes are of the decoded bytes. */
  readonly codings?: readonly string[];
  readonly maxBytes: number;
  /** Called with the head of each successful response. A failure ends the fetch. */
  readonly inspect?: ((head: ResponseHead) => Failure | undefined) | undefined;
  /** Called before the first byte. The function that it returns is called with each chunk. */
  receive?(head: ResponseHead): (chunk: Uint8Array) => void;
  /** For a bucket. A redirect is not signed. */
  readonly sign?: Sign | undefined;
  /** See `Caller`. */
  readonly site?: string | undefined;
  readonly session?: Session | undefined;
  /** The session takes the response's cookies. */
  readonly isPlaylist?: boolean;
  readonly onBytes?: (bytes: number) => void;
}

interface SentRequest extends OriginRequest {
  /** The service's own credentials for the origin. */
  readonly login: Readonly<Record<string, string>> | undefined;
}

export type OriginResponse =
  | {
      /** `probed`: the body was not read. `ignored`: the same, but the origin has begun to send all of it. */
      readonly type: "complete" | "unchanged" | "probed" | "ignored";
      /** Where the resource was found, after redirects. */
      readonly url: URL;
      readonly head: ResponseHead;
    }
  | Failure;

const TIMEOUT = new Error("The origin is too slow, or has stopped sending.");
const MAX_REDIRECTS = 3;
const REDIRECTS: ReadonlySet<number> = new Set([301, 302, 303, 307, 308]);
const GONE: ReadonlySet<number> = new Set([404, 410]);

/** Fetches over HTTP, from allowed origins at allowed addresses only. */
export class OriginClient {
  readonly #options: ManifestOptions;
  readonly #origins: AllowedOrigins;
  readonly #resolve: Resolve;
  readonly #agents = new Map<string, Agent>();
  readonly #credentials: Credentials | undefined;
  readonly #running = new Set<AbortController>();
  #isClosed = false;
  #fetches = 0;
  #bytes = 0;

  constructor(parts: {
    options: ManifestOptions;
    origins: AllowedOrigins;
    resolve: Resolve;
    credentials?: Credentials | undefined;
  }) {
    const { options, origins, resolve } = parts;
    this.#options = options;
    this.#origins = origins;
    this.#credentials = parts.credentials;
    this.#resolve = resolve;
  }

  /** Requests since the start, including those after redirects. */
  get fetches(): number {
    return this.#fetches;
  }

  /** Bytes of bodies since the start. */
  get bytes(): number {
    return this.#bytes;
  }

  /** Never rejects. */
  async get(request: OriginRequest): Promise<OriginResponse> {
    if (this.#isClosed) return failed("origin-failed", "The server is shutting down.");
    const abort = new AbortController();
    const timer = setTimeout(() => abort.abort(TIMEOUT), this.#options.manifestFetchTimeoutMs);
    this.#running.add(abort);
    let url = request.url;
    let login = this.#credentials?.get(url.origin);
    try {
      for (let redirects = 0; ; redirects++) {
        if (isRefusedLiteral(url, this.#isTrusted(url))) return addressRefused(url);
        const signed = redirects === 0 && request.sign ? await request.sign(url) : undefined;
        const response = await this.#request(url, { ...request, login: signed ?? login }, abort.signal);
        const { statusCode = 0, headers } = response;
        if (request.isPlaylist) request.session?.receive(url, response);
        if (!REDIRECTS.has(statusCode) || headers.location === undefined)
          return await receive(response, {
            url,
            request,
            count: (bytes) => {
              this.#bytes += bytes;
              request.onBytes?.(bytes);
            },
          });
        response.destroy();
        if (redirects === MAX_REDIRECTS)
          return failed(
            "too-many-redirects",
            `${withoutQuery(request.url.href)} is redirected more than ${MAX_REDIRECTS} times.`,
          );
        const next = this.#origins.redirected(headers.location, url);
        if (next.type === "failed")
          return failed("redirect-not-allowed", `${withoutQuery(url.href)} is redirected: ${next.message}`);
        // A token allowed the requested URL, and an open redirect must not reach other private files.
        if (!isInFolderOf(request.url, next.url)) login = undefined;
        url = next.url;
      }
    } catch (error) {
      if (codeOf(error) === ADDRESS_REFUSED) return addressRefused(url);
      if (abort.signal.reason === TIMEOUT || error === TIMEOUT)
        return failed("origin-timeout", `${withoutQuery(url.href)} timed out.`);
      return failed(
        "origin-failed",
        `${withoutQuery(url.href)} cannot be fetched (${codeOf(error) ?? "error"}).`,
      );
    } finally {
      clearTimeout(timer);
      this.#running.delete(abort);
    }
  }

  /** Ends all fetches. Later ones fail immediately, which also empties their queue. */
  close(): void {
    this.#isClosed = true;
    for (const abort of this.#running) abort.abort();
    for (const agent of this.#agents.values()) agent.destroy();
  }

  /** Connections that may lead to private addresses are never reused for other URLs. */
  #agentFor(url: URL, keepAlive: boolean): Agent {
    const allowPrivate = this.#isTrusted(url);
    return this.#agents.getOrInsertComputed(`${url.protocol} ${allowPrivate} ${keepAlive}`, () => {
      const lookup = pinnedLookup({ resolve: this.#resolve, allowPrivate });
      // Idle connections are closed before the origin, or a firewall on the way, forgets them.
      const options = { lookup, keepAlive, timeout: this.#options.manifestSilenceMs };
      return url.protocol === "https:" ? new SecureAgent(options) : new Agent(options);
    });
  }

  #isTrusted(url: URL): boolean {
    return this.#options.manifestAllowPrivate || this.#origins.isNamedInMap(url);
  }

  /** Uses a kept connection if there is one. If the origin was just closing it, the GET is sent again over a new one. */
  async #request(url: URL, request: SentRequest, signal: AbortSignal): Promise<IncomingMessage> {
    const first = this.#send(url, request, { signal, agent: this.#agentFor(url, true) });
    const isStale = (code: unknown) => first.reusedSocket && !signal.aborted && STALE.has(code);
    try {
      const response = await responseTo(first);
      if (!isStale(response.statusCode)) return response;
      response.destroy();
    } catch (error) {
      if (!isStale(codeOf(error))) throw error;
    }
    return responseTo(this.#send(url, request, { signal, agent: this.#agentFor(url, false) }));
  }

  #send(
    url: URL,
    { validators, range, probe, login, codings, site, session }: SentRequest,
    via: { readonly signal: AbortSignal; readonly agent: Agent },
  ): ClientRequest {
    const tag = validators && tagOf(validators);
    const date = tag === undefined ? validators?.lastModified : undefined;
    const cookie = session?.cookieFor(url);
    const headers = {
      ...(site !== undefined && { origin: site, referer: `${site}/` }),
      ...(cookie && { cookie }),
      ...login,
      accept: "*/*",
      "accept-encoding": codings?.join(", ") ?? "identity",
      "user-agent": "rivulet-signal",
      ...(range && { range: `bytes=${range.offset}-${range.offset + range.sizeBytes - 1}` }),
      ...(probe === "GET" && { range: "bytes=0-0" }),
      ...(tag !== undefined && { "if-none-match": tag }),
      ...(date !== undefined && { "if-modified-since": date }),
    };
    this.#fetches += 1;
    const common = { method: probe ?? "GET", headers, ...via, timeout: this.#options.manifestSilenceMs };
    const sent = url.protocol === "https:" ? requestHttps(url, common) : requestHttp(url, common);
    // Node shortens a kept socket's timeout to the origin's `Keep-Alive`, and does not restore it (nodejs/node#53458).
    return sent.once("socket", (socket) => socket.setTimeout(common.timeout));
  }
}

function isInFolderOf(requested: URL, { href, pathname }: URL): boolean {
  return href.startsWith(new URL(".", requested).href) && !mayLeaveFolder(pathname);
}

/** How idle connections end: some servers send 408 before they close one (RFC 9110 §15.5.9). */
const STALE: ReadonlySet<unknown> = new Set(["ECONNRESET", "EPIPE", 408]);

function responseTo(request: ClientRequest): Promise<IncomingMessage> {
  return new Promise((resolve, reject) => {
    request.once("response", (response) => {
      // Once there is a response, an error of the request does not reach it.
      request.on("timeout", () => response.destroy(TIMEOUT));
      resolve(response);
    });
    request.on("error", reject);
    request.on("timeout", () => request.destroy(TIMEOUT));
    request.end();
  });
}

async function receive(
  response: IncomingMessage,
  about: { readonly url: URL; readonly request: OriginRequest; readonly count: (bytes: number) => void },
): Promise<OriginResponse> {
  const { url, request, count } = about;
  const refuse = (failure: Failure): Failure => {
    response.destroy();
    return failure;
  };
  const { statusCode = 0 } = response;
  const name = withoutQuery(request.url.href);
  const isUnchanged = statusCode === 304 && request.validators !== undefined;
  if (!isUnchanged && statusCode !== 200 && !(statusCode === 206 && (request.range || request.probe))) {
    const code = GONE.has(statusCode) ? "resource-missing" : "origin-failed";
    const retryAfterMs = retryAfterOf(response);
    const advice = isInFolderOf(request.url, url)
      ? " If viewers can play it, it needs their login or refuses this server: see --manifest-credentials-file."
      : " It is redirected out of its folder, where no credentials are sent; use the final URL.";
    const hint = statusCode === 401 || statusCode === 403 ? advice : "";
    return refuse({
      ...failed(code, `${name} responded with HTTP ${statusCode}.${hint}`),
      status: statusCode,
      ...(request.sign && { bucketCode: await readBucketCode(response) }),
      ...(retryAfterMs && { retryAfterMs }),
    });
  }
  const head = headOf(response);
  const objection = request.inspect?.(head);
  if (objection) return refuse(objection);
  const isWhole = request.probe === "GET" && statusCode === 200;
  if (isWhole && (head.sizeBytes !== undefined || !request.receive)) {
    response.destroy();
    // It may be in the socket's buffers already.
    count(Math.min(head.sizeBytes ?? 0, request.maxBytes));
    return { type: "ignored", url, head };
  }
  if (isUnchanged || (request.probe && !isWhole)) {
    response.resume();
    return { type: isUnchanged ? "unchanged" : "probed", url, head };
  }
  if (request.range && !hasRange(response, request.range))
    return refuse(
      failed(
        "range-unsupported",
        `${name} did not respond with the requested byte range; enable Range requests there.`,
      ),
    );
  const { codings = ["identity"] } = request;
  if (head.coding !== "identity" && !codings.includes(head.coding))
    return refuse({
      ...failed("content-encoded", `${name} is compressed despite Accept-Encoding: ${codings.join(", ")}.`),
      mediaType: head.mediaType,
    });
  const tooLarge = () => refuse(failed("resource-too-large", `${name} exceeds ${request.maxBytes} bytes.`));
  if ((head.sizeBytes ?? 0) > request.maxBytes) return tooLarge();
  const take = request.receive?.(head);
  let received = 0;
  for await (const chunk of response) {
    if (!(chunk instanceof Uint8Array)) throw new TypeError("A response without an encoding gives bytes.");
    received += chunk.byteLength;
    count(chunk.byteLength);
    // Content-Length may be missing or wrong.
    if (received > request.maxBytes) return tooLarge();
    take?.(chunk);
  }
  return { type: "complete", url, head };
}

/** Whether the body is that range, or as much of it as the file has. */
function hasRange({ statusCode, headers }: IncomingMessage, { offset, sizeBytes }: ByteRange): boolean {
  if (statusCode === 200) return offset === 0 && Number(headers["content-length"]) <= sizeBytes;
  const [, first, last, total] = /^bytes (\d+)-(\d+)\/(\d+|\*)$/i.exec(headers["content-range"] ?? "") ?? [];
  const end = Math.min(offset + sizeBytes, Number(total) || Number.POSITIVE_INFINITY);
  return Number(first) === offset && Number(last) === end - 1;
}

function addressRefused(url: URL): Failure {
  return failed(
    "address-not-allowed",
    `${quoted(url.host)} has a non-public address, which SSRF protection blocks; use --origin-map, or for an intranet --manifest-allow-private.`,
  );
}

function codeOf(error: unknown): string | undefined {
  return error instanceof Error && "code" in error && typeof error.code === "string" ? error.code : undefined;
}
