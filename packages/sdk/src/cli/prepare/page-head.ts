import { attributeOf, type Element, type HtmlPage, locationOf } from "./html-page.ts";
import { isPolicy } from "./page-policy.ts";

/** Where scripts go in a page's `<head>`, which may have no tags of its own. */
export class PageHead {
  readonly #page: HtmlPage;
  /** No script may begin before this position. */
  readonly #start: number;
  readonly #end: number;
  readonly #firstScript: Element | undefined;
  /** The first module or deferred script. */
  readonly #deferred: Element | undefined;
  /** The line break and the indentation before the last child. */
  readonly #indent: string;

  /** @param earlier the scripts of an earlier run, which are removed */
  constructor(page: HtmlPage, earlier: readonly Element[]) {
    this.#page = page;
    const children = page.elements.filter(
      (element) => element.parentNode?.nodeName === "head" && !earlier.includes(element) && isClosed(element),
    );
    // The charset must stay within the first 1024 bytes, and a CSP covers only what follows it.
    const leading = [...page.all("meta").filter(isCharset).slice(0, 1), ...children.filter(isPolicy)];
    const opening = page.all("html", "head").at(-1);
    const start = Math.max(
      (opening && locationOf(opening).startTag?.endOffset) ?? page.doctypeEnd ?? 0,
      ...leading.map((meta) => locationOf(meta).endOffset),
    );
    this.#start = start;
    this.#firstScript = children.find((one) => one.tagName === "script");
    this.#deferred = children.find((one) => one.tagName === "script" && runsLate(one));
    const last = children.at(-1);
    const { startOffset = 0, endOffset = 0 } = last ? locationOf(last) : {};
    this.#end = Math.max(start, endOffset);
    this.#indent =
      /\r?\n[ \t]*$/.exec(page.text.slice(Math.max(0, startOffset - 80), startOffset))?.[0] ?? "";
    for (const script of earlier) this.#remove(script);
  }

  /** Last, where frameworks that hydrate the whole document tolerate it, and on its own line if the others are. */
  append(html: string): void {
    this.#page.replace(this.#end, this.#end, this.#indent + html);
  }

  insertBeforeScripts(html: string): void {
    this.insertBefore(this.#firstScript, html);
  }

  /** Modules and deferred scripts run in the order of the document. */
  insertBeforeDeferred(html: string): void {
    this.insertBefore(this.#deferred, html);
  }

  /** Last, unless the script is in the head. */
  insertBefore(script: Element | undefined, html: string): void {
    if (script?.parentNode?.nodeName !== "head") return this.append(html);
    const { startOffset } = locationOf(script);
    if (startOffset < this.#start) return this.#page.replace(this.#start, this.#start, html);
    const indent = this.#page.text.endsWith(this.#indent, startOffset) ? this.#indent : "";
    this.#page.replace(startOffset, startOffset, html + indent);
  }

  #remove(script: Element): void {
    const { startOffset, endOffset } = locationOf(script);
    const isIndented =
      attributeOf(script, "src") !== undefined && this.#page.text.endsWith(this.#indent, startOffset);
    this.#page.replace(isIndented ? startOffset - this.#indent.length : startOffset, endOffset, "");
  }
}

/** Whatever follows an unclosed `<title>`, `<script>` or `<template>` is inside it. */
function isClosed(element: Element): boolean {
  return ["base", "link", "meta"].includes(element.tagName) || locationOf(element).endTag !== undefined;
}

function runsLate(script: Element): boolean {
  return attributeOf(script, "type") === "module" || attributeOf(script, "defer") !== undefined;
}

/** Whether a script runs in its turn after the document is parsed. Browsers ignore `defer` on an inline one. */
export function isDeferred(script: Element): boolean {
  const isInline = attributeOf(script, "src") === undefined && attributeOf(script, "type") !== "module";
  return runsLate(script) && !isInline && attributeOf(script, "async") === undefined;
}

function isCharset(meta: Element): boolean {
  return (
    attributeOf(meta, "charset") !== undefined ||
    attributeOf(meta, "http-equiv")?.toLowerCase() === "content-type"
  );
}
