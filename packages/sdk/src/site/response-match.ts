import { variesByVisitor } from "../base/http.ts";
import { mayBeEdited } from "../platform/origin/freshness.ts";
import { isPrivate } from "../platform/origin/personal.ts";
import { contentEncoding } from "../platform/origin/responses.ts";
import type { ListedFile } from "./service-worker/listed-files.ts";

type Described = Pick<
  ListedFile,
  "listedUrl" | "sizeBytes" | "storedBytes" | "mediaType" | "publishedAt" | "isOptedIn"
>;

/**
 * What a response's headers say about a file. `listed`: they agree with the manifest, which is no proof (see `confirms`).
 * `same-length`: it may have been edited since. `other`: it is another file, or one that was chosen for this visitor.
 * `unknown`: they say nothing.
 */
export type Match = "listed" | "same-length" | "other" | "unknown";

/** False where no response would be `listed`. */
export function canBeMatched(listed: Described): boolean {
  return listed.publishedAt !== undefined || !mayBeEdited(listed, null);
}

export function compareResponse(
  { status, headers, redirected, type }: Response,
  listed: Described,
  isProved: boolean,
): Match {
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
  const length = isPart
    ? /\/(\d+)$/.exec(headers.get("content-range") ?? "")?.[1]
    : (storedBytes !== undefined || !contentEncoding(headers)) && headers.get("content-length");
  if (!length) return "unknown";
  if (Number(length) !== (storedBytes ?? listed.sizeBytes))
    return mayBeEncoded && !storedBytes ? "unknown" : "other";
  return isProved || !mayBeEdited(listed, headers.get("last-modified")) ? "listed" : "same-length";
}
