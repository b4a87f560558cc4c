import { isInstance } from "../../base/realms.ts";
import { partsOf } from "./choice.ts";
import { DownloadLinks } from "./download-links.ts";
import { type AssetSource, Files } from "./files.ts";
import { ServedElement } from "./served-element.ts";

export type { AssetSource };

const SELECTOR = "[data-rivulet]:not(a), [data-rivulet-srcset]";
/** Rivulet's attributes, and the attributes by which the browser chooses a file. */
const OBSERVED = ["data-rivulet", "data-rivulet-srcset", "src", "sizes", "media", "type", "loading"];

/**
 * Serves all elements with `data-rivulet`, in the document and in shadow roots, including those that are added or get the
 * attribute later. An element gets the file that the attribute names, or that `src` or `href` names when it is empty.
 * Under a Service Worker the element only needs the URL; otherwise `img`, `video` and `audio` get a Blob. An element
 * that cannot be served falls back to its plain URL. Download links are served on click. Returns a function that stops it.
 */
export function serveElements(source: AssetSource, root: Document): () => void {
  const files = new Files(source);
  /** A picture's `source` elements are served with its `img`. */
  const served = new WeakMap<Node, ServedElement>();
  const found = new Set<Element>();
  const stopped = new AbortController();

  const check = (element: Element) => {
    if (element.shadowRoot) observe(element.shadowRoot);
    if (element.matches(SELECTOR) && !served.has(element)) found.add(element);
  };
  const search = (scope: ParentNode) => {
    if (isInstance(scope, Element)) check(scope);
    // `source` elements become those of a picture when its `img` is added after them.
    const { parentNode } = scope as Node;
    (isInstance(parentNode, HTMLPictureElement) ? parentNode : scope).querySelectorAll("*").forEach(check);
  };
  const { onClick, onApproach } = new DownloadLinks(source, files);
  const observe = (root: Document | ShadowRoot) => {
    observer.observe(root, { childList: true, subtree: true, attributeFilter: OBSERVED });
    root.addEventListener("click", onClick, { capture: true, signal: stopped.signal });
    for (const name of ["pointerover", "focusin"])
      root.addEventListener(name, onApproach, { signal: stopped.signal });
    source.quality?.observe(root);
    search(root);
  };
  const serveFound = () => {
    const elements = new Set(Array.from(found, servedElementOf));
    found.clear();
    for (const element of elements) {
      if (!isInstance(element, HTMLElement)) continue;
      served.get(element)?.end();
      const serving = new ServedElement(element, files);
      for (const part of partsOf(element)) served.set(part, serving);
      // The time for which Rivulet withholds a source is part of the video's start.
      const video = element.closest("video");
      if (video)
        source.quality?.measure(video, { autoplay: () => (video.currentSrc ? undefined : video.autoplay) });
      void serving.serve();
    }
  };

  const observer = new MutationObserver((mutations) => {
    for (const { target, addedNodes, attributeName } of mutations) {
      if (attributeName?.startsWith("data-")) {
        served.get(target)?.end();
        served.delete(target);
        check(target as Element);
      } else if (attributeName) served.get(target)?.onAttributeChange(attributeName);
      for (const node of addedNodes) if (isInstance(node, Element)) search(node);
    }
    serveFound();
  });

  const { prototype } = Element;
  const { attachShadow } = prototype;
  // Observers do not report a shadow root that is attached to an element in the document.
  prototype.attachShadow = function (init) {
    const shadow = attachShadow.call(this, init);
    if (!stopped.signal.aborted) observe(shadow);
    return shadow;
  };
  observe(root);
  serveFound();
  return () => {
    stopped.abort();
    observer.disconnect();
    prototype.attachShadow = attachShadow;
  };
}

/** For a part of a picture the picture's `img`, if it is there already; any other element itself. */
function servedElementOf(element: Element): Element | null {
  const { parentElement } = element;
  return isInstance(parentElement, HTMLPictureElement) ? parentElement.querySelector("img") : element;
}
