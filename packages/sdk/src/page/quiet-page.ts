import { watchLargeLoads } from "./large-loads.ts";

/** Asks the Service Worker for a message once a large download has begun after this time, in ms since 1970. */
export interface ReturnedMessage {
  readonly rivulet: "returned";
  readonly at: number;
}

/** Only a Service Worker sees the downloads of Web Workers, and of a page without the early script. Returns a function that stops it. */
export function onLargeDownload(listener: () => void, serviceWorker: ServiceWorker | undefined): () => void {
  if (serviceWorker) {
    const { port1, port2 } = new MessageChannel();
    const message: ReturnedMessage = { rivulet: "returned", at: performance.timeOrigin };
    port1.onmessage = listener;
    serviceWorker.postMessage(message, [port2]);
  }
  return watchLargeLoads((_, kind) => kind === "local" || listener());
}

/** Calls it at once if the page has loaded. */
export function onLoad(listener: () => void): void {
  if (document.readyState === "complete") listener();
  else addEventListener("load", listener);
}
