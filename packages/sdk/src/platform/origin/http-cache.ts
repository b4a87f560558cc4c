import { attempt } from "../../base/attempt.ts";
import { MIB } from "../../base/bytes.ts";
import { marked } from "./mark.ts";

/** The HTTP cache may refuse a larger file. In a private window, that of Chromium keeps none above about 6 MB. */
export const LARGE_FILE_BYTES = 4 * MIB;

/**
 * Whether this page can look a URL up in the HTTP cache so that a miss never reaches the network. Browsers allow
 * `only-if-cached` for the page's own origin alone, and WebKit or a site's Service Worker may ignore it.
 */
export function canReadHttpCache(url: string): boolean {
  return (
    url.startsWith(`${globalThis.origin}/`) &&
    !navigator.vendor?.startsWith("Apple") &&
    !attempt(() => navigator.serviceWorker.controller)
  );
}

/** Undefined for a miss. The bytes are not verified. */
export async function readHttpCache(url: string): Promise<Uint8Array | undefined> {
  try {
    const response = await fetch(marked(url), { cache: "only-if-cached", mode: "same-origin" });
    return response.ok ? new Uint8Array(await response.arrayBuffer()) : undefined;
  } catch {
    return undefined;
  }
}
