import { isMarked } from "../../platform/origin/mark.ts";
import { isPersonal } from "../../platform/origin/personal.ts";

/** A request that peers could serve. */
export interface FileRequest {
  readonly url: string;
  /** The Range header; null for the whole file. */
  readonly range: string | null;
}

/** Undefined for a request that only the origin can serve, or whose page wants the origin's own response. */
export function fileRequestOf(request: Request, origin: string): FileRequest | undefined {
  const { method, mode, credentials, cache, redirect, destination, headers, url } = request;
  if (method !== "GET" || mode === "navigate" || !url.startsWith("http")) return undefined;
  // Of another origin, a script can neither read an opaque response nor see a Content-Range. A player's range is open.
  const isWhole = !headers.has("range") || destination === "video" || destination === "audio";
  if (!url.startsWith(`${origin}/`) && !(mode === "cors" && isWhole)) return undefined;
  // The engine's own request.
  if (isMarked(url)) return undefined;
  // Requests of same-origin elements include credentials too, but not in mode `cors`: here the page asked for it.
  if (mode === "cors" && credentials === "include") return undefined;
  // The page wants to see redirects.
  if (redirect !== "follow") return undefined;
  if (["no-store", "reload", "only-if-cached"].includes(cache)) return undefined;
  if (destination === "image" && [...headers.keys()].some((name) => IMAGE_HINTS.test(name))) return undefined;
  return isPersonal(headers) ? undefined : { url, range: headers.get("range") };
}

/** Client hints: sent only to origins that opted in, which then choose images by them, even without `Vary`. */
const IMAGE_HINTS = /^sec-ch-(dpr|width|viewport)/;
