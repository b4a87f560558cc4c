import { normalizePath } from "../../content/url-path.ts";
import { attributeOf, type Element, textOf } from "../prepare/html-page.ts";

/** Bounded, so that no file can stall the search. Without a scheme, only a quote tells a URL from a comment. */
const ABSOLUTE_URL = /(?:\bhttps?:|(?<=["'`]))\/\/[\w[][^\s"'`<>\\(){},;]{1,1000}/gi;
/** What these name, the browser loads itself, or not at all. */
const BROWSER_ELEMENTS = ["a", "img", "link", "meta"];

/** In a script, or in JSON, which may escape slashes. */
export function absoluteUrlsIn(text: string): string[] {
  return [...new Set(text.replaceAll("\\/", "/").match(ABSOLUTE_URL))];
}

/** Those that an element holds for a script or a player. Structured data is for search engines. */
export function absoluteUrlsOf(element: Element): string[] {
  if (!mayNameData(element) || attributeOf(element, "type") === "application/ld+json") return [];
  const values = element.attrs.filter(({ name }) => name !== "poster").map(({ value }) => value.trim());
  return [
    ...values.flatMap((value) => (/^(https?:)?\/\//i.test(value) ? value : absoluteUrlsIn(value))),
    ...(element.tagName === "script" ? absoluteUrlsIn(textOf(element)) : []),
  ];
}

export function mayNameData({ tagName }: Element): boolean {
  return !BROWSER_ELEMENTS.includes(tagName);
}

/** Splits a URL into the longest path of a listed file that it ends with, and the folder that would mirror the site's. */
export function splitAtListed(
  url: URL,
  isListed: (path: string) => boolean,
): { readonly folder: string; readonly path: string } | undefined {
  if (!/^https?:$/.test(url.protocol)) return undefined;
  const whole = normalizePath(url.pathname);
  const slash = [...whole.matchAll(/\//g)].find(({ index }) => isListed(whole.slice(index + 1)));
  return (
    slash && { folder: url.origin + whole.slice(0, slash.index + 1), path: whole.slice(slash.index + 1) }
  );
}
