import { concatBytes } from "../base/bytes.ts";
import { isInstance } from "../base/realms.ts";
import { isPersonalHeader } from "../platform/origin/personal.ts";
import { resolveUrl } from "../platform/urls.ts";
import type { FileRates } from "./deadlines.ts";
import type { Playback, RivuletRequestInit } from "./playback.ts";

/**
 * `page`: `fetch`, which also accepts the origin's own response: its headers, an error, or a file that is not the
 * listed one. `worker`: the Service Worker. Other callers of `fetchListed` name none, and get listed files only.
 */
type Caller = "page" | "worker";

export interface CallerInit extends RivuletRequestInit {
  readonly caller?: Caller;
  /** The range is the rest of a request without a Range header, which the origin may have compressed. */
  readonly isRest?: boolean | undefined;
  /** Without Rivulet, the player would get the first of these bytes only after this time. */
  readonly mayWaitMs?: number | undefined;
  readonly rates?: FileRates;
}

/** What the origin or a cache sees of a request, beside its URL and range. */
const SETTINGS = ["cache", "credentials", "priority", "referrer", "referrerPolicy"] as const;

/** A request that peers could serve as well as the origin. */
export interface PlainGet {
  readonly url: string;
  /** Its Range header. */
  readonly range: string | null;
  readonly signal: AbortSignal | undefined;
  /** Undefined unless the request is for media. */
  readonly playback: Playback | undefined;
  /** How the page would send it, without its Range header. */
  readonly init?: RequestInit & { readonly headers: Readonly<Record<string, string>> };
  readonly caller?: Caller | undefined;
  readonly isRest?: boolean;
  readonly rates?: FileRates;
  /** Unless the store has all of it, the player loads it itself. */
  readonly isStoreOnly?: boolean;
  /** The origin has begun to send some of it to the engine. */
  readonly onOriginResponse?: (response: Response) => void;
}

/** Whether the option `authHeaders` names a header, which is in lower case. */
export function isAuthHeader(name: string, authHeaders: readonly string[] | undefined): boolean {
  // Players and the script tag read the option before it is checked.
  return Array.isArray(authHeaders) && authHeaders.some((named) => String(named).toLowerCase() === name);
}

/** Reads a `fetch` call; undefined for a request that only the origin can serve. */
export function plainGet(
  input: RequestInfo | URL,
  init: CallerInit | undefined,
  pageUrl: string,
  authHeaders?: readonly string[],
): PlainGet | undefined {
  const request = isInstance(input, Request) ? input : undefined;
  const method = init?.method ?? request?.method ?? "GET";
  // These cache modes ask for the origin's or the cache's own bytes. `integrity` and `redirect` are the browser's to check.
  const cache = init?.cache ?? request?.cache ?? "default";
  const integrity = init?.integrity ?? request?.integrity ?? "";
  const redirect = init?.redirect ?? request?.redirect ?? "follow";
  if (method.toUpperCase() !== "GET" || integrity !== "" || redirect !== "follow") return undefined;
  if (cache === "no-store" || cache === "reload" || cache === "only-if-cached") return undefined;
  const headers = new Headers(init?.headers ?? request?.headers);
  const range = headers.get("range");
  headers.delete("range");
  const sent = Object.fromEntries([...headers, ...new Headers(init?.playback?.report)]);
  for (const [name] of new Headers(init?.playback?.report)) headers.delete(name);
  if ([...headers.keys()].some((name) => isPersonalHeader(name) && !isAuthHeader(name, authHeaders)))
    return undefined;
  const settings = SETTINGS.map((name) => [
    name,
    init?.[name] ?? (request as RequestInit | undefined)?.[name],
  ]);
  return {
    url: resolveUrl(request?.url ?? String(input), pageUrl).href,
    range,
    signal: init?.signal ?? request?.signal,
    playback: init?.playback,
    init: { ...Object.fromEntries(settings.filter(([, value]) => value !== undefined)), headers: sent },
    caller: init?.caller,
    ...(init?.isRest && { isRest: true }),
    ...(init?.rates && { rates: init.rates }),
  };
}

/** True for a player's segment. With `bytes` it is a media element's stream. */
export function isSegment({ playback }: PlainGet): boolean {
  return playback !== undefined && playback.bytes === undefined;
}

/** The length of a response body by its headers, bytes; 0 when they do not say. */
export function lengthOf(response: Pick<Response, "headers">): number {
  const range = /(\d+)-(\d+)\//.exec(response.headers.get("Content-Range") ?? "");
  if (range) return Number(range[2]) - Number(range[1]) + 1;
  return Number(response.headers.get("Content-Length") ?? 0) || 0;
}

/** The parts of a response body as they arrive. Safari cannot iterate over the stream itself. */
export async function* bodyOf(response: Response): AsyncGenerator<Uint8Array> {
  if (!response.body) return;
  const reader = response.body.getReader();
  try {
    for (;;) {
      const { done, value } = await reader.read();
      if (done) return;
      yield value;
    }
  } finally {
    // A caller that stops early needs no more of the body.
    reader.cancel().catch(() => undefined);
  }
}

/** One new buffer: players transfer theirs to a worker, which detaches it, and the store may still hold the parts. */
export function ownCopy(parts: readonly Uint8Array[]): ArrayBuffer {
  return concatBytes(parts).buffer as ArrayBuffer;
}
