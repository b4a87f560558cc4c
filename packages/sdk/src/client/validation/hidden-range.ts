import type { ByteRange } from "../response.ts";

/** The bytes of a Range header with one range and a start. An open range ends at `Infinity`. */
export function requestedRange(header: string | null): ByteRange | undefined {
  const [, first, last] = /^bytes=(\d+)-(\d*)$/.exec(header ?? "") ?? [];
  return first
    ? { start: Number(first), end: last ? Number(last) + 1 : Number.POSITIVE_INFINITY }
    : undefined;
}

/** CORS hides a file's length in Content-Range. But this range has one byte only if the file ends where the listed one does. */
export function lastByteRange(sizeBytes: number): string {
  return `bytes=${sizeBytes - 1}-${sizeBytes}`;
}

/**
 * The same response with the Content-Range that CORS has hidden. It begins where `range` does, which the hashes check. The file
 * is taken to have `sizeBytes` unless the response goes beyond that. Without a size, `range` must be open.
 */
export function withContentRange(response: Response, range: string | null, sizeBytes = 0): Response {
  const { type, status, statusText } = response;
  const requested = requestedRange(range);
  const length = Number(response.headers.get("content-length"));
  if (type !== "cors" || status !== 206 || response.headers.has("content-range") || !requested || !length)
    return response;
  const end = requested.start + length;
  const headers = new Headers(response.headers);
  headers.set("content-range", `bytes ${requested.start}-${end - 1}/${Math.max(end, sizeBytes)}`);
  return new Response(response.body, { status, statusText, headers });
}
