import { attempt } from "../../../base/attempt.ts";
import { chooseSource, type Viewport } from "./srcset.ts";
import { looksLikePath, type References, scriptReferences, styleReferences } from "./text-references.ts";

/*
 * Finds what a page loads, as a browser's preload scanner does. `DOMParser` would need a Trusted Types policy, and would
 * report the other page's inline styles as violations of this page's CSP.
 */

export interface PageReferences extends References {
  /** The `href` of its `<base>`. */
  readonly base: string | undefined;
  /** The `imports` of its import maps. */
  readonly importMap: Readonly<Record<string, unknown>>;
}

type Attributes = Readonly<Record<string, string | undefined>>;

interface Tag {
  /** In lower case; an end tag's begins with a slash. */
  readonly name: string;
  readonly attributes: Attributes;
  /** The contents of an element that holds no markup. */
  readonly text: string;
}

const LOADED_LINK = /(^|\s)(stylesheet|preload|modulepreload)(\s|$)/i;
const SCRIPT_TYPE = /^(module|(text|application)\/(javascript|json)|)$/i;
/** Few browsers decode these, and the others skip such a `<source>`. */
const RARE_IMAGE_TYPE = /jxl|hei[cf]/i;

export function pageReferences(html: string, viewport: Viewport): PageReferences {
  const urls: (string | undefined)[] = [];
  const lazy: (string | undefined)[] = [];
  const data: string[] = [];
  const inline: References[] = [];
  const importMap = {};
  let base: string | undefined;
  /** Within a `<picture>`: the file of the first `<source>` that applies. */
  let pictureSource: string | undefined;
  for (const { name, attributes, text } of tagsOf(html)) {
    const { href, rel = "", type = "", media, sizes, style } = attributes;
    const src = attributes["data-rivulet"] || attributes.src;
    const srcset = attributes["data-rivulet-srcset"] ?? attributes.srcset;
    const image = () => (srcset ? chooseSource({ srcset, sizes, src }, viewport) : src);
    const applies = () => !media || viewport.matches(media);
    if (style) inline.push(styleReferences(style));
    // For the page's scripts, such as `data-src` or `data-model`.
    for (const [key, value = ""] of Object.entries(attributes))
      if (/^data-(?!rivulet)/.test(key) && looksLikePath(value)) data.push(value);
    if (name === "base") base ??= href;
    else if (name === "style") inline.push(styleReferences(text));
    else if (name === "link" && LOADED_LINK.test(rel)) urls.push(src ?? href);
    else if (name === "script" && type === "importmap") Object.assign(importMap, importsOf(text));
    else if (name === "script" && SCRIPT_TYPE.test(type) && !("nomodule" in attributes)) {
      urls.push(src);
      inline.push(scriptReferences(text));
    } else if (name === "source" && srcset && applies() && !RARE_IMAGE_TYPE.test(type))
      pictureSource ??= image();
    else if (name === "img") (attributes.loading === "lazy" ? lazy : urls).push(pictureSource ?? image());
    else if (name === "/picture") pictureSource = undefined;
    else if (name === "video") urls.push(attributes.poster);
    // Such as `<model-viewer>`.
    else if (name.includes("-")) urls.push(src, attributes.poster);
  }
  return {
    base,
    importMap,
    urls: [...urls, ...inline.flatMap((one) => one.urls), ...lazy].filter((url): url is string => !!url),
    imports: inline.flatMap(({ imports }) => imports),
    strings: [...data, ...inline.flatMap(({ strings }) => strings)],
  };
}

/** The browser ignores a malformed import map too. */
function importsOf(json: string): unknown {
  return attempt(() => JSON.parse(json).imports);
}

/** Their contents are not markup, or are not loaded. */
const OPAQUE = /^(script|style|textarea|title|noscript|template)$/;

/** In one pass: whatever is not closed ends with the text. */
function* tagsOf(html: string): Generator<Tag> {
  const start = /<!--[\s\S]*?(?:-->|$)|<(\/?[a-z][^\s/>]*)/gi;
  const attribute = /[\s/]*(?:>|$|([^\s/>][^\s/>=]*)(?:\s*=\s*(?:"([^"]*)"?|'([^']*)'?|([^\s>]*)))?)/y;
  for (let found = start.exec(html); found; found = start.exec(html)) {
    const name = found[1]?.toLowerCase();
    if (!name) continue;
    const attributes: Record<string, string> = {};
    attribute.lastIndex = start.lastIndex;
    for (let one = attribute.exec(html); one?.[1]; one = attribute.exec(html))
      attributes[one[1].toLowerCase()] ??= unescaped(one[2] ?? one[3] ?? one[4] ?? "");
    const end = OPAQUE.test(name) ? endOf(name, html, attribute.lastIndex) : attribute.lastIndex;
    yield { name, attributes, text: html.slice(attribute.lastIndex, end) };
    start.lastIndex = end;
  }
}

function endOf(name: string, html: string, from: number): number {
  const end = new RegExp(`</${name}[\\s/>]`, "gi");
  end.lastIndex = from;
  return end.exec(html)?.index ?? html.length;
}

const ENTITIES: Attributes = { amp: "&", quot: '"', apos: "'" };

function unescaped(value: string): string {
  return value.replace(
    /&(?:(amp|quot|apos)|#(\d{1,5}|x[\da-f]{1,4}));/g,
    (_, name: string, code: string) => ENTITIES[name] ?? String.fromCharCode(Number(`0${code}`)),
  );
}
