import { isInstance } from "../../base/realms.ts";
import type { ElementServer, Serving } from "../../page/tag/element-server.ts";
import { wrap } from "../../platform/wrap.ts";

const SELECTOR = "[data-rivulet]:not(a), [data-rivulet-srcset]";
/** Rivulet's attributes, and the attributes by which the browser chooses a file. */
const OBSERVED = ["data-rivulet", "data-rivulet-srcset", "src", "sizes", "media", "type", "loading"];
/** Of links and of media. The latter do not leave a shadow root. */
const EVENTS = ["click", "pointerover", "focusin", "loadstart", "play", "playing"];

/**
 * Finds all elements with `data-rivulet`, in the document and in shadow roots, including those that are added or get the
 * attribute later.
 */
export function watchElements({ serve, onEvent }: ElementServer, root: Document): MutationObserver {
  /** A picture's `source` elements are served with its `img`. */
  const served = new WeakMap<Node, Serving>();
  const found = new Set<Element | null>();

  const check = (element: Element) => {
    if (element.shadowRoot) observe(element.shadowRoot);
    if (!element.matches(SELECTOR) || served.has(element)) return;
    const picture = pictureOf(element);
    found.add(picture ? picture.querySelector("img") : element);
  };
  const search = (scope: ParentNode) => {
    if (isInstance(scope, Element)) check(scope);
    // `source` elements become those of a picture when its `img` is added after them.
    (pictureOf(scope) ?? scope).querySelectorAll("*").forEach(check);
  };
  const observe = (root: Document | ShadowRoot) => {
    observer.observe(root, { childList: true, subtree: true, attributeFilter: OBSERVED });
    for (const name of EVENTS) root.addEventListener(name, onEvent, true);
    search(root);
  };
  const serveFound = () => {
    for (const element of found) {
      if (!isInstance(element, HTMLElement)) continue;
      served.get(element)?.end();
      const serving = serve(element);
      for (const part of partsOf(element)) served.set(part, serving);
    }
    found.clear();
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

  // Observers do not report a shadow root that is attached to an element in the document.
  wrap(Element.prototype, "attachShadow", (attach: () => ShadowRoot) => {
    const shadow = attach();
    observe(shadow);
    return shadow;
  });
  observe(root);
  serveFound();
  return observer;
}

/** The element itself, after the `source` elements of its picture. */
export function partsOf(element: HTMLElement): HTMLElement[] {
  return [...(pictureOf(element)?.querySelectorAll("source") ?? []), element];
}

function pictureOf({ parentElement }: Node): Element | undefined {
  return parentElement?.localName === "picture" ? parentElement : undefined;
}
