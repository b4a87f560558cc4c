import { concatBytes, fromBase64Url } from "../../base/bytes.ts";
import { RivuletError } from "../../base/errors.ts";
import type { ContentId } from "../../base/ids.ts";
import { second } from "../../base/time.ts";
import { MAX_MANIFEST_BYTES } from "../../content/limits.ts";
import { type Manifest, parseManifest } from "../../content/manifest.ts";
import { manifestSwarmId } from "../../content/stream-swarms.ts";
import type { Hasher } from "../../engine/ports.ts";
import { bodyOf } from "../http.ts";

/** Where a manifest is, and how it is fetched and checked. */
export interface ManifestFile {
  /** It was found by a playlist's URL, whose query it has. */
  readonly isBesidePlaylist?: boolean;
  readonly url: string;
  readonly hasher: Hasher;
  readonly fetch: (url: string, init: RequestInit) => Promise<Response>;
  /** The Ed25519 key (32 bytes as base64url) that must have signed the manifest; undefined: it need not be signed. */
  readonly key?: string | undefined;
  /** The download fails when no data arrives for this long, ms; by default 5 s. */
  readonly idleTimeoutMs?: number;
}

/** The same file, requested in this cache mode. */
export function withCache(file: ManifestFile, cache: RequestCache): ManifestFile {
  return { ...file, fetch: (url, init) => file.fetch(url, { ...init, cache }) };
}

interface LoadedManifest {
  readonly manifest: Manifest;
  readonly content: ContentId;
  /** Where it was found, after redirects. Its paths are relative to that (RFC 3986 §5.1.3). */
  readonly url: string;
  /** Ms since 1970, where the origin says so. */
  readonly publishedAt: number | undefined;
}

/**
 * Fetches a manifest.
 * @throws RivuletError `manifest-unreachable`, `manifest-too-large`, `manifest-malformed` or `manifest-untrusted`.
 */
export async function loadManifest(file: ManifestFile): Promise<LoadedManifest> {
  const { bytes, modified, url } = await downloadManifest(file);
  const manifest = parseManifest(new TextDecoder().decode(bytes));
  const publishedAt = Date.parse(modified ?? "") || undefined;
  return { manifest, content: await manifestSwarmId(bytes, manifest.live, file.hasher), url, publishedAt };
}

const IDLE_TIMEOUT_MS = 5 * second;

const CHECK_OPTION = "Check the `manifest` option; `rivulet manifest DIR` generates the file.";
const AFTER_TIMEOUT =
  "Its host is slow, or busy with six HTTP/1.1 downloads: use HTTP/2, or start those after `Rivulet.controlled`.";

const MAX_MESSAGE_LENGTH = 500;

/** Why the manifest service refused a request, by the response that is the error's cause. */
export function serviceMessageOf(
  response: Response & { readonly serviceMessage?: string },
): string | undefined {
  return response.serviceMessage;
}

async function readMessage(response: Response): Promise<void> {
  if (!response.headers.get("content-type")?.startsWith("application/json")) return;
  // Any other body is not the manifest service's.
  const message = (
    await response
      .text()
      .then(JSON.parse)
      .catch(() => undefined)
  )?.message;
  if (typeof message === "string")
    Object.assign(response, { serviceMessage: message.slice(0, MAX_MESSAGE_LENGTH) });
}

/** A manifest's or a segment list's bytes, with their signature checked. */
export async function downloadManifest(file: ManifestFile): Promise<{
  readonly bytes: Uint8Array;
  readonly url: string;
  readonly modified: string | null;
}> {
  const { url, key } = file;
  const { bytes, response } = await downloadUnverified(file);
  if (key !== undefined)
    await checkSignature(bytes, { key, signature: response.headers.get(SIGNATURE_HEADER) });
  return {
    bytes,
    url: response.redirected ? response.url : url,
    modified: response.headers.get("last-modified"),
  };
}

/**
 * Checks no signature, so it only tells whether a manifest loads.
 * @throws RivuletError `manifest-unreachable` or `manifest-too-large`.
 */
export async function downloadUnverified({
  url,
  fetch,
  idleTimeoutMs = IDLE_TIMEOUT_MS,
}: Pick<ManifestFile, "url" | "fetch" | "idleTimeoutMs">): Promise<{
  readonly bytes: Uint8Array;
  readonly response: Response;
}> {
  const abort = new AbortController();
  const unreachable = (why: string, cause?: unknown) => {
    const fix = abort.signal.aborted ? AFTER_TIMEOUT : CHECK_OPTION;
    return new RivuletError("manifest-unreachable", `The manifest ${url} ${why}. ${fix}`, { cause });
  };
  let timer: ReturnType<typeof setTimeout> | undefined;
  const restartTimer = () => {
    clearTimeout(timer);
    timer = setTimeout(() => abort.abort(), idleTimeoutMs);
  };
  try {
    restartTimer();
    const response = await fetch(url, { signal: abort.signal });
    if (!response.ok) {
      await readMessage(response);
      throw unreachable(`returned HTTP ${response.status}`, response);
    }
    const tooLarge = new RivuletError(
      "manifest-too-large",
      `The manifest is over ${MAX_MANIFEST_BYTES} bytes; split the content.`,
    );
    if (Number(response.headers.get("content-length")) > MAX_MANIFEST_BYTES) throw tooLarge;
    const parts: Uint8Array[] = [];
    let length = 0;
    for await (const part of bodyOf(response)) {
      restartTimer();
      length += part.byteLength;
      // The Content-Length may be missing or wrong.
      if (length > MAX_MANIFEST_BYTES) throw tooLarge;
      parts.push(part);
    }
    return { bytes: concatBytes(parts), response };
  } catch (cause) {
    if (cause instanceof RivuletError) throw cause;
    throw unreachable(abort.signal.aborted ? "timed out" : "is unreachable", cause);
  } finally {
    clearTimeout(timer);
    abort.abort();
  }
}

/** An Ed25519 signature (RFC 8032) of `CONTEXT` and the manifest's bytes, as base64url. */
export const SIGNATURE_HEADER = "rivulet-signature";

/** Keeps a signature that was made for another purpose from counting for a manifest. */
const CONTEXT = "rivulet manifest 1\n";

/** @throws RivuletError `manifest-untrusted`, also where the browser cannot check signatures. */
async function checkSignature(
  bytes: Uint8Array,
  { key, signature }: { readonly key: string; readonly signature: string | null },
): Promise<void> {
  const signed = concatBytes([new TextEncoder().encode(CONTEXT), bytes]);
  const decode = (text: string) => Uint8Array.from(fromBase64Url(text) ?? []);
  let why = "is not signed with `manifestKey`";
  try {
    const { subtle } = globalThis.crypto;
    const imported = await subtle.importKey("raw", decode(key), "Ed25519", false, ["verify"]);
    if (await subtle.verify("Ed25519", imported, decode(signature ?? ""), Uint8Array.from(signed))) return;
  } catch {
    why = "cannot be verified: this browser lacks Ed25519";
  }
  throw new RivuletError("manifest-untrusted", `The manifest ${why}.`);
}
