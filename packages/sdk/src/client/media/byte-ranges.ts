import { type ByteRange, readRange, respond } from "../response.ts";

/*
 * The manifest service hashes a segment that is a byte range by itself, without the rest of its file. The engine treats it as a
 * file of its own, whose URL has the range in a parameter that never leaves the page.
 */

const PARAMETER = /[?&]rivulet-bytes=(\d+)-(\d+)(?=#|$)/;

/** Undefined unless the header names both ends of one range. */
export function rangeOf(header: string | null): ByteRange | undefined {
  const [, first, last] = /^bytes=(\d+)-(\d+)$/i.exec(header ?? "") ?? [];
  return last && Number(first) <= Number(last) ? { start: Number(first), end: Number(last) + 1 } : undefined;
}

/** Undefined without an offset: the segment is a whole file. */
export function rangeAt(offset: number | undefined, sizeBytes: number): ByteRange | undefined {
  return offset === undefined ? undefined : { start: offset, end: offset + sizeBytes };
}

/** The URL of a segment as a file of its own. */
export function segmentUrl(url: string, range: ByteRange | undefined): string {
  const [whole = url] = url.split("#", 1);
  if (!range) return whole;
  return `${whole}${whole.includes("?") ? "&" : "?"}rivulet-bytes=${range.start}-${range.end - 1}`;
}

/** The inverse of `segmentUrl`. */
export function parseSegmentUrl(url: string): {
  readonly url: string;
  readonly range: ByteRange | undefined;
} {
  const [, first, last] = PARAMETER.exec(url) ?? [];
  return { url: url.replace(PARAMETER, ""), range: rangeOf(`bytes=${first}-${last}`) };
}

type Fetch = (input: RequestInfo | URL, init?: RequestInit) => Promise<Response>;

/** A `fetch` for which the URLs of `segmentUrl` are files. */
export function withByteRanges(fetch: Fetch): Fetch {
  return async (input, init) => {
    const { url, range } = parseSegmentUrl(String(input));
    if (!range) return fetch(input, init);
    const [offset, size] = [range.start, range.end - range.start];
    const headers = new Headers(init?.headers);
    const read = readRange(headers.get("range") ?? "", size);
    const part = typeof read === "object" ? read : undefined;
    const { start, end } = part ?? { start: 0, end: size };
    headers.set("range", `bytes=${offset + start}-${offset + end - 1}`);
    const response = await fetch(url, { ...init, headers });
    if (!response.ok || !response.body) return response;
    if (response.status !== 206) {
      void response.body.cancel();
      // The player then sends its own request.
      return new Response(null, { status: 416 });
    }
    return relabelled(response, part && `${start}-${end - 1}/${size}`);
  };
}

/** The response to the player's request for a range, from the one for its `segmentUrl`. */
export function asRange(response: Response, url: string, { start, end }: ByteRange): Response {
  return response.ok ? relabelled(response, `${start}-${end - 1}/*`, { url }) : response;
}

function relabelled(
  response: Response,
  range: string | undefined,
  source: Pick<Response, "url"> = response,
): Response {
  const headers = new Headers(response.headers);
  if (range) headers.set("content-range", `bytes ${range}`);
  else headers.delete("content-range");
  return response.body ? respond(response.body, { status: range ? 206 : 200, headers }, source) : response;
}
