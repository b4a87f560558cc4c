import type { Page } from "puppeteer-core";
import { WORKER_NAME } from "#sdk/client/engine-worker/start-worker.ts";

/**
 * Runs a function wherever the engine may be: in the page, and in its worker, before anything else. Must be called before the page is opened.
 */
export async function besideEngine<Args extends readonly (number | string)[]>(
  page: Page,
  run: (...args: Args) => void,
  ...args: Args
): Promise<void> {
  const code = `(${run})(...${JSON.stringify(args)});`;
  await page.evaluateOnNewDocument(code);
  await page.evaluateOnNewDocument(
    (code, name) => {
      globalThis.Worker = class extends Worker {
        constructor(url: string | URL, options?: WorkerOptions) {
          const urlOf = (text: string) => URL.createObjectURL(new Blob([text], { type: "text/javascript" }));
          const wrapped = () => urlOf(`import "${urlOf(code)}"; import "${new URL(url, location.href)}";`);
          super(options?.name === name ? wrapped() : url, options);
        }
      };
    },
    code,
    WORKER_NAME,
  );
}
