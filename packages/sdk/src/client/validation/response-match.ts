import { variesByVisitor } from "../../base/http.ts";
import { mayBeEdited } from "../../platform/origin/freshness.ts";
import { isPrivate } from "../../platform/origin/personal.ts";
import { contentEncoding } from "../../platform/origin/responses.ts";

/** What a response is compared with. */
export interface Described {
  /** As the manifest has it, for example without a version in the query. */
  readonly listedUrl: string;
  readonly sizeBytes: number;
  readonly mediaType?: string | undefined;
  /** When the manifest was published, ms since 1970, if its origin says so. */
  readonly publishedAt: number | undefined;
  /** `data-rivulet` or `rivulet.fetch` names it, by which the site's owner vouches that it matches the manifest. */
  readonly isOptedIn: boolean;
  /** Set for the decoded form of a file that is stored compressed: the size of that file. */
  readonly storedBytes?: number | undefined;
}

/**
 * What a response's headers say about a file. `listed`: they agree with the manifest, which is no proof (see `confirms`).
 * `same-length`: it may have been edited since. `other`: it is another file, or one that was chosen for this visitor.
 * `unknown`: they say nothing.
 */
export type Match = "listed" | "same-length" | "other" | "unknown";

export type ResponseHead = Pick<Response, "status" | "headers" | "redirected" | "type">;

/** The length of the whole file, by a 200 or a 206. */
export function statedLength({ status, headers }: ResponseHead): string | null | undefined {
  return status === 206
    ? /\/(\d+)$/.exec(headers.get("content-range") ?? "")?.[1]
    : headers.get("content-length");
}

/** False where no response would be `listed`. */
export function canBeMatched(listed: Described): boolean {
  return listed.publishedAt !== undefined || !mayBeEdited(listed, null);
}

export function compareResponse(response: ResponseHead, listed: Described, isProved: boolean): Match {
  const { status, headers, redirected, type } = response;
  if (redirected || /^opaque/.test(type) || (status !== 200 && status !== 206)) return "other";
  if (variesByVisitor(headers.get("vary"))) return "other";
  if (isPrivate(headers) && !listed.isOptedIn) return "other";
  const isPart = status === 206;
  // Browsers request parts without compression. An origin that compresses them all the same stores the file compressed.
  if (isPart && contentEncoding(headers)) return "other";
  const { storedBytes } = listed;
  // CORS may hide a Content-Encoding.
  const mayBeEncoded = type === "cors" && !isPart;
  if (storedBytes !== undefined && !contentEncoding(headers) && !mayBeEncoded) return "other";
  // The Content-Length of a compressed response is that of its compressed form.
  const length = (storedBytes !== undefined || !contentEncoding(headers)) && statedLength(response);
  if (!length) return "unknown";
  if (Number(length) !== (storedBytes ?? listed.sizeBytes))
    return mayBeEncoded && !storedBytes ? "unknown" : "other";
  return isProved || !mayBeEdited(listed, headers.get("last-modified")) ? "listed" : "same-length";
}
