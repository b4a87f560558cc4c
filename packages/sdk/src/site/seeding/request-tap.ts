import { MIB } from "../../base/bytes.ts";
import type { TappedRequest } from "../../page/tag/request-log.ts";
import type { Load } from "../../platform/loads.ts";
import { isPrivate } from "../../platform/origin/personal.ts";

/** A copy is read to its end even if the page cancels its own, so only small ranges are copied. */
const MAX_RANGE_BYTES = 4 * MIB;

interface TapParts {
  readonly report: (load: Load) => void;
  /** False while no more copies can be kept. */
  readonly hasRoom: () => boolean;
}

/**
 * Reports a script's request for a listed file, and copies a range: browsers' HTTP caches do not give those back without risking a request.
 * `isLate`: it was sent before the engine started.
 */
export function tapRequest(
  { url, headers, sent, cache }: TappedRequest,
  { report, hasRoom }: TapParts,
  isLate = false,
): Promise<Response> | undefined {
  if (headers.has("accept")) report({ kind: "request", url, accept: headers.get("accept") });
  const [, first, last] = /^bytes=(\d+)-(\d+)$/.exec(headers.get("range") ?? "") ?? [];
  const onResponse = (status: number, head: Headers, copy: () => Promise<ArrayBuffer>) => {
    if (/no-store/i.test(`${cache} ${head.get("cache-control")}`))
      report({ kind: "request", url, isUncached: true });
    const offset = Number(first);
    if (status === 206 && Number(last) - offset < MAX_RANGE_BYTES && !isPrivate(head) && hasRoom())
      copy().then(
        (body) => report({ kind: "range", url, offset, bytes: new Uint8Array(body) }),
        () => undefined,
      );
  };
  // The page gets the derived promise, so that a rejection which it does not handle is still reported.
  if ("then" in sent)
    return sent.then((response) => {
      onResponse(response.status, response.headers, async () => response.clone().arrayBuffer());
      return response;
    });

  // Before `load`, whose listeners may transfer the buffer.
  const onChange = () => {
    if (sent.readyState !== sent.DONE) return;
    stop();
    const lines = sent.getAllResponseHeaders().matchAll(/^(cache-control|vary|content-range): (.*)/gim);
    const head = new Headers([...lines].map(([, name = "", value = ""]): [string, string] => [name, value]));
    // The page may have sent another request with the same object.
    const isSameRange = head.get("content-range")?.startsWith(`bytes ${first}-`);
    if (isLate && !(isSameRange && sent.responseURL === url)) return;
    onResponse(sent.status, head, () => new Blob([sent.response]).arrayBuffer());
  };
  const stop = () => sent.removeEventListener("readystatechange", onChange);
  sent.addEventListener("readystatechange", onChange);
  // The page sends another request with the same object.
  sent.addEventListener("loadstart", stop, { once: true });
  return void onChange();
}
