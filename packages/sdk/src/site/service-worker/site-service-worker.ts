import { fetchNetwork, replaceFetch } from "./network.ts";

interface RequestEvent extends Event {
  readonly request: Request;
  respondWith(response: Promise<Response>): void;
}

interface Handlers<FetchEvent> {
  /** Undefined for a request that is left to the network. */
  readonly handle: (event: FetchEvent) => Promise<Response> | undefined;
  /** The site's Service Worker sends a request that it made itself. */
  readonly onOwnRequest: (url: string, headers: Headers) => void;
}

/**
 * Stands in for the network inside the site's own Service Worker, so that its caches, routes and headers come first.
 * `handle` gets the requests that none of the site's listeners responds to, and those that one passes to `fetch` unchanged.
 */
export function yieldToSiteServiceWorker<FetchEvent extends RequestEvent>(
  scope: EventTarget & { fetch: typeof fetch; readonly location: Pick<Location, "href"> },
  { handle, onOwnRequest }: Handlers<FetchEvent>,
): void {
  const events = new WeakMap<Request, FetchEvent>();
  const listen = scope.addEventListener.bind(scope);
  listen("fetch", (event) => events.set((event as FetchEvent).request, event as FetchEvent));

  // Listeners run in the order in which they were added, until one responds.
  const respond = (event: Event) => {
    const response = handle(event as FetchEvent);
    if (response) (event as FetchEvent).respondWith(response);
  };
  const listenLast = () => {
    scope.removeEventListener("fetch", respond);
    listen("fetch", respond);
  };
  scope.addEventListener = (...listener) => {
    listen(...listener);
    if (listener[0] === "fetch") listenLast();
  };
  // After the site's script, which may set `onfetch`.
  queueMicrotask(listenLast);

  replaceFetch(scope, async (input, init) => {
    const request = input instanceof Request ? input : undefined;
    const event = request && !init && !request.integrity ? events.get(request) : undefined;
    const response = event && (await handle(event));
    if (response) return asFetched(response, event.request.url);
    const { href } = new URL(request?.url ?? String(input), scope.location.href);
    onOwnRequest(href, new Headers(init?.headers ?? request?.headers));
    return fetchNetwork(input, init);
  });
}

/** Service Workers commonly cache a response only if its type is `basic`, which that of a constructed one is not. */
function asFetched(response: Response, url: string): Response {
  if (response.type !== "default") return response;
  return Object.defineProperties(response, {
    type: { value: "basic" },
    url: { value: url.split("#", 1)[0] },
    clone: { value: () => asFetched(Response.prototype.clone.call(response), url) },
  });
}
