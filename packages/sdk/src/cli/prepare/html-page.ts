import { isUtf8 } from "node:buffer";
import { type DefaultTreeAdapterMap, parse } from "parse5";

export type Element = DefaultTreeAdapterMap["element"];
type Node = DefaultTreeAdapterMap["node"];

const HTML = "http://www.w3.org/1999/xhtml";

/** An HTML file that is edited by source position, so that every other byte stays as it is. */
export class HtmlPage {
  /** In document order, without the contents of `<template>`, `<noscript>`, SVG and MathML. */
  readonly elements: readonly Element[];
  /** Where the doctype ends; undefined without one. */
  readonly doctypeEnd: number | undefined;
  /** The source, without its BOM. */
  readonly text: string;
  /** The file as it was read. */
  readonly source: Buffer;
  readonly #encode: (text: string) => Buffer;
  readonly #edits: { readonly start: number; readonly end: number; readonly text: string }[] = [];

  constructor(bytes: Buffer) {
    this.source = bytes;
    ({ text: this.text, encode: this.#encode } = decodeLosslessly(bytes));
    const document = parse(this.text, { sourceCodeLocationInfo: true });
    const doctype = document.childNodes.find(({ nodeName }) => nodeName === "#documentType");
    this.doctypeEnd = doctype?.sourceCodeLocation?.endOffset;
    const elements: Element[] = [];
    const pending: Node[] = [document];
    for (let node = pending.pop(); node; node = pending.pop()) {
      if ("tagName" in node && node.namespaceURI === HTML) elements.push(node);
      if ("childNodes" in node) for (const child of node.childNodes.toReversed()) pending.push(child);
    }
    this.elements = elements;
  }

  /** The elements with these names that have a tag in the source; the parser adds others, such as a missing `<head>`. */
  all(...names: readonly string[]): Element[] {
    return this.elements.filter(
      ({ tagName, sourceCodeLocation }) => names.includes(tagName) && sourceCodeLocation?.startTag,
    );
  }

  get isUtf16(): boolean {
    return ["fffe", "feff"].includes(this.source.toString("hex", 0, 2));
  }

  get baseHref(): string {
    return this.all("base").flatMap((base) => attributeOf(base, "href") ?? [])[0] ?? "";
  }

  /** `text` must be ASCII, which all encodings have in common. Insertions at one position keep their order. */
  replace(start: number, end: number, text: string): void {
    this.#edits.push({ start, end, text });
  }

  /** With all edits. */
  bytes(): Buffer {
    let [edited, at] = ["", 0];
    for (const { start, end, text } of this.#edits.sort((a, b) => a.start - b.start || a.end - b.end)) {
      edited += this.text.slice(at, start) + text;
      at = end;
    }
    return this.#encode(edited + this.text.slice(at));
  }
}

export function attributeOf(element: Element, name: string): string | undefined {
  return element.attrs.find((attribute) => attribute.name === name)?.value;
}

/** Of a `<script>`. */
export function textOf(element: Element): string {
  return element.childNodes.map((node) => ("value" in node ? node.value : "")).join("");
}

/** Of an element that `HtmlPage.all` returned. */
export function locationOf(element: Element): NonNullable<Element["sourceCodeLocation"]> {
  return element.sourceCodeLocation as NonNullable<Element["sourceCodeLocation"]>;
}

/** In ASCII, each after a space. */
export function formatAttributes(attributes: Iterable<readonly [name: string, value: string]>): string {
  const escaped = (value: string) =>
    value.replace(/[^ -~]|["&<>]/gu, (character) => `&#${character.codePointAt(0)};`);
  return Array.from(attributes, ([name, value]) =>
    value ? ` ${name}="${escaped(value)}"` : ` ${name}`,
  ).join("");
}

/** Legacy encodings are read as Latin-1, which maps each byte to one character and agrees with them on markup. */
function decodeLosslessly(bytes: Buffer): {
  readonly text: string;
  readonly encode: (text: string) => Buffer;
} {
  const bom = /^(fffe|feff|efbbbf)?/.exec(bytes.toString("hex", 0, 3))?.[0] ?? "";
  const isUtf16 = bom.length === 4;
  const [start, end] = [bom.length / 2, bytes.length - (isUtf16 ? bytes.length % 2 : 0)];
  const body = bytes.subarray(start, end);
  const encoding = isUtf16 ? "utf16le" : isUtf8(body) ? "utf8" : "latin1";
  const ordered = (units: Buffer) => (bom === "feff" ? Buffer.from(units).swap16() : units);
  return {
    text: ordered(body).toString(encoding),
    encode: (text) =>
      Buffer.concat([bytes.subarray(0, start), ordered(Buffer.from(text, encoding)), bytes.subarray(end)]),
  };
}
