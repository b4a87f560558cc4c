import type { HlsConfig, LoaderContext } from "hls.js";
import type { RequestChanges } from "./hls-request.ts";
import { leftToPlayer } from "./segment-request.ts";

/** What a request must leave as hls.js sets it: Rivulet's own requests would not repeat a change. */
const SETTINGS = {
  method: "GET",
  mode: "cors",
  cache: "default",
  redirect: "follow",
  integrity: "",
} as const;

/** What a page's `fetchSetup` makes of a segment's request; undefined when only hls.js can send it. */
export async function fetchChanges(
  fetchSetup: NonNullable<HlsConfig["fetchSetup"]>,
  context: LoaderContext,
): Promise<RequestChanges | undefined> {
  const headers = new Headers(context.headers);
  if (context.rangeEnd) headers.set("Range", `bytes=${context.rangeStart ?? 0}-${context.rangeEnd - 1}`);
  const { signal } = new AbortController();
  const request = await fetchSetup(context, {
    method: "GET",
    mode: "cors",
    credentials: "same-origin",
    signal,
    headers,
  });
  const isPlain = Object.entries(SETTINGS).every(([name, value]) => Reflect.get(request, name) === value);
  const withCredentials = request.credentials === "include";
  return isPlain && request.credentials !== "omit"
    ? {
        url: request.url,
        headers: new Headers(request.headers),
        withCredentials,
        isComplete: true,
        signal: request.signal,
      }
    : leftToPlayer("has a fetchSetup that changes more than the URL, headers and cookies");
}
