import { attempt } from "../../base/attempt.ts";
import { isPrecompressed } from "../../base/http.ts";
import type { Origin, OriginRequest } from "../../platform/origin/port.ts";
import { lastByteRange, withContentRange } from "./hidden-range.ts";
import type { ResponseHead } from "./response-match.ts";

/**
 * Requests one byte of a file, past the HTTP cache. It follows redirects: a login page gives itself away by its length.
 * Undefined after a network error.
 */
export async function probe(
  origin: Origin,
  { url, sizeBytes, init }: Pick<OriginRequest, "url" | "sizeBytes" | "init">,
): Promise<ResponseHead | undefined> {
  // No range of a file that is stored compressed can be decoded.
  const hasRange = sizeBytes > 0 && !isPrecompressed(url) && !origin.needsPreflight?.(url);
  const range = hasRange ? lastByteRange(sizeBytes) : null;
  const headers = { ...init?.headers, ...(range && { range }) };
  const send = (method: string) =>
    origin.send?.(url, { ...init, method, headers, cache: "no-store" }).catch(() => undefined);
  const mayGet = hasRange && !hasOwnServiceWorker();
  // A presigned URL refuses HEAD.
  const isGet = mayGet && (!origin.ignoresRanges?.(url) || url.includes("?"));
  let sent = await send(isGet ? "GET" : "HEAD");
  if (mayGet && !isGet && sent?.status === 405) sent = await send("GET");
  if (!sent) return undefined;
  const response = withContentRange(sent, range, sizeBytes);
  void response.body?.cancel().catch(() => undefined);
  return { status: sent.status, headers: response.headers, type: sent.type, redirected: false };
}

/** The site's own may respond to a GET from the Cache API, or put a login page there. */
function hasOwnServiceWorker(): boolean {
  const script = attempt(() => navigator.serviceWorker.controller?.scriptURL);
  return script !== undefined && !script.includes("/rivulet-sw.js");
}
