import { MIB } from "../base/bytes.ts";
import type { Rivulet } from "../client/rivulet.ts";
import { isPlaylist } from "./media-urls.ts";
import { honoursOnlyIfCached } from "./only-if-cached.ts";

/** At most this much is adopted in one visit. */
const MAX_ADOPTED_BYTES = 64 * MIB;

/** The Service Worker can look for a file in the browser's cache without an error on the page's console when it is missing. */
interface CacheReader {
  readonly isControlled: boolean;
  /** Undefined when the file is not in the browser's cache. */
  read(url: string): Promise<ArrayBuffer | undefined>;
  /** Whether the browser's cache has a file that the page loaded. */
  cached(url: string, isCached: boolean): void;
}

/**
 * Imports files from the browser's HTTP cache into the piece cache, so that the engine can upload them and has them on the
 * next visit. These are files that the page loaded before the Service Worker or the engine started, or while it had no
 * peers. Sends nothing over the network. Returns a function that stops it.
 */
export function adoptFromHttpCache(
  engine: Pick<Rivulet, "ready" | "sizeOf" | "adopt" | "has" | "used">,
  serviceWorker: CacheReader | undefined,
): () => void {
  if (typeof PerformanceObserver === "undefined") return () => undefined;
  const seen = new Set<string>();
  let leftBytes = MAX_ADOPTED_BYTES;
  let previous: Promise<unknown> = engine.ready;
  let isStopped = false;
  const adopt = async (url: string, isNew: boolean, isMedia: boolean) => {
    const sizeBytes = engine.sizeOf(url);
    if (isStopped || sizeBytes === undefined || sizeBytes > leftBytes || engine.has(url)) return;
    if (!(await honoursOnlyIfCached(url))) return;
    const found = await (serviceWorker?.isControlled ? serviceWorker.read(url) : readCached(url));
    // The origin may forbid browsers to cache a file. The Service Worker then serves it from the store, and revalidates
    // it each time. Media says nothing about this, as the cache has parts of it only.
    if (!found && isNew && !isMedia) serviceWorker?.cached(url, false);
    if (found?.byteLength !== sizeBytes) return;
    const bytes = new Uint8Array(found);
    leftBytes -= sizeBytes;
    if ((await engine.adopt(url, bytes)) === 0) return;
    if (isNew) engine.used(url, 0, sizeBytes, "origin");
    serviceWorker?.cached(url, true);
  };
  const observer = new PerformanceObserver((list) => {
    for (const entry of list.getEntries() as PerformanceResourceTiming[]) {
      const { name: url, transferSize, initiatorType, workerStart } = entry;
      if (!url.startsWith(location.origin) || seen.has(url)) continue;
      // A page's script may have sent a header such as Authorization, and other visitors must not get what the origin sent
      // to this one alone. Only the Service Worker sees such headers.
      if (workerStart === 0 && /^(fetch|xmlhttprequest)$/.test(initiatorType)) continue;
      seen.add(url);
      const isMedia = /^(video|audio)$/.test(initiatorType);
      // One at a time: there is no hurry.
      previous = previous.then(() => adopt(url, transferSize > 0, isMedia)).catch(() => undefined);
    }
  });
  observer.observe({ type: "resource", buffered: true });
  return () => {
    isStopped = true;
    observer.disconnect();
  };
}

async function readCached(url: string): Promise<ArrayBuffer | undefined> {
  const response = await fetch(url, { cache: "only-if-cached", mode: "same-origin" });
  return response.status === 200 ? response.arrayBuffer() : undefined;
}

/** URLs of what the document's players have started to load. */
export function startedMedia(): string[] {
  const { NETWORK_LOADING } = HTMLMediaElement;
  const sources = [...document.querySelectorAll<HTMLMediaElement>("video, audio")]
    .filter(({ networkState, readyState }) => networkState === NETWORK_LOADING || readyState > 0)
    .map(({ currentSrc }) => currentSrc)
    .filter((url) => url !== ""); // A camera's stream has no URL.
  // Those of players in shadow roots, or outside the document.
  const loaded = (performance.getEntriesByType("resource") as PerformanceResourceTiming[])
    .filter(({ initiatorType, workerStart }) => /^(video|audio)$/.test(initiatorType) && workerStart === 0)
    .map(({ name }) => name)
    // Posters have this initiator too.
    .filter(isPlaylist);
  return [...new Set([...sources, ...loaded])];
}
