import { wrap } from "../../platform/wrap.ts";

/** What was done to an XMLHttpRequest that is not sent yet. */
export interface XhrChanges {
  /** Undefined until it is opened. */
  url: string | undefined;
  readonly headers: Headers;
  /** False for another method, and for a request with a user name. */
  isGet: boolean;
  hasListeners: boolean;
}

/** The result follows all later calls. */
export function watchChanges(xhr: XMLHttpRequest): XhrChanges {
  const changes: XhrChanges = { url: undefined, headers: new Headers(), isGet: true, hasListeners: false };
  watch(xhr, "open", (method: string, url: string | URL, _async?: boolean, user?: string | null) => {
    changes.url = String(url);
    changes.isGet &&= method.toUpperCase() === "GET" && !user;
  });
  watch(xhr, "setRequestHeader", (name, value) => changes.headers.append(name, value));
  watch(xhr, "addEventListener", () => {
    changes.hasListeners = true;
  });
  return changes;
}

type XhrMethods = Pick<XMLHttpRequest, "open" | "setRequestHeader" | "addEventListener">;

/** How many watched calls are running. Scripts that monitor a page's requests add listeners during `open`. */
let depth = 0;

/** Reports the calls that the page makes itself. */
function watch<Name extends keyof XhrMethods>(
  xhr: XMLHttpRequest,
  name: Name,
  onCall: (...args: Parameters<XhrMethods[Name]>) => void,
): void {
  wrap(xhr, name, (call, _, args: Parameters<XhrMethods[Name]>) => {
    if (depth === 0) onCall(...args);
    depth++;
    try {
      return call();
    } finally {
      depth--;
    }
  });
}
