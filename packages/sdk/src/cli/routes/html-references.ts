import { attempt } from "../../base/attempt.ts";
import type { ImageSource, RouteFile } from "../../content/routes.ts";
import { attributeOf, type Element, type HtmlPage, textOf } from "../prepare/html-page.ts";
import { looksLikePath, type References, scriptReferences, styleReferences } from "./text-references.ts";

export const LOADED_LINK: RegExp = /(^|\s)(stylesheet|preload|modulepreload)(\s|$)/i;
const SCRIPT_TYPE = /^(module|(text|application)\/(javascript|json)|)$/i;
/** Few browsers decode these, and the others skip such a `<source>`. */
const RARE_IMAGE_TYPE = /jxl|hei[cf]/i;
/** A URL may contain commas, but does not end with one. */
const CANDIDATE = /([^\s,]\S*?)(?:,+(?:\s|$)|\s+([\d.]+[wx])|\s|$)/g;

/** What a page loads, lazy images last. */
export function pageReferences(page: HtmlPage): References {
  const urls: (RouteFile | undefined)[] = [];
  const lazy: typeof urls = [];
  const data: string[] = [];
  const inline: References[] = [];
  const importMap = {};
  for (const element of page.elements) {
    const { tagName: tag, attrs } = element;
    const {
      href,
      rel = "",
      type = "",
      style,
      poster,
      loading,
      nomodule,
      imagesrcset,
    } = attributesOf(element);
    if (style) inline.push(styleReferences(style));
    // For the page's scripts, such as `data-src`, or the `component-url` of an Astro island.
    for (const { name, value } of attrs)
      if (/^data-(?!rivulet)|-url$/.test(name) && looksLikePath(value)) data.push(value);
    if (tag === "style") inline.push(styleReferences(textOf(element)));
    else if (tag === "link" && LOADED_LINK.test(rel) && !imagesrcset) urls.push(srcOf(element) ?? href);
    else if (tag === "script" && type === "importmap")
      attempt(() => Object.assign(importMap, JSON.parse(textOf(element)).imports));
    else if (tag === "script" && SCRIPT_TYPE.test(type) && nomodule === undefined) {
      urls.push(srcOf(element));
      inline.push(scriptReferences(textOf(element)));
    } else if (tag === "img") (loading === "lazy" ? lazy : urls).push(imageOf(element));
    else if (tag === "video") urls.push(poster);
    // Such as `<model-viewer>`.
    else if (tag.includes("-")) urls.push(srcOf(element), poster);
  }
  return {
    page: { base: page.baseHref, importMap, hasLinks: page.all("a").length > 0 },
    urls: [...urls, ...inline.flatMap((one) => one.urls), ...lazy].filter((url) => url !== undefined),
    imports: inline.flatMap(({ imports, lazyImports }) => [...imports, ...lazyImports]),
    lazyImports: [],
    strings: [...data, ...inline.flatMap(({ strings }) => strings)],
  };
}

export function imageSources(image: Element): ImageSource[] {
  const siblings = image.parentNode?.nodeName === "picture" ? image.parentNode.childNodes : [];
  const alternatives = siblings.filter((node): node is Element => node.nodeName === "source");
  return [...alternatives, image].flatMap(sourceOf);
}

function imageOf(image: Element): RouteFile | undefined {
  const sources = imageSources(image);
  const [first] = sources;
  return first?.media || first?.srcset[1] ? sources : first?.srcset[0]?.[0];
}

function sourceOf(element: Element): ImageSource[] {
  const {
    media,
    sizes,
    type = "",
    srcset: plain = "",
    "data-rivulet-srcset": text = plain,
  } = attributesOf(element);
  const srcset = Array.from(text.matchAll(CANDIDATE), ([, url = "", size = "1x"]) => [url, size] as const);
  const src = srcOf(element);
  if (src && !srcset.some(([, size]) => size.endsWith("w"))) srcset.push([src, "1x"]);
  return srcset.length > 0 && !RARE_IMAGE_TYPE.test(type) ? [{ media, sizes, srcset }] : [];
}

function srcOf(element: Element): string | undefined {
  return attributeOf(element, "data-rivulet") || attributeOf(element, "src");
}

function attributesOf({ attrs }: Element): Record<string, string | undefined> {
  return Object.fromEntries(attrs.map(({ name, value }) => [name, value]));
}
