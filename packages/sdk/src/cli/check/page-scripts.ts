import { MIB } from "../../base/bytes.ts";
import { parseUrl } from "../../platform/urls.ts";
import { attributeOf, type Element, textOf } from "../prepare/html-page.ts";
import { optional } from "./checklist.ts";
import { dynamicImportsOf, staticImportsOf } from "./script-references.ts";
import type { Setup } from "./setup.ts";

export interface PageScript {
  /** In the document. */
  readonly index: number;
  /** Empty for an inline script. */
  readonly src: string;
  /** Empty if it was not read. */
  readonly code: string;
  /** The code of the modules that it imports. */
  readonly imported: string;
  /** The attribute that makes it run after the parser has passed it. */
  readonly delayedBy: "async" | "defer" | 'type="module"' | undefined;
}

const MAX_READ_SCRIPTS = 32;
const MAX_SCRIPT_BYTES = 4 * MIB;

/** The page's scripts with their code. `isKnown`: by its URL, a script needs no reading. */
export function readPageScripts(setup: Setup, isKnown: (src: string) => boolean): Promise<PageScript[]> {
  const { html, tag, base, visitor } = setup;
  const requested = new Set<string>();
  const read = async (url: URL): Promise<string> => {
    const { href } = url;
    if (
      isKnown(href) ||
      /rivulet-\w+\.js/.test(href) ||
      requested.has(href) ||
      requested.size >= MAX_READ_SCRIPTS
    )
      return "";
    requested.add(href);
    const response = await optional(
      visitor.load(url, { what: "a script", mode: "no-cors", maxBytes: MAX_SCRIPT_BYTES }),
    );
    return response?.status === 200 ? response.body.toString() : "";
  };
  const importsOf = async (url: URL, code: string): Promise<string> => {
    const script = { url, code };
    const reading = [...staticImportsOf(script), ...dynamicImportsOf(script)].map(async (one) => {
      const imported = await read(one);
      return imported + (await importsOf(one, imported));
    });
    return (await Promise.all(reading)).join("\n");
  };
  const elements = html.all("script").filter((one) => one !== tag);
  return Promise.all(
    elements.map(async (element, index) => {
      const src = attributeOf(element, "src") ?? "";
      const url = parseUrl(src, base) ?? setup.url;
      const code = src ? await read(url) : textOf(element);
      return { index, src, code, imported: await importsOf(url, code), delayedBy: delayOf(element, src) };
    }),
  );
}

function delayOf(element: Element, src: string): PageScript["delayedBy"] {
  const has = (name: string) => src !== "" && attributeOf(element, name) !== undefined;
  if (has("async")) return "async";
  if (attributeOf(element, "type")?.trim().toLowerCase() === "module") return 'type="module"';
  return has("defer") ? "defer" : undefined;
}

/** Whether browsers always run `first` before `second`. */
export function runsBefore(first: PageScript, second: PageScript): boolean {
  const isAbove = first.index < second.index;
  if (first.delayedBy === "async") return false;
  const isSecondDeferred = second.delayedBy !== undefined && second.delayedBy !== "async";
  return first.delayedBy ? isSecondDeferred && isAbove : isSecondDeferred || isAbove;
}
