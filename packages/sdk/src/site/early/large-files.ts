import { attempt } from "../../base/attempt.ts";
import { second } from "../../base/time.ts";
import { pageNotes } from "../../client/page-notes.ts";
import { reportLargeLoad } from "../../page/large-loads.ts";
import { hasRivuletName } from "../../page/service-worker-name.ts";
import { keyOf, pageUrl, parseUrl } from "../../platform/urls.ts";
import type { Bypass } from "../../protocol/advice/file-advice.ts";
import type { LargeFileReply, LargeFileUse } from "../service-worker/messages.ts";
import { callServiceWorker } from "../service-worker-call.ts";

/** Service Workers of earlier releases do not reply. */
const REPLY_TIMEOUT_MS = second / 10;
/** The reply for a held player may need a probe. */
const PROBE_TIMEOUT_MS = 10 * second;

/** The files that the tag of `rivulet-early.js` names. That script leaves all other requests and elements alone. */
export class LargeFiles {
  readonly #names: readonly string[];
  readonly #manifest: string;
  readonly #mirrors: readonly string[];

  /** `files`: URLs of files and folders, separated by spaces. `mirrors`: as on the tag of `rivulet.js`. */
  constructor({ files = "", manifest = "", mirrors = "" }: DOMStringMap) {
    this.#manifest = parseUrl(manifest, pageUrl())?.href ?? "";
    this.#mirrors = (mirrors.match(/[^\s,]+/g) ?? []).flatMap(
      (one) => pathOf(one)?.replace(/\/?$/, "/") ?? [],
    );
    const folder = pathOf(this.#manifest)?.replace(/[^/]*$/, "") ?? "";
    const mirrored = (name: string) =>
      name.startsWith(folder) ? this.#mirrors.map((mirror) => mirror + name.slice(folder.length)) : [];
    const names = (files.match(/\S+/g) ?? []).flatMap((name) => pathOf(name) ?? []);
    this.#names = [...names, ...names.flatMap(mirrored)];
  }

  has(url: string): boolean {
    const path = pathOf(url);
    return this.#names.some((name) => (name.endsWith("/") ? path?.startsWith(name) : path === name));
  }

  /** Tells `rivulet.js` and the Service Worker of a file that is about to be loaded. Undefined if no Service Worker replies. */
  async announce(url: string, use: LargeFileUse): Promise<LargeFileReply | undefined> {
    reportLargeLoad(url, false);
    const worker = attempt(() => navigator.serviceWorker.controller);
    if (!worker || !hasRivuletName(worker)) return undefined;
    const message = {
      rivulet: "large",
      url,
      manifest: this.#manifest,
      mirrors: this.#mirrors,
      ...use,
    } as const;
    return callServiceWorker(worker, message, use.heldBy ? PROBE_TIMEOUT_MS : REPLY_TIMEOUT_MS);
  }
}

/** Has the console say why a large file stays with the origin. */
export function noteBypass(url: string, bypass: Bypass): void {
  pageNotes().bypassed ??= { url, bypass };
  reportLargeLoad(url, false);
}

/** Without the query, which may be a version. */
function pathOf(text: string): string | undefined {
  const url = text ? parseUrl(text, pageUrl()) : undefined;
  return url?.protocol.startsWith("http") ? keyOf(url.origin + url.pathname) : undefined;
}
