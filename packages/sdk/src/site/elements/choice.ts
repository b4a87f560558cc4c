import { lastOf } from "../../base/compat.ts";
import { parseUrl } from "../../platform/urls.ts";
import { partsOf } from "./element-watcher.ts";

/** A file that the browser may choose for an element. */
export interface Candidate {
  /** The element that names it: the element itself, or a `source` of its picture. */
  readonly element: HTMLElement;
  /** Absolute. */
  readonly url: string;
  /** What follows the URL in `srcset`, such as ` 400w`; undefined for the URL of `src`. */
  readonly descriptor: string | undefined;
  /** Whether Rivulet may load it. The browser loads the others itself. */
  readonly isOptedIn: boolean;
  /** URL of a blank image that stands for this candidate in `watchBrowserChoice`. Each has its own. */
  readonly blank: string;
}

/** A URL and its descriptor (https://html.spec.whatwg.org/multipage/images.html#parsing-a-srcset-attribute). */
const SRCSET_ENTRY = /([^\s,](?:\S*[^\s,])?)(\s[^,]*)?/g;

/** A GIF of one pixel. */
const BLANK = URL.createObjectURL(
  new Blob(["GIF89a\x01\0\x01\0\0\0\0,\0\0\0\0\x01\0\x01\0\0\x02\x02D\x01\0;"]),
);
let blankCount = 0;

/** `src`: what the element's `src` would be without `data-rivulet`. */
export function candidatesOf(element: HTMLElement, src: string): Candidate[] {
  const candidates: Candidate[] = [];
  const add = (part: HTMLElement, text: string, isOptedIn: boolean, descriptor?: string) => {
    const url = parseUrl(text, element.baseURI)?.href;
    if (!url) return;
    const blank = `${BLANK}#${blankCount++}`;
    candidates.push({ element: part, url, descriptor, isOptedIn, blank });
  };
  let hasOwnSrcset = false;
  for (const part of partsOf(element)) {
    const optedIn = part.dataset.rivuletSrcset;
    // Rivulet wrote a `blob:` URL: the element was served before, or is a copy of one that was.
    const srcset = optedIn ?? part.getAttribute("srcset")?.replace(/^blob:.*/s, "") ?? "";
    hasOwnSrcset = optedIn === undefined && srcset !== "";
    for (const [, url = "", descriptor = ""] of srcset.matchAll(SRCSET_ENTRY))
      add(part, url, !hasOwnSrcset, descriptor);
  }
  // The browser ignores a Blob in `src` beside the page's own `srcset`.
  if (src) add(element, src, element.dataset.rivulet !== undefined && !hasOwnSrcset);
  return candidates;
}

/** The part's `srcset` with other URLs for its candidates; empty when it has none. */
export function srcsetOf(
  part: HTMLElement,
  candidates: readonly Candidate[],
  urlOf: (candidate: Candidate) => string,
): string {
  return candidates
    .filter(({ element, descriptor }) => element === part && descriptor !== undefined)
    .map((candidate) => urlOf(candidate) + candidate.descriptor)
    .join(", ");
}

/** The browser reports its choice, and each later one, for as long as somebody holds this object. */
export interface BrowserChoice {
  readonly copy: HTMLImageElement;
  readonly onChoice: (eventType: string) => void;
}

/** Chromium keeps an image with several candidates in memory until it is removed from its parent. */
const removeCopies = new FinalizationRegistry<HTMLImageElement>((copy) => copy.remove());

/**
 * Lets the browser choose among the candidates, by `media`, `type`, `sizes`, the screen and whatever else it considers. A
 * detached copy of the `<picture>` has a blank image for each candidate, and `load` shows which one was
 * chosen. The browser chooses again when something changes, such as the window's width.
 *
 * Other URLs would not do: `about:invalid` is reported to the page's CSP, of `data:` URLs Chromium prefers the
 * largest, and a lazy copy with the real URLs does not show the choice.
 */
export function watchBrowserChoice(
  element: HTMLElement,
  candidates: readonly Candidate[],
  onCandidate: (candidate: Candidate | undefined) => void,
): BrowserChoice {
  const picture = document.createElement("picture");
  let copy = new Image();
  for (const part of partsOf(element)) {
    copy = document.createElement(part.localName) as HTMLImageElement;
    picture.append(copy);
    for (const name of ["media", "type", "sizes"]) {
      // `auto` means the width that a lazy image has on the page, and the copy has none.
      const value = part.getAttribute(name)?.replace(/^auto/i, `${part.clientWidth}px`);
      if (value) copy.setAttribute(name, value);
    }
    copy.srcset = srcsetOf(part, candidates, ({ blank }) => blank);
  }
  const last = lastOf(candidates);
  if (last && last.descriptor === undefined) copy.src = last.blank;
  removeCopies.register(element, copy);
  // After an `error` there is no choice: the page's CSP blocks `blob:`.
  const onChoice = (eventType: string) =>
    onCandidate(candidates.find(({ blank }) => eventType === "load" && blank === copy.currentSrc));
  copy.onload = weakListener(new WeakRef(onChoice));
  copy.onerror = weakListener(new WeakRef(onChoice));
  return { copy, onChoice };
}

/**
 * A listener that keeps nothing of the page in memory. It is created outside `watchBrowserChoice`, whose variables it would
 * keep, and used twice, as the build inlines functions that are used once.
 */
function weakListener(onChoice: WeakRef<BrowserChoice["onChoice"]>): (event: Event | string) => void {
  return (event) => onChoice.deref()?.((event as Event).type);
}
