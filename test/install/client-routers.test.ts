import assert from "node:assert/strict";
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
import { withhold } from "#test/support/withhold.ts";

const IMAGES = ["alps.jpg", "coast.jpg", "dunes.jpg"];
const PACKAGES = [
  "@sveltejs/kit@2",
  "@sveltejs/adapter-static@3",
  "@sveltejs/vite-plugin-svelte@6",
  "svelte@5",
  "vite@7",
];

/** Its home page links to a gallery of `IMAGES`. */
const SITE = {
  "svelte.config.js": `import adapter from "@sveltejs/adapter-static";
    export default { kit: { adapter: adapter() } };`,
  "vite.config.js": `import { sveltekit } from "@sveltejs/kit/vite";
    export default { plugins: [sveltekit()] };`,
  "src/app.html": `<!doctype html><html><head><meta charset="utf-8">%sveltekit.head%</head>
    <body><div>%sveltekit.body%</div></body></html>`,
  "src/routes/+layout.js": "export const prerender = true;",
  "src/routes/+page.svelte": `<a href="/gallery">Gallery</a>`,
  "src/routes/gallery/+page.svelte": `<script>
      const photos = import.meta.glob("$lib/*.jpg", { eager: true, import: "default" });
    </script>
    {#each Object.values(photos) as src}<img {src} alt="" width="400" height="300" />{/each}`,
  ...Object.fromEntries(IMAGES.map((name) => [`src/lib/${name}`, Buffer.concat([PHOTO, Buffer.from(name)])])),
};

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

test("on a static build of SvelteKit, the next route's images come from a peer", async (t) => {
  const project = await projectWith(t, PACKAGES, SITE);
  await typeIn(project, "npx vite build");
  const root = join(project, "build");
  const signaling = await startSignalingServer({ port: 0, logLevel: "warn" });
  t.after(() => signaling.close());
  await runCli(["prepare", root, "--signal", signaling.url]);
  const origin = await startTestOrigin({ root, cacheControl: "max-age=600" });
  t.after(() => origin.close());
  // Static hosts serve a page without its extension.
  origin.server.prependListener("request", (request) => {
    if (/^\/gallery\/?(\?|$)/.test(request.url ?? "")) request.url = "/gallery.html";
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
    await page.waitForFunction('window.Rivulet && document.querySelector("#svelte-announcer")');
    return page;
  };

  const paths = await openGallery(await visit());
  assert.deepEqual(
    origin.log.requests().filter(({ path }) => path.startsWith("/rivulet-parts/")),
    [],
    "a lone visitor loads no route table",
  );
  // The Service Worker confirms a stored file by its first byte.
  withhold(origin, (path, _start, { range }) => paths.includes(path) && range !== "bytes=0-0");
  const page = await visit();
  await waitFor(
    () => page.evaluate(`${JSON.stringify(paths)}.every((path) => stored.includes(origin + path))`),
    { seconds: 60 },
  );
  assert.deepEqual(await openGallery(page), paths);
});
