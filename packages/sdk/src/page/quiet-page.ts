import { sleep } from "../platform/timers.ts";
import { watchLargeLoads } from "./large-loads.ts";

/** A page decodes, compiles or draws a large file for about a second, on all cores. `IsSlow` notices its end a little late. */
const DECODE_MS = 900;

/** Asks the Service Worker for a message once a large download has begun after this time, in ms since 1970. */
export interface ReturnedMessage {
  readonly rivulet: "returned";
  readonly at: number;
}

export function pageLoaded(): Promise<unknown> {
  return new Promise((resolve) =>
    document.readyState === "complete" ? resolve(0) : addEventListener("load", resolve),
  );
}

/** Resolves this long after `load`, and not before the page has used the large downloads that have begun by then. */
export async function pageQuiet(ms: number): Promise<void> {
  const waits = [pageLoaded().then(() => sleep(ms))];
  const stop = watchLargeLoads((_, isSlow) => waits.push(isSlow(0).then(() => sleep(DECODE_MS))));
  for (const wait of waits) await wait;
  stop();
}

/**
 * Only a Service Worker sees the downloads of Web Workers, and of a page without the early script. Returns a function that
 * stops it.
 */
export function onLargeDownload(listener: () => void, serviceWorker: ServiceWorker | undefined): () => void {
  if (serviceWorker) {
    const { port1, port2 } = new MessageChannel();
    const message: ReturnedMessage = { rivulet: "returned", at: performance.timeOrigin };
    port1.onmessage = listener;
    serviceWorker.postMessage(message, [port2]);
  }
  return watchLargeLoads(async (_, isSlow) => (await isSlow(Number.POSITIVE_INFINITY)) && listener());
}
