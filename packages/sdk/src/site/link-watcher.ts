import { second } from "../base/time.ts";
import type { PageLinks, PrefetchHint } from "../client/prefetch-hints.ts";
import { listen } from "../platform/abort.ts";
import { guarded } from "../platform/guard.ts";

type Link = HTMLAnchorElement | HTMLLinkElement;

const LINKS = "a[href]:not([download]),link[href][rel~=next],link[href][rel~=prefetch]";
const EXCLUDED = "[data-rivulet-prefetch=off]";
const MAX_LINKS = 50;
/** Changes within this time are reported together. */
const SETTLE_MS = second / 4;
/** An animated page is never idle. */
const IDLE_TIMEOUT_MS = second;

/** Events after which the page may need more or less bandwidth. They do not bubble. */
const LOADING_EVENTS = [
  "visibilitychange",
  "load",
  "error",
  "play",
  "pause",
  "progress",
  "suspend",
  "emptied",
];

/**
 * Reports the page's links to its own site, once it has loaded and whenever they change: those that the page declares as
 * next, then the visible ones, then the others.
 */
export function watchLinks(
  onChange: (links: PageLinks) => void,
  { signal, isWanted }: { readonly signal: AbortSignal; readonly isWanted: () => boolean },
): void {
  const visible = new WeakSet<Element>();
  let pointedAt: Link | undefined;
  let isScheduled = false;
  let reported = "";
  const report = (links: PageLinks) => {
    const text = location.pathname + JSON.stringify(links);
    if (text !== reported) onChange(links);
    reported = text;
  };
  const update = () => {
    if (signal.aborted) return;
    if (isBusy()) return report(undefined);
    if (document.hidden || !isWanted()) return report({ first: [], rest: [] });
    const links = [...document.querySelectorAll<Link>(LINKS)];
    for (const link of links) viewport.observe(link);
    const rank = (link: Link) => (link.matches("link,[rel~=next]") ? 0 : visible.has(link) ? 1 : 2);
    const ranked = [0, 1, 2].flatMap((one) => links.filter((link) => rank(link) === one));
    report({ first: hintsOf(pointedAt ? [pointedAt] : []), rest: hintsOf(ranked) });
  };
  const schedule = () => {
    if (isScheduled) return;
    isScheduled = true;
    const run = () => {
      isScheduled = false;
      guarded(update);
    };
    setTimeout(() => globalThis.requestIdleCallback?.(run, { timeout: IDLE_TIMEOUT_MS }) ?? run(), SETTLE_MS);
  };
  const onPointed = (event: Event) => {
    const link = event.composedPath().find((node) => (node as Element).matches?.(LINKS)) as Link | undefined;
    if (!link || link === pointedAt) return;
    pointedAt = link;
    guarded(update);
  };
  const viewport = new IntersectionObserver((entries) => {
    for (const { target, isIntersecting } of entries) visible[isIntersecting ? "add" : "delete"](target);
    schedule();
  });
  const changes = new MutationObserver(schedule);
  const start = () => {
    const options = { capture: true, passive: true, until: signal };
    changes.observe(document, { subtree: true, childList: true, attributeFilter: ["href"] });
    for (const name of ["pointerover", "focusin"]) listen(document, name, onPointed, options);
    for (const name of LOADING_EVENTS) listen(document, name, schedule, options);
    schedule();
  };
  if (document.readyState === "complete") start();
  else listen(globalThis, "load", start, { once: true, until: signal });
  signal.addEventListener("abort", () => {
    viewport.disconnect();
    changes.disconnect();
  });
}

function isBusy(): boolean {
  const players = [...document.querySelectorAll<HTMLMediaElement>("video,audio")];
  return (
    [...document.images].some(({ complete, loading }) => !complete && loading !== "lazy") ||
    players.some(({ paused, networkState }) => !paused && networkState === HTMLMediaElement.NETWORK_LOADING)
  );
}

function hintsOf(links: readonly Link[]): PrefetchHint[] {
  const hints = new Map<string, PrefetchHint>();
  const [here] = location.href.split("#");
  for (const link of links) {
    // That of an SVG link is not a string, and is skipped.
    const [url = ""] = String(link.href).split("#");
    if (hints.size >= MAX_LINKS) break;
    if (url.startsWith(`${location.origin}/`) && url !== here && !link.closest(EXCLUDED))
      hints.set(url, [link.matches("link[rel~=prefetch]") ? "hint" : "link", url]);
  }
  return [...hints.values()];
}
