import { KIB } from "../../base/bytes.ts";
import { noCors } from "../../protocol/advice/server-advice.ts";
import { isSecure, type Requester, whyBlocked } from "./addresses.ts";
import { type Finding, failed, ok, skipped, stop, worstOf } from "./checklist.ts";
import type { HttpClient, HttpResponse } from "./http-client.ts";

export interface VisitorRequest {
  /** What it is, such as "the manifest". */
  readonly what: string;
  readonly maxBytes?: number;
  readonly headers?: Readonly<Record<string, string>>;
  /** Makes it a POST request. */
  readonly body?: string | undefined;
  /** `no-cors` for a classic script. */
  readonly mode?: "cors" | "no-cors";
  /** A response header that the page has to read. */
  readonly reads?: string | undefined;
  /** Sent only to this origin, whatever redirects there are. */
  readonly login?: Login | undefined;
}

export interface Login {
  readonly origin: string;
  readonly authorization: string;
}

interface VisitedPage extends Requester {
  /** The CSP has `upgrade-insecure-requests`. */
  readonly upgradesRequests: boolean;
  /** From the user name and password in the page's URL. */
  readonly login: Login | undefined;
}

export function authorizationFor(url: URL, ...logins: (Login | undefined)[]): Record<string, string> {
  const login = logins.find((one) => one?.origin === url.origin);
  return login ? { authorization: login.authorization } : {};
}

/**
 * Sends a page's requests. It reads responses that CORS would hide, and notes them, so that a host without CORS is one
 * failure and its files are still checked.
 */
export class Visitor {
  readonly http: HttpClient;
  readonly page: VisitedPage;
  /** What the page requests with `fetch`, by URL. */
  readonly fetched = new Map<string, string>();
  /** The other origins, each with its first CORS problem. */
  readonly #origins = new Map<string, Finding | undefined>();

  constructor(http: HttpClient, page: VisitedPage) {
    this.http = http;
    this.page = page;
  }

  /** The URL that a browser requests for this one. */
  upgraded(url: URL): URL {
    const isUpgraded = this.page.upgradesRequests && /^(http|ws):$/.test(url.protocol) && !isSecure(url);
    return isUpgraded ? new URL(url.href.replace(":", "s:")) : url;
  }

  /** As `load`, for what `connect-src` applies to. */
  async fetch(url: URL, request: VisitorRequest): Promise<HttpResponse> {
    const response = await this.load(url, request);
    if (response.status >= 400) return response;
    this.fetched.set(this.upgraded(url).href, request.what);
    if (response.url.origin !== this.upgraded(url).origin) this.fetched.set(response.url.href, request.what);
    return response;
  }

  /** @throws Stop when there is no response. */
  load(first: URL, request: VisitorRequest): Promise<HttpResponse> {
    const { maxBytes = 1024 * KIB, headers = {}, mode = "cors" } = request;
    const own = this.page.url.origin;
    /** The `Origin` header; undefined while the request is same-origin (Fetch Standard, 3.1). */
    let origin: string | undefined;
    let previous = own;
    return this.http.get(this.upgraded(first), {
      maxBytes,
      headers,
      body: request.body,
      before: (url) => {
        const blocked = whyBlocked(url, this.page);
        if (blocked) stop(blocked);
        if (mode === "cors" && previous !== url.origin) origin = previous === own && !origin ? own : "null";
        previous = url.origin;
        return {
          // Hotlink protection expects it.
          referer: `${own}/`,
          ...(origin && { origin }),
          ...authorizationFor(url, request.login, this.page.login),
        };
      },
      after: (url, response) => {
        if (origin === undefined || response.status >= 400) return;
        const problem = corsProblem(url, response, { ...request, origin });
        this.#origins.set(url.origin, this.#origins.get(url.origin) ?? problem);
      },
    });
  }

  /** Of all requests so far. */
  checkCors(): Finding {
    const origins = [...this.#origins.keys()].sort();
    if (origins.length === 0) return skipped("Nothing was loaded from another origin.");
    return worstOf(
      origins.map((origin) => this.#origins.get(origin)),
      ok(`The page may read from ${origins.join(", ")}.`),
    );
  }
}

function corsProblem(
  url: URL,
  { status, headers }: Pick<HttpResponse, "status" | "headers">,
  { origin, what, reads }: VisitorRequest & { readonly origin: string },
): Finding | undefined {
  const allowed = headers.get("access-control-allow-origin");
  const { why, fix } = noCors(url.origin, origin === "null" ? "*" : origin, what);
  if (allowed === null) return failed(why, fix);
  if (allowed !== "*" && allowed !== origin)
    return failed(`${url.origin} sends ${what} for the origin "${allowed}".`, fix);
  if (status >= 300 || !reads || !headers.has(reads)) return undefined;
  const exposed = (headers.get("access-control-expose-headers") ?? "").toLowerCase().split(/\s*,\s*/);
  if (exposed.includes(reads) || exposed.includes("*")) return undefined;
  return failed(`${url.origin} hides the header ${reads}.`, `Add ${reads} to Access-Control-Expose-Headers.`);
}
