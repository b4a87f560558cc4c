import { second } from "../../base/time.ts";
import { lifetimeMs } from "../../platform/origin/freshness.ts";
import type { OriginHead } from "../../platform/store/listed-files.ts";
import { resultWithin } from "../../platform/timers.ts";
import { isCrossOrigin } from "../../platform/urls.ts";
import { compareResponse, type Described, type ResponseHead } from "./response-match.ts";

/* When the origin has confirmed a listed file, and for how long. The page and the Service Worker both go by these rules. */

/** How much later than the probe the manifest may arrive. It may be on another host, which is down. */
const MANIFEST_WAIT_MS = second;

const CLOCK_SKEW_MS = 60 * second;

export type ConfirmedHead = Pick<OriginHead, "headers" | "saidAt">;

interface Evidence {
  /** The headers with which the origin last confirmed the file. */
  readonly earlier: Headers | undefined;
  /** Whether the origin's current manifest lists the file. */
  readonly isCurrent: () => Promise<boolean>;
  /** The option of that name. */
  readonly patienceMs?: number | undefined;
}

/**
 * Whether the listed bytes may stand in for a response's body. Unless its headers prove that, only the origin's current
 * manifest can: a peer's word is worth nothing, and a rollback may keep a file's length.
 */
export async function confirms(
  response: ResponseHead,
  listed: Described,
  { earlier, isCurrent, patienceMs = 0 }: Evidence,
): Promise<boolean> {
  const { headers } = response;
  const hasProof = isProved(headers, earlier);
  if (compareResponse(response, listed, hasProof) !== "listed") return false;
  if (hasProof) return true;
  if (earlier && ["etag", "last-modified"].some((name) => earlier.get(name) !== headers.get(name)))
    return false;
  return (await resultWithin(Math.max(MANIFEST_WAIT_MS, patienceMs), isCurrent())) === true;
}

/** The origin promises that the file never changes, or names it by the ETag that the listed bytes had. */
export function isProved(headers: Headers, earlier: Headers | undefined): boolean {
  const etag = headers.get("etag");
  return (etag !== null && etag === earlier?.get("etag")) || isImmutable(headers);
}

export function headersOf({ headers }: ConfirmedHead): Headers {
  return new Headers(headers.map(([name, value]): [string, string] => [name, value]));
}

/** Whether a stale response may be used while the origin fails (RFC 9111 §4.2.4). */
export function mayBeStale(head: ConfirmedHead): boolean {
  return !/must-revalidate|no-(cache|store)/i.test(headersOf(head).get("cache-control") ?? "");
}

/** Whether a browser's cache would use the response without revalidation (RFC 9111 §4.2). */
export function isFresh(head: ConfirmedHead, now = Date.now()): boolean {
  const headers = headersOf(head);
  return now - head.saidAt + Number(headers.get("age") ?? 0) * second < lifetimeMs(headers, head.saidAt);
}

/**
 * CORS hides Age, so another origin's response may have been about to expire. But it is no older than its file, and servers
 * write `Expires` for the same moment as `max-age`.
 */
export function isKnownFresh(head: ConfirmedHead, url: string, now = Date.now()): boolean {
  const headers = headersOf(head);
  const dateOf = (name: string) => Date.parse(headers.get(name) ?? "");
  const lifetime = lifetimeMs(headers, head.saidAt);
  const expires = dateOf("expires");
  const isBounded =
    now < dateOf("last-modified") + lifetime ||
    (now < expires && expires < head.saidAt + lifetime + CLOCK_SKEW_MS);
  return (
    isFresh(head, now) && (!isCrossOrigin(url) || headers.has("age") || isImmutable(headers) || isBounded)
  );
}

function isImmutable(headers: Headers): boolean {
  return /immutable/i.test(headers.get("cache-control") ?? "");
}
