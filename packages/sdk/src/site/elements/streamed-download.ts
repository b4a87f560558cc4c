import { second } from "../../base/time.ts";
import { warnInConsole } from "../../platform/console.ts";
import type { DownloadLink, DownloadReport, ToServiceWorker } from "../service-worker/messages.ts";

/** A Service Worker that is busy or has died does not reply. */
const REPLY_TIMEOUT_MS = second;

/** The browser may not have taken a small file's response from its frame when the Service Worker has sent all of it. */
const FRAME_KEPT_MS = 10 * second;

/** The page's CSP has blocked a frame. Another attempt would only be reported as another violation. */
let areFramesBlocked = false;

interface Click {
  readonly link: DownloadLink;
  /** Where the link opens a page, such as a login form, if the origin responds with one. */
  readonly target?: string | undefined;
  /** The browser has the download, from the Service Worker or from the origin. */
  readonly onShown: () => void;
  readonly onEnd: (state: "done" | "origin") => void;
}

/**
 * Tells the Service Worker of a click whose request it is about to get (service-worker/downloads.ts). Returns a function that
 * calls the download off.
 */
export function announceDownload(
  worker: ServiceWorker,
  { link, onShown, onEnd }: Click,
  { onExpected, onDeclined }: { onExpected?(url: string): void; onDeclined?(): void } = {},
): () => void {
  const { port1: port, port2 } = new MessageChannel();
  const end = (state: "done" | "origin") => {
    clearTimeout(timer);
    port.close();
    onShown();
    onEnd(state);
  };
  const abort = () => {
    port.postMessage("abort");
    end("origin");
  };
  const timer = setTimeout(onDeclined ?? abort, REPLY_TIMEOUT_MS);
  port.onmessage = ({ data }: MessageEvent<DownloadReport>) => {
    clearTimeout(timer);
    if (data.state === "expected") onExpected?.(data.url);
    else if (data.state === "started") onShown();
    else if (data.state === "declined" && onDeclined) onDeclined();
    else end(data.state === "done" ? "done" : "origin");
  };
  worker.postMessage({ rivulet: "download", link } satisfies ToServiceWorker, [port2]);
  return abort;
}

/** Stands in for a click that was cancelled. Until the download has started, any obstacle leaves the link to the browser. */
export function downloadInFrame(
  serviceWorker: Promise<ServiceWorker | null | undefined>,
  click: Click,
): void {
  const { link } = click;
  const frame = document.createElement("iframe");
  let isOver = false;
  const onShown = () => {
    removeEventListener("beforeunload", onLeave);
    click.onShown();
  };
  const onEnd = (state: "done" | "origin") => {
    isOver = true;
    if (state === "done") setTimeout(() => frame.remove(), FRAME_KEPT_MS);
    else frame.remove();
    click.onEnd(state);
  };
  let abort = () => {
    onShown();
    onEnd("origin");
  };
  const leaveToBrowser = (name = link.name) => {
    if (isOver) return;
    abort();
    const plain = Object.assign(document.createElement("a"), { referrerPolicy: link.referrerPolicy });
    plain.href = link.url;
    if (name !== undefined) plain.download = name;
    else plain.target = click.target ?? "";
    plain.click();
  };
  // The frame would go with the page. A page that is being left can still start a download, but no navigation.
  const onLeave = () => leaveToBrowser(link.name ?? "");
  addEventListener("beforeunload", onLeave);

  // A download loads no document.
  frame.onload = () => {
    areFramesBlocked = true;
    warnInConsole("Downloads need a frame to use peers: allow 'self' in the CSP's frame-src.");
    leaveToBrowser();
  };
  const onExpected = (url: string) => {
    frame.style.setProperty("display", "none", "important");
    frame.referrerPolicy = link.referrerPolicy;
    frame.src = url;
    // Outside `body`, whose children a framework may replace.
    document.documentElement.append(frame);
  };
  const announce = async () => {
    const worker = await serviceWorker;
    // A frame's request goes to the Service Worker whose scope has its URL, which need not be the page's.
    const registration = worker && (await navigator.serviceWorker.getRegistration(link.url));
    if (!worker || registration?.active !== worker || areFramesBlocked || isOver) return leaveToBrowser();
    abort = announceDownload(worker, { link, onShown, onEnd }, { onExpected, onDeclined: leaveToBrowser });
  };
  announce().catch(() => leaveToBrowser());
}
