import { second } from "../../base/time.ts";
import { bodyPartOf, resumableBody } from "../../bodies/resumable-body.ts";
import { randomId } from "../../platform/crypto.ts";
import { deferred } from "../../platform/timers.ts";
import type { DownloadSupport } from "../download-support.ts";
import { downloadHeaders } from "./download-headers.ts";
import { type DownloadParts, DownloadResponse } from "./download-response.ts";
import type { ListedFile } from "./listed-files.ts";
import type { DownloadLink, DownloadReport } from "./messages.ts";

/*
 * A page announces the click on a download link (elements/download-links.ts). The request that follows is a navigation,
 * that of the link itself or of a hidden frame, and its response is an attachment. Its URL is the file's own, so the
 * browser's download manager resumes and retries from the origin, and needs no Service Worker for that.
 */

/** Held, shared, by each download in flight. */
const LOCK = "rivulet-downloads";

/** The request follows its announcement immediately. */
const REQUEST_TIMEOUT_MS = 5 * second;

/** Firefox terminates a Service Worker 60 s after its last event. A download fails before that, or it would look complete. */
const BRIEF_LIFETIME_MS = 55 * second;

interface NavigationEvent {
  readonly request: Request;
  readonly preloadResponse?: Promise<Response | undefined>;
  waitUntil(promise: Promise<unknown>): void;
}

interface DownloadsParts extends Pick<DownloadParts, "leaders" | "heads" | "loads" | "keepAlive"> {
  readonly support: DownloadSupport | undefined;
  readonly locks: LockManager | undefined;
  readonly find: (url: string) => Promise<ListedFile | undefined>;
}

interface Download extends Pick<DownloadParts, "link" | "pageId">, DownloadSupport {
  readonly report: (report: DownloadReport) => void;
  readonly abort: AbortController;
}

/** Streams the files of download links to the browser's download manager. */
export class Downloads {
  readonly #parts: DownloadsParts;
  /** By the URL of the request. Only the site's own pages can announce one, so no other site can name a download. */
  readonly #expected = new Map<string, Download>();
  /** The timers that abort downloads unless a page keeps the Service Worker alive. */
  readonly #deadlines = new Map<Download, ReturnType<typeof setTimeout>>();

  constructor(parts: DownloadsParts) {
    this.#parts = parts;
  }

  /** The visitor has clicked a link. Any message from the page over `port` means that it leaves the link to the browser. */
  expect(link: DownloadLink, pageId: string, port: MessagePort): void {
    const { support } = this.#parts;
    const report = (message: DownloadReport) => {
      port.postMessage(message);
      if (message.state !== "expected" && message.state !== "started") port.close();
    };
    if (!support) return report({ state: "declined" });
    const download = { ...support, link, pageId, report, abort: new AbortController() };
    port.onmessage = () => download.abort.abort();
    const url = support.needsFrame ? `${link.url.replace(/#.*/s, "")}#rivulet-${randomId()}` : link.url;
    const expire = () => this.#take(url)?.report({ state: "declined" });
    expire();
    this.#expected.set(url, download);
    setTimeout(() => this.#expected.get(url) === download && expire(), REQUEST_TIMEOUT_MS);
    report({ state: "expected", url });
  }

  /** Undefined for any request but an expected one. */
  respond(event: NavigationEvent): Promise<Response> | undefined {
    const { url, mode, method } = event.request;
    const download = mode === "navigate" && method === "GET" && this.#take(url);
    if (!download) return undefined;
    // The site's own Service Worker may have enabled navigation preload.
    event.preloadResponse?.then((response) => response?.body?.cancel()).catch(() => undefined);
    const ended = deferred();
    this.#parts.locks?.request(LOCK, { mode: "shared" }, () => ended.promise).catch(() => undefined);
    if (download.isBrief) {
      // This doubles Firefox's 30 s. Chromium would end the event after five minutes, and the download with it.
      event.waitUntil(ended.promise);
      this.#setDeadline(download);
    }
    return this.#respond(download, event.request, (report) => {
      clearTimeout(this.#deadlines.get(download));
      this.#deadlines.delete(download);
      download.report(report);
      ended.resolve();
    });
  }

  /** A page has sent a message, which extends the Service Worker's lifetime. */
  keptAlive(): void {
    for (const download of this.#deadlines.keys()) this.#setDeadline(download);
  }

  /** Settles when no Service Worker of the site streams a download. A new version that activates would terminate it. */
  async idle(): Promise<void> {
    await this.#parts.locks?.request(LOCK, () => undefined).catch(() => undefined);
  }

  #take(url: string): Download | undefined {
    const download = this.#expected.get(url);
    this.#expected.delete(url);
    return download;
  }

  #setDeadline(download: Download): void {
    clearTimeout(this.#deadlines.get(download));
    const timer = setTimeout(() => download.abort.abort(), BRIEF_LIFETIME_MS);
    this.#deadlines.set(download, timer);
  }

  async #respond(
    download: Download,
    request: Request,
    onEnd: (report: DownloadReport) => void,
  ): Promise<Response> {
    const { link, abort } = download;
    const response = await this.#responseFor(download, request).catch(() => undefined);
    if (!response?.body || abort.signal.aborted) {
      void response?.body?.cancel().catch(() => undefined);
      onEnd({ state: "declined" });
      // The page follows the link itself, or the browser repeats its request, which is not expected then.
      return download.needsFrame ? new Response(null, { status: 204 }) : Response.redirect(link.url, 307);
    }
    const range = { start: 0, end: Number(response.headers.get("content-length")) };
    // Browsers take a body that ends early for a complete file. This one fails instead.
    const body = resumableBody({
      first: bodyPartOf(response),
      signal: abort.signal,
      range,
      next: async () => undefined,
      onEnd: (isComplete) => onEnd({ state: isComplete ? "done" : "stopped" }),
    });
    download.report({ state: "started" });
    return new Response(body, { headers: downloadHeaders(response.headers, link.name ?? "") });
  }

  async #responseFor(download: Download, request: Request): Promise<Response | undefined> {
    const found = await this.#parts.find(download.link.url);
    if (!found) return undefined;
    const listed = { ...found, isOptedIn: found.isOptedIn || download.link.isOptedIn };
    return new DownloadResponse({ ...this.#parts, ...download, listed, request }).get();
  }
}
