import type { Page } from "puppeteer-core";
import { numberIn } from "./prepared-page.ts";

/** The markup of a page that fetches a file of this size as it opens. */
export function fetching(sizeBytes: number): (url: string) => string {
  return (url) => `<script>${fetchScript(url, sizeBytes)}</script>`;
}

export function fetchScript(url: string, sizeBytes: number, fetch = "fetch"): string {
  return `void ${fetch}("${url}").then((response) => response.arrayBuffer()).then(({ byteLength }) => {
    window.doneMs = byteLength === ${sizeBytes} && performance.now();
  });`;
}

/** From that page's navigation to the file's last byte. */
export function doneMs(page: Page): Promise<number> {
  return numberIn(page, "window.doneMs");
}
