import { RivuletError, staleManifest } from "../../base/errors.ts";
import { isTransientStatus } from "../../base/http.ts";
import { second } from "../../base/time.ts";
import type { OriginRequest } from "./port.ts";

/** What a response's status and headers mean for its request. */
type Verdict =
  | Usable
  /** The server cannot send the range. Another request has to fetch the whole resource. */
  | { readonly kind: "no-ranges" }
  | Failure;

/** The body is to be read. */
export interface Usable {
  readonly kind: "usable";
  readonly body: "part" | "whole";
  /** The body should end before this byte of the resource; undefined when that is not known. */
  readonly endsAt: number | undefined;
}

/** The same request may succeed later. */
export interface Failure {
  readonly kind: "failed";
  readonly error: RivuletError;
  /** How long the server asks clients to wait, ms. */
  readonly retryAfterMs: number | undefined;
}

/** @throws RivuletError `origin-failed` when a retry would not help, `stale-manifest` when the resource changed. */
export function classifyResponse(
  response: Response,
  reader: RangeReader,
  context: {
    /** The request had a Range header. */
    readonly isRangeRequest: boolean;
    /** Ms since 1970. */
    readonly now: number;
  },
): Verdict {
  const { url, sizeBytes } = reader.request;
  const { isRangeRequest, now } = context;
  const { status, headers } = response;
  if (isTransientStatus(status)) {
    const retryAfterMs = parseRetryAfter(headers.get("retry-after"), now);
    return { kind: "failed", error: httpError(url, status), retryAfterMs };
  }
  if (status === 416 && isRangeRequest) throw staleManifest(url, "it is shorter than the manifest says");
  const isPart = status === 206 && isRangeRequest;
  if (!isPart && status !== 200 && status !== 203) throw httpError(url, status);

  const range = isPart ? parseContentRange(headers) : undefined;
  if (isPart && !hasRequestedBytes(headers, range, reader.position)) return { kind: "no-ranges" };
  const totalBytes = (isPart ? range?.totalBytes : wholeLength(response)) ?? sizeBytes;
  if (totalBytes !== sizeBytes) throw staleManifest(url, `it has ${totalBytes} bytes, not ${sizeBytes}`);
  return isPart
    ? { kind: "usable", body: "part", endsAt: range?.end }
    : { kind: "usable", body: "whole", endsAt: wholeLength(response) };
}

/** No response arrived, or its body was interrupted. */
export function failed(url: string, cause: unknown): Failure {
  const why = cause instanceof Error ? cause.message : String(cause);
  const error = new RivuletError("origin-failed", `The origin request for ${url} failed: ${why}.`, { cause });
  return { kind: "failed", error, retryAfterMs: undefined };
}

function httpError(url: string, status: number): RivuletError {
  return new RivuletError("origin-failed", `The origin returned HTTP ${status} for ${url}.`, {
    cause: status,
  });
}

/**
 * False for a 206 with a range of the compressed file, as some object stores send it, with another start, or with
 * several parts. A cross-origin server may hide Content-Range from the page: the piece hashes are then the only
 * check, and enough.
 */
function hasRequestedBytes(
  headers: Headers,
  range: { readonly start: number } | undefined,
  position: number,
): boolean {
  if (contentEncoding(headers) !== undefined) return false;
  if (/^multipart\//i.test(headers.get("content-type") ?? "")) return false;
  return range ? range.start === position : !headers.has("content-range");
}

/** Passes on the bytes of one request once, in order and without gaps, from as many responses as it takes. */
export class RangeReader {
  readonly request: OriginRequest;
  #kind: "range" | "whole" | undefined;
  /** The next byte of the resource to pass on. */
  position: number;
  /** The next byte of the resource in the current response. */
  responsePosition = 0;

  constructor(request: OriginRequest) {
    this.request = request;
    this.position = request.end === undefined ? 0 : request.start;
  }

  /** The byte after the last wanted one; undefined when everything up to the resource's end is wanted. */
  get end(): number | undefined {
    return this.#kind === "whole" ? undefined : this.request.end;
  }

  /** The Range header of the next request; undefined when everything from the first byte on is wanted. */
  get rangeHeader(): string | undefined {
    if (this.end !== undefined) return `bytes=${this.position}-${this.end - 1}`;
    return this.position > 0 ? `bytes=${this.position}-` : undefined;
  }

  /** A response begins: a part, from `position` on, or the whole, from byte 0. */
  begin(body: "part" | "whole", response: Response): void {
    if (this.#kind === undefined) {
      this.#kind = body === "part" ? "range" : "whole";
      if (this.#kind === "whole") this.position = 0;
      this.request.onAnswer({ kind: this.#kind, response });
    }
    this.responsePosition = body === "part" ? this.position : 0;
  }

  /** Passes on the bytes that are new. Returns true when no more are wanted. */
  async take(bytes: Uint8Array): Promise<boolean> {
    const skipped = Math.max(0, this.position - this.responsePosition);
    const wanted = this.end === undefined ? bytes.byteLength : this.end - this.responsePosition;
    const fresh = bytes.subarray(skipped, Math.max(skipped, wanted));
    this.responsePosition += bytes.byteLength;
    if (fresh.byteLength > 0) {
      this.position += fresh.byteLength;
      await this.request.onBytes(fresh);
    }
    return this.end !== undefined && this.position >= this.end;
  }
}

/** The bytes [start, end) of a 206, or NaN for a 416, and the length of the whole resource if the server names it. */
interface ContentRange {
  readonly start: number;
  readonly end: number;
  readonly totalBytes: number | undefined;
}

/** Reads `bytes 0-99/1000`. An asterisk stands for an unknown length, or for the range of a 416 (RFC 9110 §14.4). */
export function parseContentRange(headers: Headers): ContentRange | undefined {
  const match = /^bytes (?:(\d+)-(\d+)|\*)\/(\d+|\*)$/i.exec(headers.get("content-range")?.trim() ?? "");
  if (!match) return undefined;
  const [, first, last, total] = match;
  const totalBytes = total === "*" ? undefined : Number(total);
  return { start: Number(first), end: Number(last) + 1, totalBytes };
}

/** Reads Retry-After (RFC 9110 §10.2.3), a number of seconds or a date, as ms from now. */
export function parseRetryAfter(header: string | null, now: number): number | undefined {
  if (header === null) return undefined;
  if (/^\s*\d+\s*$/.test(header)) return Number(header) * second;
  const date = Date.parse(header);
  return Number.isNaN(date) ? undefined : Math.max(0, date - now);
}

/**
 * The length of a resource that was sent as a whole. With a Content-Encoding, Content-Length is that of the compressed
 * body, and cross-origin responses hide Content-Encoding unless their server exposes it.
 */
export function wholeLength({ headers, type }: Response): number | undefined {
  const length = headers.get("content-length");
  if (type === "cors" || contentEncoding(headers) !== undefined || length === null) return undefined;
  return /^\d+$/.test(length) ? Number(length) : undefined;
}

/** The Content-Encoding, if there is one that changes the bytes. */
export function contentEncoding(headers: Headers): string | undefined {
  const encoding = headers.get("content-encoding")?.trim().toLowerCase();
  return encoding === undefined || encoding === "" || encoding === "identity" ? undefined : encoding;
}

/** True when a whole resource of `sizeBytes` is compressed for the transfer, or may be and a cross-origin server hides it. */
export function isCompressed({ headers, type }: Response, sizeBytes: number): boolean {
  if (contentEncoding(headers) !== undefined) return true;
  return type === "cors" && headers.get("content-length") !== String(sizeBytes);
}

/** True when the server does not say that it accepts ranges. A cross-origin server may merely hide that. */
export function lacksRanges({ headers, type }: Response): boolean {
  return (headers.get("accept-ranges") ?? (type === "cors" ? "bytes" : "none")) === "none";
}
