import { readFile } from "node:fs/promises";
import { MIB } from "../../base/bytes.ts";
import type { ListedFile } from "../../platform/node/listed-file.ts";
import { attributeOf, type HtmlPage, textOf } from "./html-page.ts";
import { PageUrls, type SiteLocation } from "./page-urls.ts";

export interface OwnServiceWorker {
  readonly path: string;
  /** What the paths of its pages begin with. */
  readonly scope: string;
  readonly importsRivulet: boolean;
}

/** What Workbox, vite-plugin-pwa, SvelteKit, Angular and Flutter call theirs, and register in chunks that no page names. */
const USUAL_NAME = /^(sw|(flutter_|coi-)?service[-_]?worker(\.min)?|ngsw-worker)\.js$/i;
const REGISTRATION =
  /serviceWorker\s*\??\.\s*register\(\s*(?:["'`]([^"'`$]+)["'`](?:\s*,\s*\{[^}]*?scope["']?\s*:\s*["'`]([^"'`]+))?)?/g;
/** Firebase's `firebase-messaging-sw.js` does not match: its scope has no pages. */
const LIKELY_NAME =
  /["'`]((?:[\w./-]{0,200}service[-_.]?worker[\w.-]*|(?:[\w./-]{0,200}\/)?sw)\.m?js)["'`?]/gi;
export const MAX_SCRIPT_BYTES = 16 * MIB;

/** A script that reads its own URL may register it, as `coi-serviceworker.js` does. */
export function withOwnUrl(url: string, code: string): string {
  return /currentScript\??\.src/.test(code) ? `"${url}"${code}` : code;
}

/** Where a call's URL is computed, every string that is named like a Service Worker counts. */
export function registrationsIn(code: string): { url: string; scope: string | undefined }[] {
  const calls = [...code.matchAll(REGISTRATION)];
  const found = new Map(calls.map(([, url, scope]) => [url, scope]));
  if (found.delete(undefined))
    for (const [, url] of code.matchAll(LIKELY_NAME)) found.set(url, found.get(url));
  return Array.from(found, ([url = "", scope]) => ({ url, scope }));
}

/** The Service Workers that these pages or their scripts register, and those with a usual name. Narrow scopes come first. */
export async function findOwnServiceWorkers(
  pages: ReadonlyMap<string, HtmlPage>,
  files: ReadonlyMap<string, ListedFile>,
  location: SiteLocation,
): Promise<OwnServiceWorker[]> {
  const read = async (path = "") => {
    const file = files.get(path);
    return file && file.sizeBytes <= MAX_SCRIPT_BYTES ? readFile(file.location, "utf8") : "";
  };
  const scopes = new Map<string, string>();
  for (const [pagePath, page] of pages) {
    const urls = new PageUrls(page, pagePath, location);
    let code = "";
    for (const script of page.all("script")) {
      const source = attributeOf(script, "src");
      code += source === undefined ? textOf(script) : withOwnUrl(source, await read(urls.fileOf(source)));
    }
    for (const { url, scope } of registrationsIn(code)) {
      const path = urls.fileOf(url) ?? "";
      if (files.has(path)) scopes.set(path, scope ? (urls.fileOf(scope) ?? "") : path.replace(/[^/]*$/, ""));
    }
  }
  for (const path of files.keys()) if (USUAL_NAME.test(path) && !scopes.has(path)) scopes.set(path, "");
  const workers: OwnServiceWorker[] = [];
  for (const [path, scope] of scopes) {
    const code = (await read(path)).replace(/^[ \t\ufeff]*\/\/.*$/gm, "");
    workers.push({ path, scope, importsRivulet: /["'`/]rivulet-sw\.js/.test(code) });
  }
  return workers.sort((a, b) => b.scope.length - a.scope.length);
}
