import { dropOldest } from "../../base/drop-oldest.ts";
import { isAuthHeader } from "../http.ts";
import type { SentRequest } from "../playback.ts";

const MAX_ORIGINS = 64;

/** The headers and credentials mode with which the page last requested each origin, for the manifests there. */
export class Logins {
  readonly #byOrigin = new Map<
    string,
    Required<Pick<RequestInit, "credentials">> & { headers: [string, string][] }
  >();

  /** `authHeaders`: the option. */
  note(url: string, request: SentRequest | undefined, authHeaders: readonly string[]): void {
    const { origin } = new URL(url);
    const { credentials = "same-origin" } = request ?? {};
    const headers = Object.entries(request?.headers ?? {})
      .map(([name, value]): [string, string] => [name.toLowerCase(), value])
      .filter(([name]) => isAuthHeader(name, authHeaders));
    // A public file or an advert on the same host is no logout.
    const hasHeaders = Boolean(this.#byOrigin.get(origin)?.headers.length);
    if (headers.length === 0 && (credentials !== "include" || hasHeaders)) return;
    this.#byOrigin.delete(origin);
    dropOldest(this.#byOrigin.set(origin, { headers, credentials }), MAX_ORIGINS);
  }

  /** For a request that has ended, whose login may have been renewed since. */
  noteEarlier(url: string, request: SentRequest | undefined, authHeaders: readonly string[]): void {
    if (!this.#byOrigin.has(new URL(url).origin)) this.note(url, request, authHeaders);
  }

  /** `init`, with the login of the URL's origin. */
  added(url: string, init: RequestInit): RequestInit {
    const login = this.#byOrigin.get(new URL(url).origin);
    if (!login) return init;
    const headers = new Headers(init.headers);
    for (const [name, value] of login.headers) headers.set(name, value);
    // After a redirect to another origin, browsers drop Authorization and keep all other headers.
    const mayLeak = login.headers.some(([name]) => name !== "authorization");
    return { ...init, headers, credentials: login.credentials, ...(mayLeak && { redirect: "error" }) };
  }
}
