import { concatBytes, MIB } from "../../base/bytes.ts";
import { marked } from "../../platform/origin/mark.ts";
import type { RivuletRequestInit, SegmentDetails, SegmentTiming } from "../playback.ts";
import { withSentAt } from "./origin-request-time.ts";

export type OnCopy = (bytes: Uint8Array, details: SegmentDetails) => unknown;
/** Counts a response that is not copied. */
export type OnBypassed = (bytes: number) => void;

/** Starts the copy of a successful response. */
export type StartCopy = (response: Pick<Response, "status" | "headers">) => SegmentCopy;

export interface SegmentInit extends RivuletRequestInit {
  /** Sends the request in place of `fetch`: a player's own loader takes less of the main thread than a stream does. */
  readonly ownLoader?: ((url: string, startCopy: StartCopy) => Promise<never>) | undefined;
}

/** A longer response is no segment, and is not held in memory. */
const MAX_SEGMENT_BYTES = 64 * MIB;

/** Collects a segment that comes from the origin without the engine. Whether peers may have it is decided later. */
export interface SegmentCopy {
  /** The part must stay intact until `end`, which copies it. */
  add(part: Uint8Array): void;
  end(timing: SegmentTiming): void;
}

/** For a successful response. One that is too long, or a byte range whose offset is unknown, is only counted. */
export function segmentCopy(
  init: RequestInit & Pick<SegmentDetails, "playback">,
  { status, headers }: Pick<Response, "status" | "headers">,
  onCopy: OnCopy,
  onBypassed: OnBypassed,
): SegmentCopy {
  const { playback, credentials } = init;
  const { range, ...sent } = Object.fromEntries(new Headers(init.headers));
  // Content-Range is hidden from other origins, unless the server exposes it.
  const served = headers.get("content-range") ?? range ?? "";
  const offset = status === 206 ? Number(/^bytes[ =](\d+)-[^,]*$/i.exec(served)?.[1]) : undefined;
  let parts: Uint8Array[] | undefined = Number.isNaN(offset) ? undefined : [];
  let length = 0;
  return {
    add(part) {
      length += part.byteLength;
      if (length > MAX_SEGMENT_BYTES) parts = undefined;
      parts?.push(part);
    },
    end(timing) {
      if (!parts) return onBypassed(length);
      onCopy(concatBytes(parts), {
        playback,
        offset,
        timing,
        request: { headers: sent, credentials },
        headers: [...headers],
      });
    },
  };
}

/** A page in which no engine runs yet. */
export interface SegmentHolder {
  /** The page's own. */
  readonly fetch: (input: RequestInfo | URL, init?: RequestInit) => Promise<Response>;
  hold(url: string, bytes: Uint8Array, details: SegmentDetails): void;
  bypassed(bytes: number): void;
}

/** Sends a player's request while no engine is loaded, and copies the segment for one that may come. */
export async function fetchAndCopy(url: string, init: SegmentInit, holder: SegmentHolder): Promise<Response> {
  const startCopy: StartCopy = (response) =>
    segmentCopy(
      init,
      response,
      (bytes, details) => holder.hold(url, bytes, details),
      (bytes) => holder.bypassed(bytes),
    );
  if (init.ownLoader) return init.ownLoader(marked(url), startCopy);
  const requestedAt = performance.now();
  const response = await holder.fetch(marked(url), init);
  const respondedAt = performance.now();
  if (response.ok) {
    const { add, end } = startCopy(response);
    const close = () =>
      end({ firstByteMs: respondedAt - requestedAt, bodyMs: performance.now() - respondedAt });
    // The player sees a truncated body in its own copy.
    response
      .clone()
      .body?.pipeTo(new WritableStream({ write: add, close }))
      .catch(() => undefined);
  }
  return withSentAt(response, requestedAt);
}
