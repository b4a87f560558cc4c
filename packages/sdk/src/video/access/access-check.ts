import { second } from "../../base/time.ts";
import type { Environment } from "../../client/environment.ts";
import type { SegmentAddress } from "../../client/media/played-segment.ts";
import { lastByteRange, withContentRange } from "../../client/validation/hidden-range.ts";
import { marked } from "../../platform/origin/mark.ts";
import { rangeNeedsPreflight } from "../../platform/origin/range-preflight.ts";
import { parseContentRange, wholeLength } from "../../platform/origin/responses.ts";
import { resultWithin } from "../../platform/timers.ts";

const TIMEOUT_MS = 10 * second;

/** A successful response to this viewer's request for a segment, or for a part of it. */
export interface SegmentHead {
  readonly headers: Headers;
  /** Of the file. Undefined where the response does not tell. */
  readonly sizeBytes: number | undefined;
  /** The request was redirected to a file of another name. */
  readonly isElsewhere?: boolean;
}

/**
 * Requests one byte of a segment as its player would, since presigned URLs refuse HEAD. `listedBytes`: the file's size by its
 * hashes. Resolves with a description of the failure, if there is one.
 */
export async function checkAccess(
  fetch: Environment["fetch"],
  { url, range }: SegmentAddress,
  { init, listedBytes }: { readonly init: RequestInit | undefined; readonly listedBytes: number | undefined },
): Promise<SegmentHead | string> {
  const headers = new Headers(init?.headers);
  const start = range?.start ?? 0;
  // A CDN may end a preview at an offset, so a byte range is checked there.
  const endsAt = range ? undefined : listedBytes;
  // Where a range would cost a preflight, the request ends with the response's headers.
  if (range || !rangeNeedsPreflight(url))
    headers.set("range", endsAt ? lastByteRange(endsAt) : `bytes=${start}-${start}`);
  const abort = new AbortController();
  // Old browsers send nothing for `no-store` that would tell a check from a download in a log.
  const cache = headers.has("range") ? "no-store" : "reload";
  const sent = fetch(marked(url), { ...init, headers, cache, signal: abort.signal });
  const received = await resultWithin(TIMEOUT_MS, sent).catch(() => undefined);
  const response = received && endsAt ? withContentRange(received, headers.get("range")) : received;
  // Aborting a complete response would close its connection.
  if (response?.status === 206) response.arrayBuffer().catch(() => undefined);
  else abort.abort();
  if (response?.ok) return headOf(response, url);
  return response ? `HTTP ${response.status}` : "no response";
}

export function headOf(response: Response, url: string): SegmentHead {
  const { status, headers, redirected } = response;
  return {
    headers,
    sizeBytes: status === 206 ? parseContentRange(headers)?.totalBytes : wholeLength(response),
    isElsewhere: redirected && fileName(response.url) !== fileName(url),
  };
}

/** A refusal can have the status 200, as a slate or a sign-in page does. Its size tells; without that, its type and name have to. */
export function isGenuine(
  { headers, sizeBytes, isElsewhere }: SegmentHead,
  listedBytes: number | undefined,
): boolean {
  if (sizeBytes && listedBytes) return sizeBytes === listedBytes;
  return !isElsewhere && !/^[^;]*(html|json)/i.test(headers.get("content-type") ?? "");
}

function fileName(url: string): string | undefined {
  return new URL(url).pathname.split("/").pop();
}
