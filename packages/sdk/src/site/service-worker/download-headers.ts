import { toHex } from "../../base/bytes.ts";

/** With these the browser's download manager shows progress, and resumes from the origin by itself. */
const KEPT = ["content-type", "content-length", "accept-ranges", "etag", "last-modified"];

/** Types that no browser displays: archives, installers and unknown binaries. */
const SAVED_TYPES =
  /^application\/(octet-stream|g?zip|zstd|java-archive|vnd\.(rar|android|debian|microsoft)|x-(?!javascript|mpegurl))/i;

/** Whether browsers save this response when a link without `download` leads to it. */
export function isSavedByBrowsers(headers: Headers): boolean {
  return (
    /^attachment\b/i.test(headers.get("content-disposition") ?? "") ||
    SAVED_TYPES.test(headers.get("content-type") ?? "")
  );
}

/**
 * The headers that make a download of the origin's response. As in HTML, a file name from the origin goes before `name`,
 * the link's `download` attribute. Without either, the browser takes the URL's.
 */
export function downloadHeaders(origin: Headers, name: string): Headers {
  const headers = new Headers([...origin].filter(([header]) => KEPT.includes(header)));
  const [, given] = /(?:^|;)\s*(filename\*?\s*=.*)/i.exec(origin.get("content-disposition") ?? "") ?? [];
  const parameter = given ?? (name && `filename*=UTF-8''${percentEncoded(name)}`);
  headers.set("content-disposition", parameter ? `attachment; ${parameter}` : "attachment");
  return headers;
}

/** RFC 8187. `encodeURIComponent` leaves quotes and parentheses, and throws for a lone surrogate. */
function percentEncoded(text: string): string {
  return toHex(new TextEncoder().encode(text)).replace(/../g, "%$&");
}
