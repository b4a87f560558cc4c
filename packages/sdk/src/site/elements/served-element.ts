import { lastOf } from "../../base/compat.ts";
import { isInstance } from "../../base/realms.ts";
import { listen } from "../../platform/abort.ts";
import { isIpfs, parseUrl } from "../../platform/urls.ts";
import { type BrowserChoice, type Candidate, candidatesOf, srcsetOf, watchBrowserChoice } from "./choice.ts";
import { partsOf } from "./element-watcher.ts";
import { type Files, SVG_DATA, urlOf } from "./files.ts";

/**
 * How far from the visible area a lazy image is loaded. For the window browsers add the two margins, which makes Chromium's
 * own distance of 1250 px.
 */
const LAZY_MARGIN = "625px";
const LAZY_OPTIONS = { rootMargin: LAZY_MARGIN, scrollMargin: LAZY_MARGIN };

/**
 * An element with `data-rivulet`, and the `source` elements of its `<picture>`. The browser chooses among the candidates.
 * Its choice is fetched when the browser itself would load it, and given to the element as a Blob. Files that Rivulet need
 * not or cannot fetch are left to the browser: the element gets its plain attributes.
 */
export class ServedElement {
  readonly #element: HTMLElement;
  readonly #files: Files;
  readonly #attribute: "href" | "src";
  /** The value that the attribute would have without `data-rivulet`. */
  readonly #original: string;
  readonly #candidates: readonly Candidate[];
  #browserChoice: BrowserChoice | undefined;
  #chosen: Candidate | undefined;
  #isOver = false;
  /** The value that this object gave the attribute. */
  #written: string | null | undefined;
  /** Loads a lazy image that waits until it is near the viewport. */
  #onNear = (): void => undefined;

  constructor(element: HTMLElement, files: Files) {
    this.#element = element;
    this.#files = files;
    this.#attribute = isInstance(element, HTMLLinkElement) ? "href" : "src";
    this.#original = element.dataset.rivulet || (element.getAttribute(this.#attribute) ?? "");
    this.#candidates = candidatesOf(element, this.#original);
  }

  async serve(): Promise<void> {
    const { complete, src, loading } = this.#element as HTMLImageElement;
    const candidates = this.#candidates;
    // The browser has loaded the file already. Another `src` is a placeholder.
    if (candidates.every(({ isOptedIn, url }) => !isOptedIn || (complete && url === src))) return;
    if (loading !== "lazy") this.#onNear();
    if (!this.#chosen) this.#element.dataset.rivuletState = "loading";
    const element = this.#element;
    const optedIn = candidates.filter(({ isOptedIn }) => isOptedIn);
    const urls = optedIn.map(({ url }) => url);
    if (this.#files.areServedAtOnce(urls)) {
      await this.#files.mark(urls, element);
      if (!this.#isOver) this.#leaveToBrowser("done");
      return;
    }
    const isEager =
      isInstance(element, HTMLImageElement) &&
      loading !== "lazy" &&
      !candidates.some(({ url }) => isIpfs(url));
    const isEarly = await (isEager ? this.#files.isEarly(element) : this.#files.ready);
    if (this.#isOver) return;
    if (isEarly) return this.#load(undefined);
    const lookingUp = this.#files.lookUp(urls);
    if (lookingUp) await lookingUp;
    const fromServiceWorker = optedIn.filter(({ url }) => this.#files.loaderOf(url) === "service-worker");
    if (fromServiceWorker.length > 0)
      await this.#files.mark(
        fromServiceWorker.map(({ url }) => url),
        element,
      );
    if (this.#isOver) return;
    // Where nothing is fetched here, the browser can choose by itself.
    if (candidates.length === 1 || optedIn.every(({ url }) => this.#files.loaderOf(url) !== "engine"))
      return this.#load(optedIn[0]);
    this.#browserChoice?.copy.remove();
    const browserChoice = watchBrowserChoice(this.#element, candidates, (candidate) => {
      if (browserChoice === this.#browserChoice) void this.#load(candidate);
    });
    this.#browserChoice = browserChoice;
  }

  /** The page changed an attribute by which the browser chooses, or gave the element another `src`, which then counts. */
  onAttributeChange(attribute: string): void {
    const element = this.#element;
    if (attribute !== this.#attribute) {
      if (!this.#isOver) void this.serve();
      return;
    }
    // Browsers ignore `src` beside a `srcset`.
    if (!this.#written || element.dataset.rivuletSrcset || element.getAttribute(attribute) === this.#written)
      return;
    this.end();
    setSrcset(element, "");
  }

  /** The element keeps what it shows until it gets something else. */
  end(): void {
    this.#isOver = true;
    this.#browserChoice?.copy.remove();
    this.#browserChoice = this.#chosen = undefined;
  }

  async #load(chosen: Candidate | undefined): Promise<void> {
    if (chosen && chosen === this.#chosen) return;
    this.#chosen = chosen;
    const element = this.#element;
    const loader = chosen ? this.#files.loaderOf(chosen.url) : "origin";
    if (!chosen?.isOptedIn || loader !== "engine" || !takesBlob(element))
      return this.#leaveToBrowser(loader === "service-worker" ? "done" : "origin");
    if ((element as HTMLImageElement).loading === "lazy") await this.#near();
    // A visitor who starts a video now need not wait until it is complete.
    const played = new Promise<undefined>((resolve) => {
      element.addEventListener("play", () => resolve(undefined), { once: true });
    });
    const blob = await Promise.race([played, this.#files.fetch(chosen.url)]);
    if (chosen !== this.#chosen) return;
    if (!blob) return this.#leaveToBrowser("origin");
    const blobUrl = urlOf(blob);
    keepBlob(element, blobUrl);
    const url = blobUrl + new URL(chosen.url).hash;
    if (!isInstance(element, HTMLMediaElement))
      return this.#write("done", (part) => (part === chosen.element ? url + (chosen.descriptor ?? "") : ""));
    this.#write("done", () => "", url);
    element.addEventListener("emptied", () => {
      if (element.src !== url) URL.revokeObjectURL(blobUrl);
    });
  }

  #near(): Promise<void> {
    return new Promise((resolve) => {
      const observer = new IntersectionObserver((entries) => {
        if (entries.some(({ isIntersecting }) => isIntersecting)) this.#onNear();
      }, LAZY_OPTIONS);
      observer.observe(this.#element);
      this.#onNear = () => {
        observer.disconnect();
        resolve();
      };
    });
  }

  #leaveToBrowser(state: "done" | "origin"): void {
    const chosen = this.#chosen;
    this.end();
    this.#chosen = chosen;
    const optedIn = this.#candidates.filter(({ isOptedIn }) => isOptedIn);
    this.#write(state, (part) => srcsetOf(part, optedIn, ({ url }) => url));
    keepBlob(this.#element, "");
  }

  /** An `img` has its own `src` beside a Blob in `srcset`, since pages read it. */
  #write(state: "done" | "origin", textOf: (part: HTMLElement) => string, src = this.#src): void {
    const element = this.#element;
    const attribute = this.#attribute;
    const chosen = this.#chosen;
    const isSource = isInstance(element, HTMLSourceElement);
    element.dataset.rivuletState = state;
    for (const part of partsOf(element)) setSrcset(part, textOf(part));
    const previous = element.getAttribute(attribute);
    if (src && src !== previous) element.setAttribute(attribute, src);
    this.#written = element.getAttribute(attribute);
    // A player does not notice a `source` that changes, unless it is told to load. One that plays another source continues.
    const { parentElement: player } = element;
    const isNew = this.#written !== previous;
    if (
      isSource &&
      isNew &&
      isInstance(player, HTMLMediaElement) &&
      (previous !== null || !player.currentSrc)
    )
      player.load();
    // After an error a player takes its next source by itself.
    if (state === "origin" || isSource) return;
    // An error of the Service Worker's response is the origin's, and the page's to handle.
    if (chosen && this.#files.loaderOf(chosen.url) === "service-worker") return;
    // The page's CSP may block `blob:`. Then the browser tries.
    const settled = new AbortController();
    for (const name of ["load", "loadedmetadata", "error"])
      listen(
        element,
        name,
        () => {
          settled.abort();
          if (name !== "error" || chosen !== this.#chosen) return;
          element.removeAttribute(attribute);
          this.#leaveToBrowser("origin");
        },
        { until: settled.signal },
      );
  }

  /** The original value, or the absolute URL if the original would mean another file since the page's address changed. */
  get #src(): string {
    const original = this.#original;
    const url = lastOf(this.#candidates)?.url;
    return !original || !url || parseUrl(original, this.#element.baseURI)?.href === url ? original : url;
  }
}

function takesBlob(element: HTMLElement): boolean {
  if (!isInstance(element, HTMLMediaElement)) return isInstance(element, HTMLImageElement);
  if (element.played.length > 0 && element.getAttribute("src") === element.dataset.rivulet) return false;
  // With these values of `preload` the page asks for little to be loaded before somebody plays it.
  return element.autoplay || !element.matches("[preload=none i], [preload=metadata i]");
}

/** Keeps a `srcset` of the page's own. */
function setSrcset(part: HTMLElement, srcset: string): void {
  if (srcset) part.setAttribute("srcset", srcset);
  else if (["blob:", SVG_DATA].some((ours) => part.getAttribute("srcset")?.startsWith(ours)))
    part.removeAttribute("srcset");
}

/**
 * The `blob:` URL that each element shows. It stays valid until the element gets another one or is garbage-collected, since
 * pages use it elsewhere, for example to enlarge an image.
 */
const blobUrls = new WeakMap<Element, string>();
const revokeUnused = new FinalizationRegistry<string>((url) => URL.revokeObjectURL(url));

/** `blobUrl`: empty when the element shows no Blob any more. */
function keepBlob(element: Element, blobUrl: string): void {
  URL.revokeObjectURL(blobUrls.get(element) ?? "");
  blobUrls.set(element, blobUrl);
  if (blobUrl) revokeUnused.register(element, blobUrl);
}
