import assert from "node:assert/strict";
import { readdir, readFile } from "node:fs/promises";
import { type TestContext, test } from "node:test";
import type { BrowserContext, Page } from "puppeteer-core";
import { KIB, MIB } from "#sdk/base/bytes.ts";
import { startSignalingServer } from "#signaling/index.ts";
import { shareChromium } from "../../support/chromium.ts";
import { assertSame, observe, type Seen } from "../../support/differential/compare.ts";
import { startGeneratedOrigin } from "../../support/differential/generated-origin.ts";
import { type GeneratedFile, generateSite } from "../../support/differential/generated-site.ts";
import { casesOf, isFull } from "../../support/full.ts";
import { waitForStats } from "../../support/pages/visit.ts";
import { watchedPage } from "../../support/pages/watched-page.ts";
import { controlled } from "./support/worker-page.ts";

/** Peers hold only a file that the origin serves properly, so the result does not depend on which source is faster. */
const QUICK_SEED = 121;
const { RIVULET_SEED } = process.env;
const SEEDS = RIVULET_SEED
  ? RIVULET_SEED.split(",").map(Number)
  : isFull
    ? [QUICK_SEED, ...Array(12).keys()]
    : [QUICK_SEED];

const DIST = new URL("../../../packages/sdk/dist/", import.meta.url);
const HEAD = '<!doctype html><meta charset="utf-8"><title>site</title><link rel="icon" href="data:,">';

/** The ways in which a page requests its files. */
const WAYS = [
  { name: "Rivulet's fetch", path: "/script.html", get: "Rivulet.current.fetch" },
  { name: "the Service Worker", path: "/worker.html", get: "fetch" },
] as const;

/** Serves a generated site with three pages: without Rivulet, with the script tag, and with the Service Worker too. */
async function openSite(t: TestContext, files: readonly GeneratedFile[]) {
  const contexts = new Set<BrowserContext>();
  const [origin, server, chromium] = await Promise.all([
    startGeneratedOrigin(files),
    startSignalingServer({ port: 0, logLevel: "warn" }),
    shareChromium(contexts),
  ]);
  t.after(async () => {
    await chromium.close();
    await Promise.all([origin.close(), server.close()]);
  });
  for (const name of await readdir(DIST))
    if (/^rivulet.*\.js$/.test(name))
      origin.others.set(`/${name}`, { type: "text/javascript", body: await readFile(new URL(name, DIST)) });
  const tag = (more = "") =>
    `<script src="/rivulet.js" data-signal="${server.url}" data-manifest="/rivulet.json" ${more}></script>`;
  const pages = { plain: "", script: tag(), worker: tag('data-worker="/rivulet-sw.js"') };
  for (const [name, html] of Object.entries(pages))
    origin.others.set(`/${name}.html`, { type: "text/html", body: HEAD + html });
  /** A first visit, with an empty cache and store. */
  const open = async (path: string): Promise<Page> => {
    const context = await chromium.browser.createBrowserContext();
    contexts.add(context);
    const { page } = await watchedPage(context);
    await page.goto(origin.url + path);
    if (path === "/worker.html") assert.equal(await controlled(page), true);
    return page;
  };
  return { origin, open };
}

/** Makes all requests concurrently. `get`: the page's function, as source text. */
async function request(
  page: Page,
  get: string,
  requests: readonly GeneratedFile["request"][],
): Promise<Seen[]> {
  const tracked = `async (url, init) => {
    pending[url] = "headers";
    const response = await ${get}(url, init);
    pending[url] = "body";
    return response;
  }`;
  const each = `(request) => (${observe})(${tracked}, request).finally(() => delete pending[request.url])`;
  try {
    return (await page.evaluate(
      `pending = {}, Promise.all(${JSON.stringify(requests)}.map(${each}))`,
    )) as Seen[];
  } catch (cause) {
    throw new Error(`Still pending: ${await page.evaluate("JSON.stringify(pending)")}`, { cause });
  }
}

function connected(page: Page, count: number): Promise<unknown> {
  return waitForStats({ page }, ({ tracker, peers }) => tracker === "up" && peers.length === count);
}

for (const seed of SEEDS)
  test(`site ${seed} in Chromium: the page sees the same as without Rivulet, and the origin has no more load`, async (t) => {
    const files = generateSite(seed, seed < 8 || seed === QUICK_SEED ? 640 * KIB : 6 * MIB);
    const requests = files.map((file) => file.request);
    const held = files.flatMap(({ path, isHeld }) => (isHeld ? [{ url: path }] : []));
    const { origin, open } = await openSite(t, files);
    const peers: Page[] = [];
    const visit = async (page: Page, get: string) => {
      const loads = origin.beginVisit();
      // A visitor that failed leaves too, or the next ones would count it as a peer.
      const seen = await request(page, get, requests).finally(async () => {
        await page.goto("about:blank");
        await page.browserContext().close();
        origin.endVisit();
      });
      // Otherwise the next visitor may dial this one, and plan with a peer that never connects.
      for (const peer of peers) await connected(peer, peers.length - 1);
      return files.map((file, at) => ({ seen: seen[at] ?? {}, load: loads.get(file) ?? assert.fail() }));
    };
    const plain = await visit(await open("/plain.html"), "fetch");
    for (const count of casesOf([0, 1, 3], 2)) {
      while (peers.length < count) {
        const peer = await open("/script.html");
        await connected(peer, peers.length);
        await request(peer, "Rivulet.current.fetch", held);
        peers.push(peer);
      }
      for (const { name, path, get } of WAYS)
        await t.test(`through ${name}, with ${count} peers`, async () => {
          const page = await open(path);
          await connected(page, count);
          const shared = await visit(page, get);
          for (const [at, file] of files.entries())
            assertSame(file, {
              plain: plain[at] ?? assert.fail(),
              rivulet: shared[at] ?? assert.fail(),
              canPeersHelp: count > 0 && file.isHeld && file.request.url === file.path,
            });
        });
    }
  });
