import { posix } from "node:path";
import type { Page } from "puppeteer-core";

/**
 * Reads a file to its end and keeps nothing: by Rivulet where the page has it, or else by the page's own `fetch`. A relative
 * `name` is of `/assets/`.
 */
export function readFile(page: Page, name: string): Promise<{ elapsedMs: number; bytes: number }> {
  return page.evaluate(
    async (url) => {
      const source = Reflect.get(window, "Rivulet")?.current ?? window;
      const startedAt = performance.now();
      const response: Response = await source.fetch(url);
      const reader = response.body?.getReader();
      let bytes = 0;
      for (let part = await reader?.read(); part && !part.done; part = await reader?.read())
        bytes += part.value.byteLength;
      return { elapsedMs: performance.now() - startedAt, bytes };
    },
    posix.resolve("/assets", name),
  );
}
