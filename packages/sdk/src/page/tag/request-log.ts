import { MIB } from "../../base/bytes.ts";
import { isInstance } from "../../base/realms.ts";
import { observeTimings, type Timing } from "../../platform/loads.ts";
import { isMarked } from "../../platform/origin/mark.ts";
import { personalHeader } from "../../platform/origin/personal.ts";
import { pageUrl, parseUrl } from "../../platform/urls.ts";
import { wrap, xhrPrototype } from "../../platform/wrap.ts";

const MAX_PERSONAL = 1000;
const MAX_TIMINGS = 5000;
const MAX_COPIED_BYTES = 12 * MIB;

/** A GET request of one of the page's scripts. */
export interface TappedRequest {
  readonly url: string;
  readonly headers: Headers;
  readonly sent: Promise<Response> | XMLHttpRequest;
  readonly cache?: RequestCache | undefined;
}

/**
 * What a page has requested since `rivulet.js` ran, for an engine that starts later. It watches `fetch` and `XMLHttpRequest`,
 * and changes neither requests nor responses: Resource Timing does not show that a request had `Authorization`.
 */
export class RequestLog {
  /** The URLs that must not be seeded, each with the header that makes it personal. */
  readonly personal = new Map<string, string>();
  /** The browser's own buffer has room for 250. */
  readonly timings: Timing[] = [];
  /** Of those, the ones that a waiting page has counted. */
  readonly counted = new Set<Timing>();
  /** Small ranges, with copies of their responses: browsers' HTTP caches do not give those back. */
  readonly ranges: TappedRequest[] = [];
  #copiedBytes = 0;
  /** The engine's tabs replace it. A promise that it returns replaces that of `fetch`. */
  listener = (request: TappedRequest): Promise<Response> | undefined => {
    const { url, headers, sent } = request;
    const [, first, last] = /=(\d+)-(\d+)$/.exec(headers.get("range") ?? "") ?? [];
    if (!last || isMarked(url)) return;
    this.#copiedBytes += Number(last) - Number(first);
    if (this.#copiedBytes > MAX_COPIED_BYTES) return;
    if (!("then" in sent)) return void this.ranges.push(request);
    const copying = sent.then((response) => (response.status === 206 ? response.clone() : response));
    this.ranges.push({ ...request, sent: copying });
    return copying.then(() => sent);
  };

  constructor() {
    observeTimings((timing) => this.timings.length < MAX_TIMINGS && this.timings.push(timing), {
      buffered: true,
    });
    wrap(window, "fetch", (send: () => Promise<Response>, _, [input, init]: Parameters<typeof fetch>) => {
      const sent = send();
      const request = isInstance(input, Request) ? input : undefined;
      const {
        method = request?.method ?? "GET",
        headers = request?.headers,
        cache = request?.cache,
      } = init ?? {};
      const tapped = { headers: new Headers(headers), sent, cache };
      return this.#onRequest(method, request?.url ?? input, tapped) ?? sent;
    });
    const prototype = xhrPrototype();
    const opened = new WeakMap<XMLHttpRequest, [method: string, url: unknown, Omit<TappedRequest, "url">]>();
    wrap(prototype, "open", (open, sent: XMLHttpRequest, [method, url]: [string, unknown]) => {
      opened.set(sent, [method, url, { headers: new Headers(), sent }]);
      return open();
    });
    wrap(prototype, "setRequestHeader", (set, xhr: XMLHttpRequest, header: [string, string]) => {
      const result = set();
      opened.get(xhr)?.[2].headers.append(...header);
      return result;
    });
    wrap(prototype, "send", (send, xhr: XMLHttpRequest) => {
      const result = send();
      const request = opened.get(xhr);
      if (request) this.#onRequest(...request);
      return result;
    });
  }

  #onRequest(
    method: string,
    address: unknown,
    request: Omit<TappedRequest, "url">,
  ): Promise<Response> | undefined {
    const url = parseUrl(String(address), pageUrl())?.href;
    if (!url?.startsWith("http") || !/^get$/i.test(method)) return;
    const header = personalHeader(request.headers);
    if (header && this.personal.size < MAX_PERSONAL) this.personal.set(url, header);
    return this.listener({ ...request, url });
  }
}
