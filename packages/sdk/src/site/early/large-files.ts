import { attempt } from "../../base/attempt.ts";
import { minute } from "../../base/time.ts";
import { pageNotes } from "../../client/page-notes.ts";
import { reportLargeLoad } from "../../page/large-loads.ts";
import { hasRivuletName } from "../../page/tag/service-worker-name.ts";
import { keyOf, pageUrl, parseUrl } from "../../platform/urls.ts";
import type { Bypass } from "../../protocol/advice/file-advice.ts";
import type { LargeFileReply, Named } from "../service-worker/messages.ts";
import { callServiceWorker } from "../service-worker-call.ts";

/** The files that the tag of `rivulet-early.js` names. That script leaves all other requests and elements alone. */
export class LargeFiles {
  readonly named: Named;
  readonly #names: readonly string[];

  /** `files`: URLs of files and folders, separated by spaces. `mirrors`: as on the tag of `rivulet.js`. */
  constructor(dataset: DOMStringMap) {
    const manifest = parseUrl(dataset.manifest ?? "", pageUrl())?.href ?? "";
    const mirrors = (dataset.mirrors?.match(/[^\s,]+/g) ?? []).flatMap(
      (one) => pathOf(one)?.replace(/\/?$/, "/") ?? [],
    );
    this.named = { manifest, mirrors };
    const folder = pathOf(manifest)?.replace(/[^/]*$/, "") ?? "";
    const mirrored = (name: string) =>
      name.startsWith(folder) ? mirrors.map((mirror) => mirror + name.slice(folder.length)) : [];
    const names = (dataset.files?.match(/\S+/g) ?? []).flatMap((name) => pathOf(name) ?? []);
    this.#names = [...names, ...names.flatMap(mirrored)];
  }

  has(url: string): boolean {
    const path = pathOf(url);
    return this.#names.some((name) => (name.endsWith("/") ? path?.startsWith(name) : path === name));
  }

  /** What the Service Worker knows of a file; undefined if none replies. */
  async ask(url: string, isSent: boolean): Promise<LargeFileReply | undefined> {
    const worker = ownServiceWorker();
    return worker && callServiceWorker(worker, { rivulet: "large", url, isSent, ...this.named }, minute);
  }
}

/** Undefined unless it controls the page. */
export function ownServiceWorker(): ServiceWorker | undefined {
  const worker = attempt(() => navigator.serviceWorker.controller);
  return worker && hasRivuletName(worker) ? worker : undefined;
}

/** Has the console say why a large file stays with the origin. */
export function noteBypass(url: string, bypass: Bypass): void {
  pageNotes().bypassed ??= { url, bypass };
  reportLargeLoad(url);
}

/** Without the query, which may be a version. */
function pathOf(text: string): string | undefined {
  const url = text ? parseUrl(text, pageUrl()) : undefined;
  return url?.protocol.startsWith("http") ? keyOf(url.origin + url.pathname) : undefined;
}
