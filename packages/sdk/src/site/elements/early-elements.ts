import { elementTimeoutMs, fixedWaitMs } from "../../client/deadlines.ts";
import type { ElementServer, Serving } from "../../page/tag/element-server.ts";
import type { TagVisit } from "../../page/tag/tag-visit.ts";
import { earlyScript } from "../early/link.ts";
import { isPlaylist } from "../media-urls.ts";
import { partsOf } from "./element-watcher.ts";

/**
 * Serves elements from the first script on. While the page waits for a peer, images that the browser would load immediately
 * come from the origin. Other elements wait briefly to learn whether there is one. `visit`: undefined without an instance.
 */
export function earlyElements(visit?: TagVisit): ElementServer {
  const timeoutAt = performance.now() + elementTimeoutMs({ patienceMs: visit && fixedWaitMs(visit.options) });
  return {
    serve(element) {
      const { baseURI } = element;
      let serving: Serving | undefined;
      let isOver = false;
      const serve = () => {
        if (isOver) return;
        serving = visit?.elements?.serve(element);
        if (!serving) leaveToBrowser(element, baseURI);
      };
      // The time for which Rivulet withholds a source is part of the video's start.
      const video = element.closest("video");
      if (video)
        visit?.quality.measure(video, { autoplay: () => (video.currentSrc ? undefined : video.autoplay) });
      const starting =
        visit?.waiting && !visit.elements ? awaitPlayer(element, () => visit.hasPeers(timeoutAt)) : undefined;
      if (starting) void starting.then(() => isOver || leaveToBrowser(element, baseURI));
      else if (!visit || visit.elements || (visit.waiting && isLoadedAtOnce(element, visit))) serve();
      else Promise.all([visit.settled(timeoutAt), visit.ipfs?.catch(() => undefined)]).then(serve, serve);
      return {
        onAttributeChange: (attribute) => serving?.onAttributeChange(attribute),
        end() {
          isOver = true;
          serving?.end();
        },
      };
    },
    onEvent(event) {
      const target = event.target as HTMLVideoElement;
      if (target.localName === "video") visit?.quality.measure(target);
      if (isPlaylist(target.currentSrc ?? "")) visit?.playsNatively(target);
      // Also from a shadow root.
      if (event.type === "playing") visit?.adviceTrigger?.played(target);
      if (target.closest?.("a[data-rivulet]")) visit?.wake();
      visit?.elements?.onEvent(event);
    },
  };
}

/** On a return, the Service Worker can give a lazy image of the page's own host to the browser, from the store or from peers. */
function isLoadedAtOnce(element: HTMLElement, { controller }: TagVisit): boolean {
  const isServed = controller && element.matches('img:not([data-rivulet*="//"])');
  return isServed || element.matches("img:not([loading=lazy]),link");
}

/** A player with a large file waits only for the Service Worker, which starts in a fraction of the engine's time. */
function awaitPlayer(element: HTMLElement, hasPeers: () => Promise<boolean>): Promise<void> | undefined {
  const player = element.closest<HTMLMediaElement>("video, audio");
  const url = element.dataset.rivulet;
  return player && url ? earlyScript()?.awaitPlayer?.(player, url, hasPeers) : undefined;
}

/** `base`: what its URL was relative to when the element was found. */
function leaveToBrowser(element: HTMLElement, base: string): void {
  const { dataset, localName, parentElement, baseURI } = element;
  dataset.rivuletState = "origin";
  for (const part of partsOf(element))
    if (part.dataset.rivuletSrcset) part.setAttribute("srcset", part.dataset.rivuletSrcset);
  // A player that is given the same source again restarts.
  if (!dataset.rivulet || element.getAttribute("src") === dataset.rivulet) return;
  const url = base === baseURI ? dataset.rivulet : new URL(dataset.rivulet, base).href;
  const player = parentElement as Partial<HTMLMediaElement> | null;
  // A player does not notice a `source` that changes. One that plays another source continues.
  const mustLoad = localName === "source" && (element.hasAttribute("src") || !player?.currentSrc);
  element.setAttribute(localName === "link" ? "href" : "src", url);
  if (mustLoad) player?.load?.();
}
