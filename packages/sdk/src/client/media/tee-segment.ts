import { isInstance } from "../../base/realms.ts";
import { marked } from "../../platform/origin/mark.ts";
import { isSegment, type PlainGet } from "../http.ts";
import type { SegmentDetails } from "../playback.ts";
import { respond } from "../response.ts";
import { withSentAt } from "./origin-request-time.ts";
import { segmentCopy } from "./segment-copy.ts";

/** Takes the segments that came from the origin without the engine; see `Rivulet.keep` and `Rivulet.bypassed`. */
export interface SegmentKeeper {
  keep(url: string, bytes: Uint8Array, details: SegmentDetails): unknown;
  bypassed(bytes: number): void;
}

/** False for what is no segment, and for `blob:` and `data:` URLs, which no origin serves. */
export function isHttpSegment(request: PlainGet | undefined): request is PlainGet {
  return request !== undefined && isSegment(request) && /^https?:/.test(request.url);
}

/** The request for `teeSegment`, which the Service Worker leaves alone and the page's observers do not count. */
export function ownRequest(input: Request | string): Request | string {
  return isInstance(input, Request) ? new Request(marked(input.url), input) : marked(input);
}

/** Sends a player's own request. The keeper gets the segment just before the player sees its end. */
export async function teeSegment(
  { url, range, playback, init }: Pick<PlainGet, "url" | "range" | "playback" | "init">,
  send: () => Promise<Response>,
  keeper: SegmentKeeper,
): Promise<Response> {
  const requestedAt = performance.now();
  const response = await send();
  const { body, status } = response;
  if (!body || (status !== 200 && status !== 206)) return response;
  const respondedAt = performance.now();
  const copy = segmentCopy(
    { ...init, playback, headers: { ...init?.headers, range: range ?? "" } },
    response,
    (bytes, details) => keeper.keep(url, bytes, details),
    (bytes) => keeper.bypassed(bytes),
  );
  const reader = body.getReader();
  const pull = async (controller: ReadableStreamDefaultController<Uint8Array>) => {
    const { value } = await reader.read();
    if (value) {
      // A player may transfer its bytes to a worker.
      copy.add(value.slice());
      return controller.enqueue(value);
    }
    copy.end({ firstByteMs: respondedAt - requestedAt, bodyMs: performance.now() - respondedAt });
    controller.close();
  };
  const copied = new ReadableStream({ pull, cancel: (reason) => reader.cancel(reason) });
  return withSentAt(respond(copied, response, response), requestedAt);
}
