// Rivulet gives its Service Worker and other tabs a moment to reply, and then rightly goes on without them. A starved browser
// misses that moment, so these tests extend it. test/sdk/site and test/sdk/page check the limits in virtual time.
import type { Page } from "puppeteer-core";

/** Code after which a `sleep` or a `within` of one of these durations takes a minute. Their callbacks are the browser's own. */
function extending(limitsMs: readonly number[]): string {
  return `;{
    const native = setTimeout;
    const isLimit = (run, ms) => ${JSON.stringify(limitsMs)}.includes(ms) && String(run).includes("[native code]");
    globalThis.setTimeout = (run, ms, ...rest) =>
      native(run, isLimit(run, ms) && !globalThis.hasTimeLimits ? 60000 : ms, ...rest);
  }`;
}

/** Must be called before the page is opened. */
export async function withoutTimeLimits(page: Page): Promise<void> {
  await page.evaluateOnNewDocument(extending([1000]));
}

/** Undoes `withoutTimeLimits`, for a test of what happens when a limit has passed. */
export async function withTimeLimits(page: Page): Promise<void> {
  await page.evaluateOnNewDocument("globalThis.hasTimeLimits = true");
}

/** By default, without its limit on reading what it has persisted. */
export function serviceWorkerWithoutLimits(script: Uint8Array, limitsMs = [200]): Uint8Array {
  return Buffer.concat([script, Buffer.from(`\n${extending(limitsMs)}`)]);
}
