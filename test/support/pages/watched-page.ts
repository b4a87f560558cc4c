import type { BrowserContext, Page } from "puppeteer-core";

/** A page that is ready for functions of the tests, and its console output. `prepare` may change it before it loads. */
export async function watchedPage(
  context: BrowserContext,
  prepare?: (page: Page) => Promise<unknown>,
): Promise<{ readonly page: Page; readonly consoleLines: readonly string[] }> {
  const page = await context.newPage();
  // Puppeteer's 30 s would race a busy machine.
  page.setDefaultTimeout(120_000);
  const consoleLines: string[] = [];
  page.on("console", (message) => consoleLines.push(message.text()));
  page.on("pageerror", (error) => consoleLines.push(String(error)));
  await prepare?.(page);
  return { page, consoleLines };
}

/**
 * A starved page rightly gives this advice while it has peers and no byte of theirs yet. So a test that waits for those bytes does not
 * count it as a complaint. test/e2e/advice checks that it is given.
 */
export function isAboutLatePeers(line: string): boolean {
  return /^\[rivulet\] Nothing comes from peers \((too-early|too-slow|not-on-peers)\)/.test(line);
}
