import { second } from "@rivulet/sdk/protocol";

/** Delay before a failed fetch is retried, unless the origin sends `Retry-After`. */
export const RETRY_MS = 10 * second;

/** The codes of failures, which are stable, and the HTTP status of each. */
const STATUSES = {
  // invalid requests
  "method-not-allowed": 405,
  "origin-not-allowed": 403,
  "url-missing": 400,
  "url-malformed": 400,
  "too-many-urls": 400,
  "several-origins": 400,
  "playlist-not-alone": 400,
  "playlist-unsupported": 400,
  "resource-origin-not-allowed": 403,
  "resource-excluded": 403,
  "links-missing": 404,
  "query-malformed": 400,
  "segment-unknown": 404,
  // access control
  "token-missing": 401,
  "token-invalid": 401,
  "token-expired": 401,
  "token-unverifiable": 503,
  "content-not-allowed": 403,
  // limits on requests
  "too-many-fetches-from-address": 429,
  "too-many-playlists-from-address": 429,
  "too-many-bytes-from-address": 429,
  "too-many-bytes": 503,
  "too-many-fetches": 503,
  "too-many-playlists": 503,
  "manifest-preparing": 503,
  // fetching from the origin
  "address-not-allowed": 403,
  "redirect-not-allowed": 502,
  "too-many-redirects": 502,
  "origin-failed": 502,
  "origin-timeout": 504,
  // the origin's content
  "resource-missing": 404,
  "resource-too-large": 422,
  "resource-private": 403,
  "resource-not-media": 502,
  "resource-unstable": 502,
  "origin-map-mismatch": 502,
  "content-encoded": 502,
  "range-unsupported": 502,
  "content-too-large": 422,
  "too-many-segments": 422,
  "playlist-malformed": 502,
  // errors of the server itself
  internal: 500,
} as const;

export type FailureCode = keyof typeof STATUSES;

/** Why there is no manifest. The message is for people, and never quotes the origin's response. */
export interface Failure {
  readonly type: "failed";
  readonly code: FailureCode;
  readonly message: string;
  /** Of the origin's response. */
  readonly status?: number;
  /** The origin's `Retry-After`. */
  readonly retryAfterMs?: number;
  /** Of a response that was refused as `content-encoded`: it may be a playlist, which can be decoded. */
  readonly mediaType?: string | undefined;
}

export function failed(code: FailureCode, message: string): Failure {
  return { type: "failed", code, message };
}

export const QUEUE_FULL: Failure = failed(
  "too-many-fetches",
  "The origin fetch queue is full; try again later.",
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

/** Whether nothing was learnt about the resource, nor about who may have it. What was known then stays valid. */
export function isOutage(failure: Failure): boolean {
  const { status = 500 } = failure;
  return isTransient(failure) && (status >= 500 || status === 408 || status === 429);
}

/** Whether the cause is the origin, so that an immediate retry is useless. */
export function isOfOrigin({ code }: Failure): boolean {
  return !OWN.has(code);
}

/** An outage that is not the service's own. */
export function isOriginOutage(failure: Failure): boolean {
  return isOutage(failure) && isOfOrigin(failure);
}
