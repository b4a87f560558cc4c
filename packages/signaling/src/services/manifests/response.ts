import type { IncomingHttpHeaders } from "node:http";
import { IGNORE_HEADER, LINKS_TYPE, PAUSED_HEADER, PUBLIC_HEADER, TICKET_HEADER } from "@rivulet/sdk/content";
import type { PageOriginList } from "../../config/page-origin.ts";
import { type Failure, failed, statusOf } from "./common/failure.ts";
import type { PublicKey, SealedManifest } from "./common/signer.ts";
import type { Served } from "./manifests/file-manifests.ts";

/** An HTTP response. */
export interface ManifestResponse {
  readonly status: number;
  readonly headers: Readonly<Record<string, string>>;
  /** Empty for 204 and 304. */
  readonly body: Uint8Array;
}

const SIGNATURE_HEADER = "rivulet-signature";
const LEFT_OUT_HEADER = "rivulet-left-out";
const RETRY_AFTER_SECONDS = "2";
const EMPTY = new Uint8Array();

/** Why a request's page may not use the service. Undefined when it may, and for programs, which send no origin. */
export function pageRefusal(pages: PageOriginList, headers: IncomingHttpHeaders): Failure | undefined {
  const { origin, "sec-fetch-site": relation } = headers;
  // Browsers send no `Origin` for an image or a frame.
  const isAllowed = origin === undefined ? !/^(cross|same)-site$/.test(`${relation}`) : pages.has(origin);
  if (isAllowed || pages.isEmpty) return undefined;
  return failed("origin-not-allowed", "This page origin is not allowed; see --allow-origin.");
}

export function corsHeaders(pages: PageOriginList, origin: string | undefined): Record<string, string> {
  if (pages.isEmpty) return { ...ALWAYS, "access-control-allow-origin": "*" };
  if (origin === undefined || !pages.has(origin)) return { ...ALWAYS, vary: "origin" };
  return { ...ALWAYS, vary: "origin", "access-control-allow-origin": origin };
}

const ALWAYS = {
  "access-control-expose-headers": `${SIGNATURE_HEADER}, ${LEFT_OUT_HEADER}, ${TICKET_HEADER}, ${IGNORE_HEADER}, ${PAUSED_HEADER}, ${PUBLIC_HEADER}, retry-after`,
  "cross-origin-resource-policy": "cross-origin",
  "x-content-type-options": "nosniff",
};

export function manifestResponse(
  { manifest, leftOut }: Served,
  ifNoneMatch: string | undefined,
): ManifestResponse {
  const { bytes, etag, signature } = manifest;
  const headers = {
    // The manifest of a live stream changes with each segment, and with an old one a page cannot use its peers.
    "cache-control": "no-cache",
    etag,
    [SIGNATURE_HEADER]: signature,
    ...(leftOut > 0 && { [LEFT_OUT_HEADER]: String(leftOut) }),
  };
  if (matches(ifNoneMatch, etag)) return { status: 304, headers, body: EMPTY };
  return { status: 200, headers: { ...headers, "content-type": "application/json" }, body: bytes };
}

/** Never cached: the next one may be longer, and a cache would serve it to those who may no longer read the playlist. */
export function listResponse(
  { bytes, signature }: SealedManifest,
  ticket: string | undefined,
): ManifestResponse {
  const headers = {
    ...JSON_HEADERS,
    [SIGNATURE_HEADER]: signature,
    ...(ticket && { [TICKET_HEADER]: ticket }),
  };
  return { status: 200, headers, body: bytes };
}

/** See `SegmentQuery.public`. */
export function publicResponse(isPublic: boolean | undefined): ManifestResponse {
  const headers = isPublic === undefined ? {} : { [PUBLIC_HEADER]: `${Number(isPublic)}` };
  return { status: 204, headers, body: EMPTY };
}

/** Says why a response has no hashes. `flags`: see `ViewerUrls`. */
export function withAdvice(
  response: ManifestResponse,
  flags: string | undefined,
  isPaused = false,
): ManifestResponse {
  const advice = { ...(flags && { [IGNORE_HEADER]: flags }), ...(isPaused && { [PAUSED_HEADER]: "1" }) };
  return { ...response, headers: { ...response.headers, ...advice } };
}

/** The chain entries that an Accept header requests; undefined when it requests none. */
export function chainResponse({ tails }: Served, accept: string | undefined): ManifestResponse | undefined {
  if (!accept?.startsWith(LINKS_TYPE)) return undefined;
  const body = tails?.get(/after=([\w-]+)/.exec(accept)?.[1] ?? "");
  const response = body
    ? { status: 200, headers: { "content-type": LINKS_TYPE, "cache-control": "no-store" }, body }
    : failureResponse(failed("links-missing", "These chain entries are not available; reload the manifest."));
  return { ...response, headers: { ...response.headers, vary: "accept, origin" } };
}

/** Whether a client has these bytes. A proxy that compresses them turns the tag into a weak one (RFC 9110 §13.1.2). */
function matches(ifNoneMatch: string | undefined, etag: string): boolean {
  return ifNoneMatch?.split(",").some((tag) => tag.trim().replace(/^W\//, "") === etag) ?? false;
}

/** A response that needed a token, which no shared cache may keep. */
export function asPrivate(response: ManifestResponse): ManifestResponse {
  const directives = response.headers["cache-control"]?.replace(/\b(public|private), ?/, "") ?? "no-store";
  return { ...response, headers: { ...response.headers, "cache-control": `private, ${directives}` } };
}

export function keyResponse(key: PublicKey): ManifestResponse {
  const body = Buffer.from(JSON.stringify(key));
  return { status: 200, body, headers: { ...JSON_HEADERS, "cache-control": "no-cache" } };
}

export function failureResponse({ code, message }: Failure): ManifestResponse {
  const status = statusOf(code);
  const headers = {
    ...JSON_HEADERS,
    ...(status === 401 && { "www-authenticate": "Bearer" }),
    ...((status === 503 || status === 429) && { "retry-after": RETRY_AFTER_SECONDS }),
  };
  return { status, headers, body: Buffer.from(JSON.stringify({ code, message })) };
}

export function wrongMethod(path: string, methods: readonly string[]): ManifestResponse {
  const response = failureResponse(failed("method-not-allowed", `Request ${path} with ${methods[0]}.`));
  return { ...response, headers: { ...response.headers, allow: [...methods, "OPTIONS"].join(", ") } };
}

export const PREFLIGHT: ManifestResponse = {
  status: 204,
  headers: {
    "access-control-allow-methods": "GET, HEAD, POST",
    "access-control-allow-headers": "authorization",
    "access-control-max-age": "86400",
  },
  body: EMPTY,
};

const JSON_HEADERS = { "content-type": "application/json", "cache-control": "no-store" };
