// Rivulet gives its Service Worker and other tabs a moment to reply, and then rightly goes on without them. A starved browser
// misses that moment, so these tests extend it. test/sdk/site and test/sdk/page check the limits in virtual time.
import type { Page } from "puppeteer-core";

/** Code after which a `sleep` or a `within` takes a minute, if its `ms` meet this condition. Their callbacks are the browser's own. */
export function extending(condition: string): string {
  return `;{
    const native = setTimeout;
    const isLimit = (run, ms) => ${condition} && String(run).includes("[native code]");
    globalThis.setTimeout = (run, ms, ...rest) =>
      native(run, isLimit(run, ms) && !globalThis.hasTimeLimits ? 60000 : ms, ...rest);
  }`;
}

/** Must be called before the page is opened. */
export async function withoutTimeLimits(page: Page): Promise<void> {
  await page.evaluateOnNewDocument(extending("ms === 1000"));
}

/** While a buffer fills, a segment of 2 s waits for its hashes for what is left of 500 ms. Must be called before the page is opened. */
export async function waitingForHashes(page: Page): Promise<void> {
  await page.evaluateOnNewDocument(extending("ms > 250 && ms <= 500"));
}

/** Undoes `withoutTimeLimits`, for a test of what happens when a limit has passed. */
export async function withTimeLimits(page: Page): Promise<void> {
  await page.evaluateOnNewDocument("globalThis.hasTimeLimits = true");
}

/** By default, without its limit on reading what it has persisted. */
export function serviceWorkerWithoutLimits(script: Uint8Array, limitsMs = [200]): Uint8Array {
  return Buffer.concat([script, Buffer.from(`\n${extending(`${JSON.stringify(limitsMs)}.includes(ms)`)}`)]);
}
