import { gzipSync } from "node:zlib";
import { equalBytes, KIB, MIB } from "../../base/bytes.ts";
import { isPrecompressed } from "../../base/http.ts";
import { HASH_BYTES } from "../../content/limits.ts";
import type { FileHashes } from "../../content/manifest.ts";
import { syncSha256 } from "../../platform/node/sha256.ts";
import { contentEncoding, parseContentRange } from "../../platform/origin/responses.ts";
import { type HttpResponse, isHtml } from "./http-client.ts";
import { urlsOfPage } from "./manifest.ts";
import type { ListedFile, SiteManifest } from "./manifest-reader.ts";
import type { Setup } from "./setup.ts";
import type { Visitor } from "./visitor.ts";

/** A listed file, and what the origin sends for it. */
export interface Sample {
  readonly file: ListedFile;
  /** Its listed URL, or that on a mirror. */
  readonly url: URL;
  /** That is not the page's origin. */
  readonly isCrossOrigin: boolean;
  /** The start of the response to a plain request. */
  readonly response: HttpResponse;
  /** About how much of its size the origin sends, after compression. */
  readonly sentShare: number;
  /** What the request for its last piece got, if it has more than one. `encoded`: a range of the compressed file. */
  readonly range?: "that range" | "another range" | "encoded" | `HTTP ${number}`;
  /** `decoded`: it is stored compressed, and browsers decode it to bytes that are not listed. */
  readonly verdict: "same" | "changed" | "missing" | "denied" | "decoded";
}

/** What messages call the requests to another origin. */
export const CDN_FILES = "the CDN's files";

const MAX_FILES = 12;
const MAX_LIVE_FILES = 3;
/** How much of a file's start is read, in whole pieces. */
const HEAD_BYTES = 256 * KIB;
/** A file with larger pieces, which is one above 2 GiB, is compared by its size only. */
const MAX_PIECE_BYTES = MIB;

/** Static hosts read these, and do not serve them. */
const HOST_FILES =
  /\/(_headers|_redirects|_routes\.json|_worker\.js|CNAME|netlify\.toml|(vercel|firebase|staticwebapp\.config)\.json)$/;

/** Files that the page names, the largest ones, and others from all over the manifest. */
export function chooseFiles(setup: Setup, manifest: SiteManifest): ListedFile[] {
  const listed = new Set(manifest.files.map(({ url }) => url.href));
  const isCopy = (url: string) => isPrecompressed(url) && listed.has(url.replace(/\.\w+$/, ""));
  // Hosts rewrite and move HTML, and it comes from the origin in any case.
  const files = manifest.files
    .filter((file) => file.sizeBytes > 0 && file.isServed && !file.isPage)
    .filter(({ url }) => !HOST_FILES.test(url.href) && !isCopy(url.href));
  if (manifest.index.live) return files.slice(-MAX_LIVE_FILES);
  const named = manifest.find(urlsOfPage(setup).all).filter((file) => file && files.includes(file));
  const spread = Array.from(
    { length: MAX_FILES },
    (_, at) => files[Math.floor((at * files.length) / MAX_FILES)],
  );
  const chosen = new Set([
    ...files.toSorted((a, b) => b.sizeBytes - a.sizeBytes).slice(0, 3),
    ...named.slice(0, 4),
    // Every other one first, so that those which fit still span the manifest.
    ...[0, 1].flatMap((rest) => spread.filter((_, at) => at % 2 === rest)),
  ]);
  return [...chosen].filter((file) => file !== undefined).slice(0, MAX_FILES);
}

/** Downloads the first pieces of a file and its last one, and compares them with the manifest. */
export async function sampleFile(visitor: Visitor, file: ListedFile, url: URL = file.url): Promise<Sample> {
  const { sizeBytes, pieceBytes } = file;
  const isCrossOrigin = url.origin !== visitor.page.url.origin;
  const what = isCrossOrigin ? CDN_FILES : "the files";
  const hashedBytes = pieceBytes > MAX_PIECE_BYTES ? 0 : pieceBytes;
  const maxBytes = Math.min(sizeBytes, Math.max(HEAD_BYTES, hashedBytes));
  const response = await visitor.fetch(url, { what, maxBytes });
  const { status, headers, body, isWhole } = response;
  const isEncoded = contentEncoding(headers) !== undefined;
  const sample = {
    file,
    url,
    isCrossOrigin,
    response,
    sentShare: isEncoded ? gzipSync(body).length / body.length : 1,
  };
  if (status === 401 || status === 403) return { ...sample, verdict: "denied" };
  if (status !== 200) return { ...sample, verdict: "missing" };

  if (isEncoded && file.decoded)
    return { ...sample, sentShare: 1, verdict: hasPieces(file.decoded, body) ? "same" : "changed" };

  const length = isWhole ? body.length : Number((!isEncoded && headers.get("content-length")) || Number.NaN);
  const isSameSize = Number.isNaN(length) ? maxBytes < sizeBytes : length === sizeBytes;
  if (!isSameSize || !hasPieces(file, body)) {
    if (isHtml(response)) return { ...sample, verdict: "missing" };
    const isStored = isPrecompressed(url.pathname) || headers.get("content-length") === String(sizeBytes);
    return { ...sample, verdict: isEncoded && isStored ? "decoded" : "changed" };
  }
  if (sizeBytes <= pieceBytes) return { ...sample, verdict: "same" };

  const start = pieceBytes * Math.floor((sizeBytes - 1) / pieceBytes);
  const end = Math.min(sizeBytes, start + (hashedBytes || KIB));
  const request = () =>
    visitor.fetch(url, { what, maxBytes: end - start, headers: { range: `bytes=${start}-${end - 1}` } });
  let part = await request();
  // Some CDNs ignore Range until they have cached the file.
  if (part.status === 200) part = await request();
  if (part.status !== 206) return { ...sample, verdict: "same", range: `HTTP ${part.status}` };
  if (contentEncoding(part.headers)) return { ...sample, verdict: "same", range: "encoded" };
  const sent = parseContentRange(part.headers);
  if (sent?.start !== start) return { ...sample, verdict: "same", range: "another range" };
  const isChanged = (sent.totalBytes ?? sizeBytes) !== sizeBytes || !hasPieces(file, part.body, start);
  const range = part.isWhole && part.body.length === end - start ? "that range" : "another range";
  return { ...sample, range, verdict: isChanged ? "changed" : "same" };
}

/** Whether each complete piece in these bytes has its hash. `start` is the first byte of a piece. */
export function hasPieces(
  { sizeBytes, pieceBytes, hashes }: FileHashes,
  bytes: Uint8Array,
  start = 0,
): boolean {
  for (let at = start; at < sizeBytes; at += pieceBytes) {
    const end = Math.min(at + pieceBytes, sizeBytes) - start;
    if (end > bytes.length) break;
    const hash = hashes.subarray((at / pieceBytes) * HASH_BYTES).subarray(0, HASH_BYTES);
    if (!equalBytes(syncSha256(bytes.subarray(at - start, end)), hash)) return false;
  }
  return true;
}
