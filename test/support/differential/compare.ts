import assert from "node:assert/strict";
import { createHash } from "node:crypto";
import { isDeepStrictEqual } from "node:util";
import { PIECE_BYTES } from "../client/sample.ts";
import { isProbe } from "../test-origin-log.ts";
import type { Load } from "./generated-origin.ts";
import type { GeneratedFile } from "./generated-site.ts";

/** What a page saw of one request. */
export interface Seen {
  /** Undefined when the request or its body failed. */
  readonly response?: {
    readonly status: number;
    readonly headers: Readonly<Record<string, string>>;
    readonly sha256: string;
  };
  /** What only the browser's own `fetch` has to match. */
  readonly source?: Pick<Response, "type" | "url" | "redirected">;
  readonly error?: string;
}

/** How far a request has come. */
export interface Progress {
  status?: number;
  bodyBytes: number;
  isOver?: boolean;
}

/** Makes one request. It runs in pages too, so it uses nothing from outside. */
export async function observe(
  get: (url: string, init: RequestInit) => Promise<Response>,
  { url, range, ...init }: GeneratedFile["request"],
  progress: Progress = { bodyBytes: 0 },
): Promise<Seen> {
  try {
    const response = await get(url, range ? { ...init, headers: { range } } : init);
    progress.status = response.status;
    const reader = response.body?.getReader();
    const parts: Uint8Array[] = [];
    for (let read = await reader?.read(); read?.value; read = await reader?.read()) {
      parts.push(read.value);
      progress.bodyBytes += read.value.length;
    }
    const body = new Uint8Array(progress.bodyBytes);
    let offset = 0;
    for (const part of parts) {
      body.set(part, offset);
      offset += part.length;
    }
    const digest = new Uint8Array(await crypto.subtle.digest("SHA-256", body));
    const headers = [...response.headers].filter(([name]) => !/^(date|connection|keep-alive)$/.test(name));
    const sha256 = Array.from(digest, (byte) => byte.toString(16).padStart(2, "0")).join("");
    const { status, type, redirected } = response;
    return {
      response: { status, headers: Object.fromEntries(headers), sha256 },
      source: { type, url: response.url, redirected },
    };
  } catch (error) {
    return { error: (error as Error).name };
  } finally {
    progress.isOver = true;
  }
}

interface Visit {
  readonly seen: Seen;
  readonly load: Load;
}

/** The listed file, or the requested range of it. */
function listedOf({ bytes, request: { range } }: GeneratedFile) {
  const [, first = 0, last = bytes.length - 1] = /(\d+)-(\d+)/.exec(range ?? "") ?? [];
  const sha256 = createHash("sha256")
    .update(bytes.subarray(Number(first), Number(last) + 1))
    .digest("hex");
  return { status: range ? 206 : 200, sha256 };
}

const isChanged = ({ trouble }: GeneratedFile) => /edited|longer|shorter|deployed/.test(String(trouble));

/**
 * Late peers can cost a second download of two kinds of file. A compressed one that has changed is requested again if the
 * fallback's response was cancelled, or its beginning discarded. An origin that ignores `Range` sends all of a file for each
 * overdue piece. `assertSame` allows for neither, so the peers of a site with such a file must not be late.
 */
export function needsPunctualPeers(file: GeneratedFile): boolean {
  if (!file.isHeld || file.request.url !== file.path) return false;
  return (
    (file.isCompressed && isChanged(file)) || (file.ranges === "none" && file.bytes.length > PIECE_BYTES)
  );
}

function getsOneByte(request: string): boolean {
  return isProbe(/^GET (\S+)/.exec(request)?.[1]);
}

function isSmall(request: string): boolean {
  return getsOneByte(request) || request.startsWith("HEAD");
}

function describe({ bytes, changed, ...traits }: GeneratedFile, plain: Visit, rivulet: Visit): string {
  return JSON.stringify({ ...traits, sizeBytes: bytes.length, plain, rivulet });
}

/**
 * Where no peer has the file, page and origin see the same as without Rivulet. Where one has, the page may get the listed
 * file in place of a failure or of another version, and only the headers that describe its bytes.
 */
export function assertSame(
  file: GeneratedFile,
  given: { plain: Visit; rivulet: Visit; canPeersHelp: boolean },
): void {
  const { plain, rivulet, canPeersHelp } = given;
  const { bytes } = file;
  const what = describe(file, plain, rivulet);
  const essence = ({ response }: Seen) => response && { status: response.status, sha256: response.sha256 };
  if (!canPeersHelp) assert.deepEqual(rivulet.seen.response, plain.seen.response, what);
  else if (!isDeepStrictEqual(essence(rivulet.seen), essence(plain.seen)))
    assert.deepEqual(essence(rivulet.seen), listedOf(file), what);
  if (rivulet.seen.response?.status === plain.seen.response?.status)
    assert.equal(
      rivulet.seen.response?.headers["content-type"],
      plain.seen.response?.headers["content-type"],
      what,
    );
  // Only a response shows that the origin has another version than the peers, so the ranges until then are lost.
  const isStale = canPeersHelp && isChanged(file);
  // Likewise, only a page's first probe shows that the origin ignores ranges. What it has sent when that is cancelled is lost.
  const ranged = rivulet.load.requests.filter((request) => request.startsWith("GET bytes="));
  const isProbeIgnored =
    canPeersHelp && file.ranges === "none" && ranged.length === 1 && ranged.every(getsOneByte);
  const lostBytes = isStale || isProbeIgnored ? Math.min(rivulet.load.rangeBytes, bytes.length) : 0;
  // A range that began with a peer's bytes ends with a whole piece.
  const roundedBytes = canPeersHelp && file.request.range ? PIECE_BYTES : 0;
  // A download that peers completed is compared with a whole one, not with the half that failed.
  const isRescued = file.trouble === "broken" && rivulet.seen.response && !plain.seen.response;
  // The browser cancels a response that fails CORS, and how much was sent by then is chance.
  const wholeBytes = file.cors === "none" ? Math.max(bytes.length, file.changed.length) : 0;
  const plainBytes = Math.max(wholeBytes, (isRescued ? 2 : 1) * plain.load.bytes);
  assert.ok(rivulet.load.bytes - lostBytes - roundedBytes <= 1.05 * plainBytes, `More bytes: ${what}`);
  // When peers send parts of a file, the origin gets range requests.
  const ranges = canPeersHelp ? bytes.length / PIECE_BYTES : 0;
  assert.ok(
    rivulet.load.requests.length <= plain.load.requests.length + 2 + ranges,
    `More requests: ${what}`,
  );
}

/**
 * A limit in docs/reference/page-behaviour.md: a response that the Service Worker constructs has the type `basic`, also for another
 * origin. Returns the visit with the type `cors` in its place.
 */
export function withCorsType(file: GeneratedFile, { seen, load }: Visit): Visit {
  const { source } = seen;
  const isConstructed = file.cors !== undefined && source?.type === "basic";
  return { seen: isConstructed ? { ...seen, source: { ...source, type: "cors" } } : seen, load };
}

/** For the page's own `fetch`: if the outcome is the same, so are the response's type and URL, or the kind of error. */
export function assertSameSource(file: GeneratedFile, plain: Visit, rivulet: Visit): void {
  if (rivulet.seen.response?.status !== plain.seen.response?.status) return;
  const sourceOf = ({ source, error }: Seen) => ({ source, error });
  assert.deepEqual(sourceOf(rivulet.seen), sourceOf(plain.seen), describe(file, plain, rivulet));
}

/** The holders send only small requests for a file, and at most so many. */
export function assertSmallChecks({ checks }: Load, most: number): void {
  assert.ok(checks.length <= most && checks.every(isSmall), `The holders sent ${checks}`);
}

/** The page sees exactly the same, even if peers have the file, and the CDN gets at most one more request, a small one. */
export function assertUnchanged(file: GeneratedFile, plain: Visit, rivulet: Visit): void {
  const what = describe(file, plain, rivulet);
  assert.deepEqual(rivulet.seen, plain.seen, what);
  const added = [...rivulet.load.requests];
  for (const request of plain.load.requests)
    if (added.includes(request)) added.splice(added.indexOf(request), 1);
  assert.ok(added.length <= 1, `More requests: ${what}`);
  assert.ok(added.every(isSmall), `A large request: ${what}`);
}
