import assert from "node:assert/strict";
import { statSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import type { BrowserContext, Page } from "puppeteer-core";
import { startSignalingServer } from "#signaling/index.ts";
import { shareChromium } from "#test/support/chromium.ts";
import { runCli } from "#test/support/cli/run-cli.ts";
import { projectWith, typeIn } from "#test/support/project.ts";
import { PHOTO } from "#test/support/quick-start.ts";
import { startTestOrigin } from "#test/support/test-origin.ts";
import { waitFor } from "#test/support/wait-for.ts";
import { FRAMEWORK_SITES, IMAGES } from "./support/framework-sites.ts";

/** The visitor reads until the Service Worker is told of the images, however busy the machine is. */
const RECORD_STORED = `{
  window.stored = [];
  const { postMessage } = ServiceWorker.prototype;
  ServiceWorker.prototype.postMessage = function (message, ...rest) {
    if (message.rivulet === "prefetched") stored.push(...message.urls);
    return postMessage.call(this, message, ...rest);
  };
}`;

/** Follows the link, and returns the paths of the gallery's images. */
async function openGallery(page: Page): Promise<string[]> {
  await page.evaluate("window.isSameDocument = true");
  await page.click("a");
  await page.waitForFunction(
    `[...document.images].filter((image) => image.complete && image.naturalWidth).length === ${IMAGES.length}`,
  );
  assert.equal(await page.evaluate("window.isSameDocument"), true, "the router changed the page");
  return page.evaluate(() => Array.from(document.images, ({ currentSrc }) => new URL(currentSrc).pathname));
}

for (const site of FRAMEWORK_SITES)
  test(`on a static build of ${site.name}, at least 70 % of the next route's image bytes come from a peer`, async (t) => {
    const images = IMAGES.map((name) => [
      `${site.images}/${name}`,
      Buffer.concat([PHOTO, Buffer.from(name)]),
    ]);
    const project = await projectWith(t, site.packages, { ...site.files, ...Object.fromEntries(images) });
    await typeIn(project, site.build);
    const root = join(project, site.output);
    const signaling = await startSignalingServer({ port: 0, logLevel: "warn" });
    t.after(() => signaling.close());
    await runCli(["prepare", root, "--signal", signaling.url]);
    const origin = await startTestOrigin({ root, cacheControl: "max-age=600" });
    t.after(() => origin.close());
    // Static hosts serve a page without its extension.
    origin.server.prependListener("request", (request) => {
      if (site.gallery && /^\/gallery\/?(\?|$)/.test(request.url ?? "")) request.url = site.gallery;
    });
    const contexts = new Set<BrowserContext>();
    const chromium = await shareChromium(contexts);
    t.after(() => chromium.close());
    const visit = async () => {
      const context = await chromium.browser.createBrowserContext();
      contexts.add(context);
      const page = await context.newPage();
      await page.evaluateOnNewDocument(RECORD_STORED);
      await page.goto(`${origin.url}/`);
      await page.waitForFunction(`window.Rivulet && ${site.isHydrated}`);
      return page;
    };

    const paths = await openGallery(await visit());
    assert.deepEqual(
      origin.log.requests().filter(({ path }) => path.startsWith("/rivulet-parts/")),
      [],
      "a lone visitor loads no route table",
    );
    const totalBytes = paths.reduce((sum, path) => sum + statSync(join(root, path)).size, 0);
    origin.log.reset();
    const page = await visit();
    await waitFor(
      () => page.evaluate(`${JSON.stringify(paths)}.every((path) => stored.includes(origin + path))`),
      { seconds: 60 },
    );
    assert.deepEqual(await openGallery(page), paths);
    const originBytes = paths.reduce((sum, path) => sum + origin.log.bytes(path), 0);
    t.diagnostic(`${originBytes} of ${totalBytes} image bytes came from the origin`);
    assert.ok(originBytes <= 0.3 * totalBytes);
  });
