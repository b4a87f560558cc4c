import { spawn } from "node:child_process";
import { once } from "node:events";
import type { TestContext } from "node:test";
import type { BrowserContext } from "puppeteer-core";
import { shareChromium } from "#test/support/chromium.ts";
import { isAboutLatePeers, watchedPage } from "#test/support/pages/watched-page.ts";
import { USER_ENV } from "#test/support/project.ts";
import { waitFor } from "#test/support/wait-for.ts";

/** Types a line that runs until the test ends, and waits until it has printed all of `ready`. */
export async function keepRunning(
  context: TestContext,
  folder: string,
  line: string,
  ...ready: RegExp[]
): Promise<void> {
  const child = spawn("sh", ["-ec", `exec 2>&1\n${line}`], { cwd: folder, env: USER_ENV, detached: true });
  const closed = once(child, "close");
  let printed = "";
  child.stdout.on("data", (text) => {
    printed += text;
  });
  context.after(async () => {
    if (child.pid && child.exitCode === null) process.kill(-child.pid, "SIGKILL");
    await closed;
  });
  const look = () => {
    if (child.exitCode !== null) throw new Error(`\`${line}\` has ended:\n${printed}`);
    return printed;
  };
  const until = (text: string) => ready.every((pattern) => pattern.test(text));
  await waitFor(look, { until, seconds: 300, otherwise: `\`${line}\` is not ready` });
}

/** A cache and a storage of their own, until the test ends. */
export async function newProfile(context: TestContext): Promise<BrowserContext> {
  const own: BrowserContext[] = [];
  const chromium = await shareChromium(own);
  context.after(() => chromium.close());
  const profile = await chromium.browser.createBrowserContext();
  own.push(profile);
  return profile;
}

/**
 * A visitor who stays until the test ends, and is new unless `profile` is given. `script` runs before the page's own.
 * `complaints`: Rivulet's console lines, uncaught errors and Vue's mismatches.
 */
export async function visit(context: TestContext, url: string, script?: string, profile?: BrowserContext) {
  const { page, consoleLines } = await watchedPage(profile ?? (await newProfile(context)));
  if (profile) context.after(() => page.close());
  if (script) await page.evaluateOnNewDocument(script);
  await page.goto(url);
  return {
    page,
    complaints: () =>
      consoleLines.filter(
        (line) => /^(\[rivulet\]|\w*Error|Hydration)/.test(line) && !isAboutLatePeers(line),
      ),
  };
}
