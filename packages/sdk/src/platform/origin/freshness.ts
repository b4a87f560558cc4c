import { second } from "../../base/time.ts";
import { storedUrl } from "../../content/decoded-files.ts";

interface PublishedFile {
  readonly listedUrl: string;
  readonly mediaType?: string | undefined;
  /** The manifest's Last-Modified, ms since 1970. */
  readonly publishedAt?: number | undefined;
  readonly isOptedIn?: boolean;
}

/** Unlike text and data, these formats are rarely rewritten between two deployments. */
const STATIC_FORMATS =
  /^(image\/(?!svg|bmp)|video\/|audio\/(?!(x-)?wav)|font\/woff|application\/(zip|gzip|pdf|wasm|vnd\.openxml))/;

/** A hexadecimal content hash in a file's name. Digits alone may be a date. */
const HASHED_NAME = /\b(?=\w*\d[a-f])[\da-f]{8,}\.[^/]+$/;

/** Whether a file may have been replaced without a new manifest. `modified`: its Last-Modified. */
export function mayBeEdited(
  { listedUrl, mediaType, publishedAt, isOptedIn }: PublishedFile,
  modified: string | null,
): boolean {
  if (HASHED_NAME.test(storedUrl(listedUrl))) return false;
  if (modified && publishedAt) return Date.parse(modified) > publishedAt;
  return !isOptedIn && !STATIC_FORMATS.test(mediaType ?? "");
}

/** How long a browser may use a response without revalidation, ms (RFC 9111, 4.2.1 and 4.2.2). */
export function lifetimeMs(headers: Headers, receivedAt: number): number {
  const control = headers.get("cache-control") ?? "";
  if (/no-(cache|store)/i.test(control)) return 0;
  const [, maxAge] = /max-age="?(\d+)/i.exec(control) ?? [];
  if (maxAge) return Number(maxAge) * second;
  // `Date.parse` would read a number such as "3600" as a year.
  const date = (name: string) => Date.parse(headers.get(name)?.replace(/^[\d-]*$/, "") ?? "");
  const since = (name: string) => date(name) - (date("date") || receivedAt) || 0;
  return Math.max(0, headers.has("expires") ? since("expires") : -since("last-modified") / 10);
}
