import { second } from "@rivulet/sdk/protocol";

/** Delay before a failed fetch is retried, unless the origin sends `Retry-After`. */
export const RETRY_MS = 10 * second;

/** The codes of failures, which are stable, and the HTTP status of each. */
const STATUSES = {
  // invalid requests
  "method-not-allowed": 405, // The method is not supported. Use GET, or POST for `/segments`.
  "origin-not-allowed": 403, // The page's origin is not allowed. Add it to `allowOrigins`.
  "url-missing": 400, // The query has no `url` or `playlist`. Add it.
  "url-malformed": 400, // A `url` cannot be listed. Pass an absolute, URL-encoded HTTP(S) URL.
  "too-many-urls": 400, // The query has too many URLs. Raise `manifestMaxUrls`.
  "several-origins": 400, // The files are on different origins. Request one manifest per origin.
  "playlist-not-alone": 400, // A playlist is combined with other URLs. Request it alone.
  "playlist-not-live": 400, // Only a live playlist has a hash manifest. Remove the page's `manifest` option.
  "playlist-unsupported": 400, // The MPD has only remote elements (XLink). Resolve them at the origin.
  "resource-origin-not-allowed": 403, // The file's origin is not allowed. Add it to `origins`.
  "resource-excluded": 403, // `manifestExclude` names the playlist or segment. Ignore it.
  "links-missing": 404, // The requested chain entries have expired. Ignore it: the page reloads the manifest.
  "query-malformed": 400, // A parameter or the body is invalid. See contributing/protocol/segments.md.
  // access control
  "token-missing": 401, // `manifestRequireToken` is set, and there is no token. Set the page's `token` and `authHeaders`.
  "token-invalid": 401, // The token's signature, audience or claims are wrong. Correct the issuer.
  "token-expired": 401, // The token's `exp` has passed. Pass a function as `token`, to refresh it.
  "token-unverifiable": 503, // The JWKS is unavailable. Check `tokenJwks`; pages retry.
  "content-not-allowed": 403, // The token does not allow a requested URL. Add a prefix to `streams`.
  // limits on requests
  "too-many-fetches-from-address": 429, // An address fetches too often. Raise `manifestFetchRate` or `manifestSegmentRate`.
  "too-many-playlists-from-address": 429, // An address is at its limit. Raise `manifestMaxPlaylistsPerAddress`.
  "too-many-bytes-from-address": 429, // An address has spent its budget. Wait, or raise `manifestAddressBytesPerHour`.
  "too-many-bytes": 503, // The budget is spent. Wait, or raise `manifestBytesPerHour`.
  "too-many-fetches": 503, // The queue is full. Wait, or raise `manifestMaxQueuedFetches`.
  "too-many-request-bodies": 503, // Too many unfinished request bodies are in memory. Retry; have the proxy buffer them.
  "too-many-playlists": 503, // The server follows too many playlists. Raise `manifestMaxPlaylists`.
  "manifest-preparing": 503, // Hashing takes longer than `manifestPatienceMs`. Retry after `Retry-After`; pages do.
  // fetching from the origin
  "address-not-allowed": 403, // SSRF protection: the origin's IP address is not public. If intended, set `manifestAllowPrivate`.
  "redirect-not-allowed": 502, // The target is not allowed. Pass the final URL, and allow its origin.
  "too-many-redirects": 502, // The redirect chain is too long. Pass the final URL.
  "origin-failed": 502, // The origin returned an error. Check the origin's log.
  "origin-timeout": 504, // The origin is too slow, or silent. Raise `manifestFetchTimeoutMs` or `manifestSilenceMs`.
  // the origin's content
  "resource-missing": 404, // The origin lacks it. Correct the URL.
  "resource-too-large": 422, // A file is too large. Raise `manifestMaxResourceBytes` or `manifestMaxPlaylistBytes`.
  "resource-private": 403, // A segment has `Cache-Control: private` or `Vary`. If all viewers get the same, set `manifestSharePrivate`.
  "resource-withheld": 403, // It is a key, a dotfile or no media, so its hash could disclose it. Give segments a media extension.
  "resource-not-media": 502, // A page came instead of a segment. For a login, set `manifestCredentials`.
  "resource-unstable": 502, // A segment has other bytes with each request. Have the packager or the CDN cache it.
  "origin-map-mismatch": 502, // The mapped file is missing, or differs from the CDN's. Correct `originMap`.
  "content-encoded": 502, // The origin compresses the file unasked. Have it honour `Accept-Encoding`.
  "range-unsupported": 502, // The origin ignores `Range`. Enable range requests.
  "content-too-large": 422, // The files together are too large. Raise `manifestMaxTotalBytes`.
  "too-many-segments": 422, // A Representation of the MPD has too many segments or periods. Split the title.
  "playlist-malformed": 502, // The HLS playlist or MPD cannot be parsed. Check the packager's output.
  // errors of the server itself
  internal: 500, // A bug in the server. Report it with the server's log.
} as const;

export type FailureCode = keyof typeof STATUSES;

/** Why there is no manifest. The message is for people, and never quotes the origin's response. */
export interface Failure {
  readonly type: "failed";
  readonly code: FailureCode;
  readonly message: string;
  /** For the log, in place of `message`: it has what no viewer may know. */
  readonly forOwner?: string;
  /** Of the origin's response. */
  readonly status?: number;
  /** The S3 error code of a bucket's response; see `readBucketCode`. */
  readonly bucketCode?: string | undefined;
  /** The origin's `Retry-After`. */
  readonly retryAfterMs?: number;
  /** Of a response that was refused as a file: it may be a playlist. */
  readonly mediaType?: string | undefined;
}

export function failed(code: FailureCode, message: string): Failure {
  return { type: "failed", code, message };
}

export const QUEUE_FULL: Failure = failed(
  "too-many-fetches",
  "The origin fetch queue is full, so some requests get no hashes. See --manifest-concurrent-fetches and --manifest-max-queued-fetches.",
);

export function statusOf(code: FailureCode): number {
  return STATUSES[code];
}

const OWN: ReadonlySet<FailureCode> = new Set([
  "too-many-fetches",
  "too-many-fetches-from-address",
  "too-many-bytes",
  "too-many-bytes-from-address",
  "too-many-segments",
  "internal",
]);
const TRANSIENT: ReadonlySet<FailureCode> = new Set([...OWN, "origin-failed", "origin-timeout"]);

/** Whether the same request may succeed a little later. */
export function isTransient({ code }: Failure): boolean {
  return TRANSIENT.has(code);
}

/**
 * Whether nothing was learnt about the resource, nor about who may have it. What was known then stays valid. A 500 may be a
 * refusal: nginx's `auth_request` turns most of its backend's statuses into one.
 */
export function isOutage(failure: Failure): boolean {
  const { status = 503 } = failure;
  return isTransient(failure) && (status > 500 || status === 408 || status === 429);
}

/** Whether the cause is the origin, so that an immediate retry is useless. */
export function isOfOrigin({ code }: Failure): boolean {
  return !OWN.has(code);
}

/** An outage that is not the service's own. */
export function isOriginOutage(failure: Failure): boolean {
  return isOutage(failure) && isOfOrigin(failure);
}

export function isDenial({ status = 0 }: Failure): boolean {
  return status === 400 || status === 401 || status === 403;
}

export function isMissing({ code, status }: Failure): boolean {
  return code === "resource-missing" || status === 416;
}
