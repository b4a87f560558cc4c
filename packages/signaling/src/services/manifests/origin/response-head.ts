import type { IncomingMessage } from "node:http";
import { hasPrivateDirective, minute, second } from "@rivulet/sdk/protocol";

/** By these an origin knows whether a resource has changed since. */
export interface Validators {
  /** A strong one. */
  readonly etag: string | undefined;
  /** It stays the same when the meaning does, even if the bytes differ (RFC 9110 §8.8.1), so it counts only with a date. */
  readonly weakEtag?: string | undefined;
  readonly lastModified: string | undefined;
}

/** The headers `Date` and `Age`. */
export interface ResponseDate {
  readonly timeMs: number;
  readonly ageMs: number;
}

/** What comes before the bytes. */
export interface ResponseHead {
  /** Of the body. Undefined when the origin does not announce it. */
  readonly sizeBytes: number | undefined;
  /** Of the whole file. */
  readonly fileBytes: number | undefined;
  readonly mediaType: string | undefined;
  readonly validators: Validators;
  readonly date?: ResponseDate;
  /** `Content-Encoding`, in lower case. */
  readonly coding: string;
  /** The header that forbids a shared cache to give this response to another viewer (RFC 9111 §3, §4.1), if any. */
  readonly privateBy: string | undefined;
}

/**
 * The service sends the page's own `Origin` and `Referer`, and hashes are of the decoded bytes. Apache adds `User-Agent` to
 * responses that are the same for all.
 */
const HARMLESS_VARY = /^(|accept-encoding|origin|referer|range|user-agent|access-control-request-[\w-]+)$/;

export function headOf({ headers, statusCode }: IncomingMessage): ResponseHead {
  const { etag, "content-type": type } = headers;
  const timeMs = Date.parse(headers.date ?? "");
  const sizeBytes = sizeOf(headers["content-length"]);
  const varies = (headers.vary ?? "")
    .split(",")
    .find((name) => !HARMLESS_VARY.test(name.trim().toLowerCase()));
  const isPrivate = hasPrivateDirective(headers["cache-control"]);
  return {
    ...(timeMs >= 0 && { date: { timeMs, ageMs: (Number(headers.age) || 0) * second } }),
    coding: (headers["content-encoding"] || "identity").toLowerCase().replace(/^x-gzip$/, "gzip"),
    sizeBytes,
    fileBytes: statusCode === 206 ? sizeOf(headers["content-range"]?.split("/")[1]) : sizeBytes,
    mediaType: type !== undefined && /^[\x20-\x7e]{1,255}$/.test(type) ? type : undefined,
    validators: {
      etag: etag?.startsWith('"') ? etag : undefined,
      weakEtag: etag?.startsWith('W/"') ? etag : undefined,
      lastModified: headers["last-modified"],
    },
    privateBy: varies
      ? `Vary: ${/[\w*-]{1,40}/.exec(varies)}`
      : isPrivate
        ? "Cache-Control: private"
        : undefined,
  };
}

function sizeOf(text: string | undefined): number | undefined {
  return text !== undefined && /^\d{1,15}$/.test(text) ? Number(text) : undefined;
}

export function hasValidator(validators: Validators | undefined): boolean {
  return validators?.etag !== undefined || validators?.lastModified !== undefined;
}

/** Without a lone date in whose second the response was sent: the file may have grown within it (RFC 9110 §8.8.2.2). */
export function strongValidators({ validators, date }: ResponseHead): Validators {
  const isWeak = !tagOf(validators) && date && Date.parse(validators.lastModified ?? "") >= date.timeMs;
  return isWeak ? { ...validators, lastModified: undefined } : validators;
}

/** The tag for `If-None-Match`. Unlike a date, it also tells another URL's bytes from these. */
export function tagOf({ etag, weakEtag, lastModified }: Validators): string | undefined {
  return etag ?? (lastModified === undefined ? undefined : weakEtag);
}

/** Whether a response is about another version than the stored one (RFC 9111 §4.3.4). */
export function contradicts(stored: Validators, sent: Validators): boolean {
  const differs = (name: keyof Validators) =>
    stored[name] !== undefined && sent[name] !== undefined && stored[name] !== sent[name];
  return stored.etag && sent.etag ? differs("etag") : differs("weakEtag") || differs("lastModified");
}

/** A mistaken header must not end sharing for days. */
const MOST_RETRY_AFTER_MS = 10 * minute;

/** `Retry-After` (RFC 9110 §10.2.3) as ms from now, a second at least. A date is read by the origin's own clock. */
export function retryAfterOf({ headers }: IncomingMessage): number | undefined {
  const text = headers["retry-after"] ?? "";
  const now = Date.parse(headers.date ?? "") || Date.now();
  const ms = /^\d+$/.test(text) ? Number(text) * second : Date.parse(/[a-z]/i.test(text) ? text : "") - now;
  return Number.isNaN(ms) ? undefined : Math.min(MOST_RETRY_AFTER_MS, Math.max(second, ms));
}
