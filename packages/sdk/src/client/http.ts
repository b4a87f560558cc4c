import { concatBytes } from "../base/bytes.ts";
import type { Playback, RivuletRequestInit } from "./playback.ts";
import { resolveUrl } from "./urls.ts";

/** A request that peers could answer as well as the origin. */
export interface PlainGet {
  readonly url: string;
  /** Its Range header. */
  readonly range: string | null;
  readonly signal: AbortSignal | undefined;
  /** Undefined for what is no media. */
  readonly playback: Playback | undefined;
}

/** Reads a `fetch` call; undefined for a request that only the origin can answer. */
export function plainGet(
  input: RequestInfo | URL,
  init: RivuletRequestInit | undefined,
  pageUrl: string,
): PlainGet | undefined {
  const request = input instanceof Request ? input : undefined;
  const method = init?.method ?? request?.method ?? "GET";
  // `no-store` and `reload` ask for the origin's own bytes, and `integrity` is checked by the browser's fetch.
  const cache = init?.cache ?? request?.cache ?? "default";
  const integrity = init?.integrity ?? request?.integrity ?? "";
  if (method.toUpperCase() !== "GET" || cache === "no-store" || cache === "reload" || integrity !== "")
    return undefined;
  const headers = new Headers(init?.headers ?? request?.headers);
  const range = headers.get("range");
  headers.delete("range");
  headers.delete("accept");
  for (const [name] of new Headers(init?.playback?.report)) headers.delete(name);
  // Any other header may change what the origin would answer.
  if ([...headers.keys()].length > 0) return undefined;
  return {
    url: resolveUrl(request?.url ?? String(input), pageUrl).href,
    range,
    signal: init?.signal ?? request?.signal,
    playback: init?.playback,
  };
}

/** The length of an answer's body by its headers, bytes; 0 when they do not say. */
export function lengthOf(response: Response): number {
  const range = /(\d+)-(\d+)\//.exec(response.headers.get("Content-Range") ?? "");
  if (range) return Number(range[2]) - Number(range[1]) + 1;
  return Number(response.headers.get("Content-Length") ?? 0) || 0;
}

/** The parts of an answer's body as they arrive. Safari cannot iterate over the stream itself. */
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
    reader.cancel().catch(() => {});
  }
}

/** One new buffer: players transfer theirs to a worker, which detaches it, and the store may still hold the parts. */
export function ownCopy(parts: readonly Uint8Array[]): ArrayBuffer {
  return concatBytes(parts).buffer as ArrayBuffer;
}
