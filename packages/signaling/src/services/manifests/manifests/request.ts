import { type Failure, failed } from "../common/failure.ts";
import { quoted } from "../common/quoting.ts";
import { type AllowedOrigins, listedPath } from "../origin/allowed-origins.ts";

/** What a manifest is requested for: a stream, by its playlist, or files. */
type ManifestRequest = StreamRequest | FileRequest;

interface StreamRequest {
  readonly type: "stream";
  readonly url: URL;
  /** Set if only the live tracks that viewers play are wanted. */
  readonly isWatched?: true;
}

/** Files of one origin. */
export interface FileRequest {
  readonly type: "files";
  readonly origin: string;
  /** Sorted by their paths, each once: requests for the same files get the same bytes. */
  readonly files: readonly ListedFile[];
}

interface ListedFile {
  readonly url: URL;
  /** The file's path in the manifest, relative to its origin. */
  readonly path: string;
}

/** Reads the query of a request for a manifest. */
export function readManifestRequest(
  query: string,
  allowed: { readonly origins: AllowedOrigins; readonly maxUrls: number },
): ManifestRequest | Failure {
  const urls = query.replace(/^watched=1&|&watched=1$/, "");
  const isWatched = urls !== query;
  const texts = [...new Set(namedUrls(urls))];
  if (texts.length === 0) return failed("url-missing", "The url parameter is missing: add ?url=URL.");
  if (texts.length > allowed.maxUrls)
    return failed(
      "too-many-urls",
      `A request may have at most ${allowed.maxUrls} URLs, not ${texts.length}.`,
    );
  const files = new Map<string, ListedFile>();
  let playlist: URL | undefined;
  let origin: string | undefined;
  for (const text of texts) {
    if (/^https?%3A/i.test(text))
      return failed("url-malformed", `${quoted(text)} was percent-encoded twice; encode each URL once.`);
    const read = allowed.origins.read(text);
    if (read.type === "failed") return read;
    const { url } = read;
    if (isWatched || /\.(m3u8?|mpd)$/i.test(url.pathname)) playlist = url;
    const path = listedPath(url);
    if (path === undefined)
      return failed(
        "url-malformed",
        `${quoted(text)} cannot be listed: its path must name a file, and not begin with "//".`,
      );
    origin ??= url.origin;
    if (url.origin !== origin)
      return failed("several-origins", `A manifest is for one origin: ${origin} or ${url.origin}, not both.`);
    files.set(path, { url, path });
  }
  if (playlist !== undefined)
    return files.size === 1
      ? { type: "stream", url: playlist, ...(isWatched && { isWatched }) }
      : failed("playlist-not-alone", "A playlist has its own manifest: request it without other URLs.");
  return { type: "files", origin: origin ?? "", files: byPath(files.values()) };
}

/** Sorts by code unit rather than by locale, so that all servers build the same manifest. */
function byPath(items: Iterable<ListedFile>): ListedFile[] {
  return [...items].sort((a, b) => (a.path < b.path ? -1 : 1));
}

/**
 * The URLs in a query, `url=…&url=…`. Each should be encoded once, as `encodeURIComponent`, `URLSearchParams` and
 * `curl --data-urlencode` do. One that was not encoded is recognized by its `://` and taken as it is.
 */
export function namedUrls(query: string): readonly string[] {
  const written: string[] = [];
  // A URL that was copied from a page's source has `&amp;` in it.
  for (const pair of query.split(/&(?:amp;)?/)) {
    const last = written.at(-1);
    if (pair.startsWith("url=")) written.push(pair.slice("url=".length));
    else if (last !== undefined && isPlain(last) && last.includes("?"))
      written.push(`${written.pop()}&${pair}`);
  }
  return written.map((text) => (isPlain(text) ? readPlain(text) : decode(text)));
}

function isPlain(text: string): boolean {
  return /^https?:\/\//i.test(text);
}

/** In a plain URL a plus is a plus, and `%2B` is for the origin to decode. */
function readPlain(text: string): string {
  // `encodeURI` encodes percent signs and leaves `://`; other encoders start at the question mark.
  if (/%25[\da-f]{2}|^[^?]*%3F/i.test(text)) return decode(text.replaceAll("+", "%2B"));
  // In a URL without any `&`, `%26` stands for one.
  return text.includes("&") ? text : text.replaceAll("%26", "&");
}

function decode(text: string): string {
  return new URLSearchParams(`url=${text}`).get("url") ?? "";
}
