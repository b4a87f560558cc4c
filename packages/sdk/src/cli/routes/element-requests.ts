import { attributeOf, type Element, type HtmlPage } from "../prepare/html-page.ts";
import { imageSources, LOADED_LINK } from "./html-references.ts";

export interface ElementRequest {
  /** As written. */
  readonly url: string;
  /** Whether Rivulet can serve it on another origin than the page's. */
  readonly isShareable: boolean;
}

/** What a page's scripts, style sheets, images and media load. Links and metadata load nothing. */
export function elementRequests(page: HtmlPage): ElementRequest[] {
  return page
    .all("script", "link", "img", "video", "audio", "source")
    .flatMap((element) => urlsOf(element).map((url) => ({ url, isShareable: isShareable(element) })));
}

/** Without `crossorigin`, the response is opaque. With credentials, it may be meant for one visitor. */
export function isShareable(element: Element): boolean {
  const owner = element.tagName === "source" ? (element.parentNode as Element) : element;
  const crossOrigin = attributeOf(owner, "crossorigin")?.toLowerCase();
  if (crossOrigin !== undefined) return crossOrigin !== "use-credentials";
  return (
    attributeOf(owner, "type") === "module" ||
    attributeOf(owner, "rel") === "modulepreload" ||
    isMarked(element) ||
    isMarked(owner)
  );
}

/** The players and preloads whose requests begin before a first page has a Service Worker. */
export function earlyElements(page: HtmlPage): Element[] {
  return page
    .all("link", "video", "audio", "source")
    .filter((one) => !isMarked(one) && !waitsForPlay(one))
    .filter((one) => isOfPlayer(one) || /(^|\s)preload(\s|$)/i.test(attributeOf(one, "rel") ?? ""));
}

function waitsForPlay(element: Element): boolean {
  const player = (element.tagName === "source" ? element.parentNode : element) as Element;
  return (
    isPlayer(player) &&
    attributeOf(player, "preload") === "none" &&
    attributeOf(player, "autoplay") === undefined
  );
}

/** What the site's owner changes so that one of `earlyElements` is shared. */
export function fixForEarly(element: Element): string {
  if (!isOfPlayer(element)) return 'Remove its <link rel="preload">.';
  return `Write <${element.tagName} data-rivulet="${attributeOf(element, "src")}"> in place of src.`;
}

function isMarked({ attrs }: Element): boolean {
  return attrs.some(({ name }) => /^data-rivulet(-srcset)?$/.test(name));
}

function urlsOf(element: Element): string[] {
  const { tagName, parentNode } = element;
  if (tagName === "img") return imageSources(element).flatMap(({ srcset }) => srcset.map(([url]) => url));
  if (tagName === "source" && !isPlayer(parentNode)) return [];
  if (tagName === "link" && !LOADED_LINK.test(attributeOf(element, "rel") ?? "")) return [];
  const url =
    attributeOf(element, "data-rivulet") || attributeOf(element, tagName === "link" ? "href" : "src");
  return url ? [url] : [];
}

/** Whether it is a player, or a `<source>` of one. */
export function isOfPlayer(element: Element): boolean {
  return isPlayer(element.tagName === "source" ? element.parentNode : element);
}

function isPlayer(node: Element["parentNode"]): boolean {
  return node?.nodeName === "video" || node?.nodeName === "audio";
}
