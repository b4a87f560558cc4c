import { isInstance } from "../../base/realms.ts";
import { say } from "../../platform/console.ts";

/** The part of a media element that tells when segments are needed. */
export type PlayingElement = Pick<
  HTMLMediaElement,
  "buffered" | "currentTime" | "playbackRate" | "seeking" | "addEventListener" | "removeEventListener"
>;

/** What native HLS needs of its page and its browser. */
export interface PageAccess {
  /**
   * How the player takes bytes that the page has. `url`: Chromium's HLS player refuses every constructed response, and accepts
   * one that was fetched from a `blob:` URL. Undefined when the page's CSP forbids that.
   */
  readonly delivery: Promise<"url" | "blob" | undefined>;
  readonly origin: string;
  readonly fetch: typeof fetch;
  /** The elements in the document that load or play this URL. */
  elements(url: string): readonly PlayingElement[];
  /** The URLs that players have loaded or begun to load, as far as the browser tells. */
  loaded(): readonly string[];
  /** Tells the site's owner. */
  explain(message: string): void;
}

export function pageAccess(): PageAccess {
  return {
    delivery: navigator.vendor.startsWith("Apple")
      ? Promise.resolve("blob")
      : playsBlobUrls().then((plays) => (plays ? "url" : undefined)),
    origin: location.origin,
    fetch: (...request) => fetch(...request),
    elements: (url) =>
      mediaElements(document).filter(
        ({ currentSrc, error, readyState, networkState }) =>
          currentSrc.split("#", 1)[0] === url &&
          !error &&
          (readyState > 0 || networkState === HTMLMediaElement.NETWORK_LOADING),
      ),
    loaded: () => [
      ...mediaElements(document).map(({ currentSrc }) => currentSrc),
      ...(performance.getEntriesByType("resource") as PerformanceResourceTiming[])
        .filter(({ initiatorType }) => initiatorType === "video" || initiatorType === "audio")
        .map(({ name }) => name),
    ],
    explain: (message) => say(message, message, "info"),
  };
}

function mediaElements(root: ParentNode): HTMLMediaElement[] {
  return [...root.querySelectorAll("*")].flatMap((element) => {
    if (isInstance(element, HTMLMediaElement)) return element;
    return element.shadowRoot ? mediaElements(element.shadowRoot) : [];
  });
}

/** A WAV file with four silent samples. */
const SILENCE = "UklGRigAAABXQVZFZm10IBAAAAABAAEAQB8AAEAfAAABAAgAZGF0YQQAAACAgICA";

/** A CSP applies to the URL of a Service Worker's response too, and a page can only find out by trying. */
async function playsBlobUrls(): Promise<boolean> {
  const bytes = Uint8Array.from(atob(SILENCE), (letter) => letter.charCodeAt(0));
  const url = URL.createObjectURL(new Blob([bytes], { type: "audio/wav" }));
  const audio = new Audio();
  const plays = await new Promise<boolean>((resolve) => {
    audio.onloadedmetadata = () => resolve(true);
    audio.onerror = () => resolve(false);
    audio.preload = "metadata";
    audio.src = url;
  });
  audio.removeAttribute("src");
  audio.load();
  URL.revokeObjectURL(url);
  return plays;
}
