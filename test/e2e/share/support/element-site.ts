import { join } from "node:path";
import type { TestContext } from "node:test";
import type { BrowserContext } from "puppeteer-core";
import { shareChromium } from "#test/support/chromium.ts";
import { plant } from "#test/support/cli/run-cli.ts";
import { runningServer } from "#test/support/signaling/running-server.ts";
import { startTestOrigin } from "#test/support/test-origin.ts";
import { root } from "../../../../scripts/root.ts";

export const DIST = { "/sdk/": join(root, "packages/sdk/dist") };

interface SiteOptions {
  readonly inside?: string;
  readonly css?: string;
  /** Another origin that serves the scripts. */
  readonly cdn?: string;
}

/** A page with nothing but the tag and the element, under the strictest CSP that the manual names. */
export async function site(t: TestContext, { inside = "", css, cdn }: SiteOptions = {}) {
  const { url: signal } = await runningServer(t);
  const page = `<!doctype html><html lang="en"><meta charset="utf-8"><title>Files</title>
    <meta name="viewport" content="width=device-width"><meta name="color-scheme" content="light dark">
    ${css ? '<link rel="stylesheet" href="/site.css">' : ""}<script src="${cdn ?? ""}/sdk/rivulet-share.js"></script>
    <main><h1>Files</h1><rivulet-share signal="${signal}">${inside}</rivulet-share></main>`;
  const csp = [
    `default-src 'none'; script-src ${cdn ?? "'self'"}; connect-src ${signal}`,
    "require-trusted-types-for 'script'; trusted-types rivulet",
    ...(cdn ? ["worker-src blob:"] : []),
    ...(css ? ["style-src 'self'"] : []),
  ];
  const origin = await startTestOrigin({
    mounts: DIST,
    files: new Map(Object.entries({ "/send.html": Buffer.from(page), "/site.css": Buffer.from(css ?? "") })),
    headers: { "Content-Security-Policy": csp.join("; ") },
  });
  t.after(() => origin.close());
  return { url: `${origin.url}/send.html`, signal };
}

/** A new visitor, whose downloads go to a folder. */
export async function visit(t: TestContext, url: string) {
  const contexts: BrowserContext[] = [];
  const chromium = await shareChromium(contexts);
  t.after(() => chromium.close());
  const context = await chromium.browser.createBrowserContext();
  contexts.push(context);
  const page = await context.newPage();
  await page.emulateMediaFeatures([{ name: "prefers-reduced-motion", value: "reduce" }]);
  const downloads = plant(t);
  await (await page.createCDPSession()).send("Browser.setDownloadBehavior", {
    behavior: "allow",
    downloadPath: downloads,
    browserContextId: context.id as string,
  });
  const errors: string[] = [];
  page.on("pageerror", (error) => errors.push(String(error)));
  page.on("console", (line) => {
    if (line.type() === "error" && !line.location().url?.endsWith("favicon.ico")) errors.push(line.text());
  });
  await page.goto(url);
  return { page, errors, downloads };
}
