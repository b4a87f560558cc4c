import { readFile } from "node:fs/promises";
import { MIB } from "../../base/bytes.ts";
import type { ListedFile } from "../../platform/node/listed-file.ts";
import { attributeOf, type HtmlPage, textOf } from "./html-page.ts";
import { PageUrls } from "./page-urls.ts";

export interface OwnServiceWorker {
  readonly path: string;
  readonly importsRivulet: boolean;
}

/** What Workbox, vite-plugin-pwa, SvelteKit, Angular and Flutter call theirs, and register in ways that no pattern finds. */
const USUAL_NAME = /^(sw|(flutter_)?service[-_]?worker|ngsw-worker)\.js$/i;
export const REGISTRATION = /serviceWorker\s*\??\.\s*register\(\s*(["'`])([^"'`]+)\1/g;
const MAX_SCRIPT_BYTES = 16 * MIB;

/** Finds the Service Worker that these pages or their scripts register, or else one with a usual name. */
export async function findOwnServiceWorker(
  pages: ReadonlyMap<string, HtmlPage>,
  files: ReadonlyMap<string, ListedFile>,
  root: string | undefined,
): Promise<OwnServiceWorker | undefined> {
  const texts = new Map<string, Promise<string>>();
  const read = (path = "") => {
    const file = files.get(path);
    if (!file || file.sizeBytes > MAX_SCRIPT_BYTES) return "";
    if (!texts.has(path)) texts.set(path, readFile(file.location, "utf8"));
    return texts.get(path) ?? "";
  };
  const found: string[] = [];
  for (const [pagePath, page] of pages) {
    const urls = new PageUrls(page, pagePath, root);
    for (const script of page.all("script")) {
      const source = attributeOf(script, "src");
      const code = source === undefined ? textOf(script) : await read(urls.fileOf(source));
      for (const [, , url = ""] of code.matchAll(REGISTRATION)) found.push(urls.fileOf(url) ?? "");
    }
  }
  const path = found.find((one) => files.has(one)) ?? [...files.keys()].find((one) => USUAL_NAME.test(one));
  if (path === undefined) return undefined;
  const code = (await read(path)).replace(/^\s*\/\/.*$/gm, "");
  return { path, importsRivulet: /["'`/]rivulet-sw\.js/.test(code) };
}
