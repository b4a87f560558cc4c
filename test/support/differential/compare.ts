import assert from "node:assert/strict";
import { createHash } from "node:crypto";
import { isDeepStrictEqual } from "node:util";
import { PIECE_BYTES } from "../client/sample.ts";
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
  { url, range }: GeneratedFile["request"],
  progress: Progress = { bodyBytes: 0 },
): Promise<Seen> {
  try {
    const response = await get(url, range ? { headers: { range } } : {});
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
    return { response: { status: response.status, headers: Object.fromEntries(headers), sha256 } };
  } catch {
    return {};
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

/**
 * A limit that docs/site.md states: a download can fail if the file is replaced after the Service Worker's probe, whose headers
 * the page has by then. It must not end with any other bytes.
 */
function isReplacedAfterProbe({ trouble }: GeneratedFile, { load }: Visit): boolean {
  return trouble === "deployed" && /^GET bytes=(\d+)-\1\b/.test(load.requests[0] ?? "");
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
  const { bytes, changed, ...traits } = file;
  const what = JSON.stringify({ ...traits, sizeBytes: bytes.length, plain, rivulet });
  const essence = ({ response }: Seen) => response && { status: response.status, sha256: response.sha256 };
  if (!canPeersHelp && !rivulet.seen.response && isReplacedAfterProbe(file, rivulet)) return;
  if (!canPeersHelp) assert.deepEqual(rivulet.seen, plain.seen, what);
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
  const lostBytes = isStale ? Math.min(rivulet.load.rangeBytes, bytes.length) : 0;
  // A range that began with a peer's bytes ends with a whole piece.
  const roundedBytes = canPeersHelp && file.request.range ? PIECE_BYTES : 0;
  // A download that peers completed is compared with a whole one, not with the half that failed.
  const isRescued = file.trouble === "broken" && rivulet.seen.response && !plain.seen.response;
  const plainBytes = (isRescued ? 2 : 1) * plain.load.bytes;
  assert.ok(rivulet.load.bytes - lostBytes - roundedBytes <= 1.05 * plainBytes, `More bytes: ${what}`);
  // When peers send parts of a file, the origin gets range requests.
  const ranges = canPeersHelp ? bytes.length / PIECE_BYTES : 0;
  assert.ok(
    rivulet.load.requests.length <= plain.load.requests.length + 2 + ranges,
    `More requests: ${what}`,
  );
}
