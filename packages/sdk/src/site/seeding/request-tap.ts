import { MIB } from "../../base/bytes.ts";
import { isInstance } from "../../base/realms.ts";
import { isMarked } from "../../platform/origin/mark.ts";
import { pageUrl, parseUrl } from "../../platform/urls.ts";
import { isPersonal, isPrivate } from "../personal.ts";
import type { Load } from "./loads.ts";

/** A copy is read to its end even if the page cancels its own, so only small ranges are copied. */
const MAX_RANGE_BYTES = 4 * MIB;

interface TapParts {
  readonly report: (load: Load) => void;
  /** False for a URL that the loaded manifests do not list. */
  readonly mayBeListed: (url: string) => boolean;
  /** The engine sends a request of its own. */
  readonly onMarked: (url: string) => void;
  /** False while no more copies can be kept. */
  readonly hasRoom: () => boolean;
}

/**
 * Watches the page's `fetch` and `XMLHttpRequest`, and changes neither requests nor responses. Resource Timing does not show
 * that a request had `Authorization`, and browsers' HTTP caches do not give ranges back without risking a request.
 */
export function tapRequests({ report, mayBeListed, onMarked, hasRoom }: TapParts, scope = globalThis): void {
  /** Returns what to call with the response; undefined for a request that is of no interest. */
  const onRequest = (method: string, address: unknown, headers: Headers) => {
    const url = parseUrl(String(address), pageUrl())?.href;
    if (!url?.startsWith("http") || !/^get$/i.test(method)) return;
    if (isMarked(url)) return void onMarked(url);
    if (isPersonal(headers)) return void report({ kind: "request", url, isPersonal: true });
    if (!mayBeListed(url)) return;
    if (headers.has("accept")) report({ kind: "request", url, accept: headers.get("accept") });
    const [, first, last] = /^bytes=(\d+)-(\d+)$/.exec(headers.get("range") ?? "") ?? [];
    return (status: number, head: Headers, copy: () => Promise<ArrayBuffer>) => {
      if (/no-store/i.test(head.get("cache-control") ?? ""))
        report({ kind: "request", url, isUncached: true });
      const offset = Number(first);
      if (status === 206 && Number(last) - offset < MAX_RANGE_BYTES && !isPrivate(head) && hasRoom())
        copy().then(
          (body) => report({ kind: "range", url, offset, bytes: new Uint8Array(body) }),
          () => undefined,
        );
    };
  };

  after(scope, "fetch", (fetching: Promise<Response>, _, [input, init]: Parameters<typeof fetch>) => {
    const request = isInstance(input, Request) ? input : undefined;
    const headers = new Headers(init?.headers ?? request?.headers);
    const onResponse = onRequest(init?.method ?? request?.method ?? "GET", request?.url ?? input, headers);
    // The page gets the derived promise, so that a rejection which it does not handle is still reported.
    return (
      onResponse &&
      fetching.then((response) => {
        const isUncached = (init?.cache ?? request?.cache) === "no-store";
        if (isUncached) report({ kind: "request", url: response.url, isUncached });
        onResponse(response.status, response.headers, async () => response.clone().arrayBuffer());
        return response;
      })
    );
  });

  const { prototype } = scope.XMLHttpRequest;
  const opened = new WeakMap<XMLHttpRequest, Parameters<typeof onRequest>>();
  after(prototype, "open", (_, xhr: XMLHttpRequest, [method, url]: [string, unknown]) => {
    opened.set(xhr, [method, url, new Headers()]);
  });
  after(prototype, "setRequestHeader", (_, xhr: XMLHttpRequest, header: [string, string]) => {
    opened.get(xhr)?.[2].append(...header);
  });
  after(prototype, "send", (_, xhr: XMLHttpRequest) => {
    const request = opened.get(xhr);
    const onResponse = request && onRequest(...request);
    if (!onResponse) return;
    // Before `load`, whose listeners may transfer the buffer.
    const onChange = () => {
      if (xhr.readyState !== xhr.DONE) return;
      xhr.removeEventListener("readystatechange", onChange);
      if (opened.get(xhr) !== request) return;
      const lines = xhr.getAllResponseHeaders().matchAll(/^(cache-control|vary): (.*)/gim);
      const head = new Headers(
        [...lines].map(([, name = "", value = ""]): [string, string] => [name, value]),
      );
      onResponse(xhr.status, head, () => new Blob([xhr.response]).arrayBuffer());
    };
    if (xhr.readyState === xhr.DONE) onChange();
    else xhr.addEventListener("readystatechange", onChange);
  });
}

/** Calls `observe` after each call of a method. Its result, if there is one, replaces the method's; its errors are dropped. */
function after<Result, Self, Arguments>(
  owner: object,
  name: string,
  observe: (result: Result, self: Self, args: Arguments) => unknown,
): void {
  const apply = (method: () => Result, self: Self, args: unknown[]): unknown => {
    const result: Result = Reflect.apply(method, self, args);
    try {
      return observe(result, self, args as Arguments) ?? result;
    } catch {
      // Invalid arguments, which the method reports itself.
      return result;
    }
  };
  // Fails silently where the page has frozen the method.
  Reflect.set(owner, name, new Proxy(Reflect.get(owner, name), { apply }));
}
