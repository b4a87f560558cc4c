import { attempt } from "../../base/attempt.ts";
import { second } from "../../base/time.ts";
import { hasRivuletName } from "../../page/service-worker-name.ts";
import { listen } from "../../platform/abort.ts";
import { resultWithin } from "../../platform/timers.ts";
import { trustedUrl } from "../../platform/trusted-url.ts";
import { isCrossOrigin, pageUrl } from "../../platform/urls.ts";
import { BYPASSES } from "../../protocol/advice/file-advice.ts";
import { needsCrossOriginAttribute } from "../media-urls.ts";
import { queueRegistration } from "../registration-queue.ts";
import type { ToPage, ToServiceWorker } from "../service-worker/messages.ts";
import { startedMedia } from "../started-media.ts";
import { HeldPlayers, selectedUrl } from "./held-players.ts";
import { type LargeFiles, noteBypass } from "./large-files.ts";

/** The Service Worker takes a round trip and about 60 ms to install. A player waits no longer than this for it. */
const MAX_WAIT_MS = second;
/** Further from the origin, that would delay autoplay noticeably. */
const MAX_ROUND_TRIP_MS = 100;

export interface PlayerParts {
  readonly files: LargeFiles;
  /** The URL of `rivulet-sw.js`. */
  readonly worker: string;
  /** The listeners of an earlier script would get the events of a hold. */
  readonly isFirstScript: boolean;
  /** See `FetchParts`. */
  readonly patience: Promise<void> | undefined;
}

/**
 * A `<video>` or `<audio>` that has begun to load without the Service Worker stays with the origin to its end. So one with a
 * large file loads nothing until the Service Worker controls the page, or for a short time. A call of `play` starts it
 * at once.
 */
export function holdPlayers({ files, worker, patience, isFirstScript }: PlayerParts): HeldPlayers {
  const held = new HeldPlayers();
  let controlled: Promise<void> | undefined;
  const check = (player: HTMLMediaElement) => {
    const parts = [player, ...player.querySelectorAll<HTMLElement>("source[src]")];
    const named = parts.filter((part) => files.has(sourceOf(part)));
    // `data-rivulet` would wait for the engine, which takes several times as long.
    if (named.includes(player) && !player.hasAttribute("src")) player.src = sourceOf(player);
    const urls = named.map((part) => new URL(sourceOf(part), pageUrl()).href);
    if (urls.length === 0 || player.readyState > 0) return;
    if (
      player.autoplay &&
      !patience &&
      !navigator.serviceWorker.controller &&
      roundTripMs() > MAX_ROUND_TRIP_MS
    )
      return;
    controlled ??= startServiceWorker(new URL(worker, pageUrl()).href).catch(() => undefined);
    const isHeld = isFirstScript && isAboutToLoad(player) && held.hold(player);
    if (isHeld) preconnect(selectedUrl(player));
    const announce = async (url: string) => {
      const heldBy = isHeld && url === selectedUrl(player) ? location.href : undefined;
      const reply = await files.announce(url, { isPlayed: true, heldBy });
      const bypass = BYPASSES.find((one) => one === reply);
      if (bypass) noteBypass(url, bypass);
      return reply;
    };
    const announced = controlled.then(() => Promise.all(urls.map(announce)));
    if (!isHeld) return;
    void Promise.all([resultWithin(MAX_WAIT_MS, announced), patience]).then(([replies]) => {
      const isReadable = replies?.[urls.indexOf(selectedUrl(player))] === "readable";
      if (isReadable && held.has(player) && needsCrossOriginAttribute()) loadWithCors(player);
      held.release(player);
    });
  };
  const search = (node: Node) => {
    if (!(node instanceof Element)) return;
    const parent = node.closest<HTMLMediaElement>("video, audio");
    (parent ? [parent] : [...node.querySelectorAll<HTMLMediaElement>("video, audio")]).forEach(check);
  };
  new MutationObserver((mutations) => {
    for (const { addedNodes } of mutations) attempt(() => addedNodes.forEach(search));
  }).observe(document, { childList: true, subtree: true });
  return held;
}

/** The player would connect to another origin now. The Service Worker's requests go there without cookies. */
function preconnect(url: string): void {
  if (!url || !isCrossOrigin(url)) return;
  const link = Object.assign(document.createElement("link"), {
    rel: "preconnect",
    crossOrigin: "",
    href: url,
  });
  document.head.appendChild(link).remove();
}

/** A player keeps the mode in which it began to load, so the attribute need not stay. */
function loadWithCors(player: HTMLMediaElement): void {
  if (player.crossOrigin !== null) return;
  player.crossOrigin = "anonymous";
  const stop = new AbortController();
  const restore = (earlier: readonly MutationRecord[]) => {
    const isPagesOwn = [...earlier, ...changes.takeRecords()].some(
      (one) => one.attributeName === "crossorigin",
    );
    stop.abort();
    changes.disconnect();
    if (!isPagesOwn) player.removeAttribute("crossorigin");
  };
  // The page's next source may have no CORS.
  const changes = new MutationObserver(restore);
  changes.observe(player, { attributeFilter: ["src", "crossorigin"], subtree: true });
  for (const type of ["loadedmetadata", "error"])
    listen(player, type, () => restore([]), { capture: true, until: stop.signal });
}

/** False for a player that has sent its request, or that sends none yet. */
function isAboutToLoad(player: HTMLMediaElement): boolean {
  const isLoading = player.networkState === player.NETWORK_LOADING && player.currentSrc !== "";
  if (isLoading || player.srcObject) return false;
  return player.autoplay || (player.preload !== "none" && player.getAttribute("loading") !== "lazy");
}

/** The shortest TCP handshake or time to first byte of the page's own origin so far; 0 if all came from the cache. */
function roundTripMs(): number {
  const timings = performance.getEntries().filter(({ name }) => name.startsWith(`${location.origin}/`));
  const samples = (timings as PerformanceResourceTiming[]).flatMap((timing) => [
    (timing.secureConnectionStart || timing.connectEnd) - timing.connectStart,
    timing.transferSize > 0 ? timing.responseStart - timing.requestStart : 0,
  ]);
  return samples.filter((ms) => ms > 0).sort((a, b) => a - b)[0] ?? 0;
}

function sourceOf(part: HTMLElement): string {
  return part.dataset.rivulet || (part.getAttribute("src") ?? "");
}

/** Settles when Rivulet's Service Worker controls the page, or will not. `rivulet.js` reports what goes wrong. */
async function startServiceWorker(url: string): Promise<void> {
  const container = navigator.serviceWorker;
  const post = (worker: ServiceWorker | null, message: ToServiceWorker) => worker?.postMessage(message);
  container.addEventListener("message", ({ data }: MessageEvent<ToPage | undefined>) => {
    if (data?.rivulet === "wake") post(container.controller, { rivulet: "awake" });
  });
  if (container.controller || !location.href.startsWith(new URL(".", url).href)) return;
  const found = await queueRegistration(
    container,
    async () => (await container.getRegistration()) ?? container.register(trustedUrl(url, "rivulet-early")),
  );
  // The site's own Service Worker stays.
  if (!hasRivuletName(found.installing ?? found.waiting ?? found.active)) return;
  const { active } = await container.ready;
  if (container.controller || !hasRivuletName(active)) return;
  post(active, { rivulet: "claim", media: startedMedia(), keep: true });
  await new Promise((resolve) => container.addEventListener("controllerchange", resolve, { once: true }));
}
