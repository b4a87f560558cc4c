import { attempt } from "../../base/attempt.ts";
import { second } from "../../base/time.ts";
import { hasRivuletName } from "../../page/service-worker-name.ts";
import { keyOf, pageUrl, parseUrl } from "../../platform/urls.ts";
import type { LargeFileReply } from "../service-worker/messages.ts";
import { callServiceWorker } from "../service-worker-call.ts";

/** Service Workers of earlier releases do not reply. */
const REPLY_TIMEOUT_MS = second / 10;

/** The files that the tag of `rivulet-early.js` names. That script leaves all other requests and elements alone. */
export class LargeFiles {
  readonly #names: readonly string[];
  readonly #manifest: string;

  /** `files`: URLs of files and folders, separated by spaces. */
  constructor({ files = "", manifest = "" }: DOMStringMap) {
    this.#names = (files.match(/\S+/g) ?? []).flatMap((name) => pathOf(name) ?? []);
    this.#manifest = parseUrl(manifest, pageUrl())?.href ?? "";
  }

  has(url: string): boolean {
    const path = pathOf(url);
    return this.#names.some((name) => (name.endsWith("/") ? path?.startsWith(name) : path === name));
  }

  /** Tells the Service Worker of a file that is about to be loaded. Undefined if none replies. */
  async announce(url: string, isPlayed: boolean): Promise<LargeFileReply | undefined> {
    const worker = attempt(() => navigator.serviceWorker.controller);
    if (!worker || !hasRivuletName(worker)) return undefined;
    const message = { rivulet: "large", url, manifest: this.#manifest, isPlayed } as const;
    return callServiceWorker(worker, message, REPLY_TIMEOUT_MS);
  }
}

/** Without the query, which may be a version. Undefined for another host. */
function pathOf(text: string): string | undefined {
  const url = text ? parseUrl(text, pageUrl()) : undefined;
  return url?.origin === location.origin ? keyOf(url.origin + url.pathname) : undefined;
}
