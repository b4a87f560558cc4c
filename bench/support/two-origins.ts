import type { TestOrigin, TestOriginOptions } from "../../test/support/test-origin.ts";

/** Only the header that players need: no `Timing-Allow-Origin`, and no exposed headers. */
export const CDN_CORS: TestOriginOptions = { cors: false, headers: { "Access-Control-Allow-Origin": "*" } };

/** The same server by another host name. For a page from there, video from the server's own `url` is cross-origin. */
export function pageOrigin({ url }: TestOrigin): string {
  return `http://localhost:${new URL(url).port}`;
}
