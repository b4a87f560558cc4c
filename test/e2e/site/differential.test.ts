import assert from "node:assert/strict";
import { readdir, readFile } from "node:fs/promises";
import { type TestContext, test } from "node:test";
import type { BrowserContext, Page } from "puppeteer-core";
import { KIB, MIB } from "#sdk/base/bytes.ts";
import { startSignalingServer } from "#signaling/index.ts";
import { shareChromium } from "../../support/chromium.ts";
import { assertSame, needsPunctualPeers, observe, type Seen } from "../../support/differential/compare.ts";
import { type Load, startGeneratedOrigin } from "../../support/differential/generated-origin.ts";
import { type GeneratedFile, generateSite } from "../../support/differential/generated-site.ts";
import { describeHang, WORKER_LOG_SCRIPT } from "../../support/differential/hang-report.ts";
import { isFull } from "../../support/full.ts";
import { waitForStats } from "../../support/pages/visit.ts";
import { watchedPage } from "../../support/pages/watched-page.ts";
import { seedsOf } from "../../support/seeds.ts";
import { waitFor } from "../../support/wait-for.ts";

/** Its peers hold a file that is worth asking them for. */
const QUICK_SEED = 121;
/** Site 3 once hung on a lone page's request through the Service Worker. The last two have a large compressed file that no peer has. */
const PINNED = [QUICK_SEED, 3, 961067120, 961067124];
const SEEDS = isFull ? seedsOf({ pinned: PINNED, full: 4 }) : [QUICK_SEED];
/** Longer than any timeout of the store or of Chromium's cache, after which a request continues. */
const HANGS_AFTER_SECONDS = 60;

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
  for (const name of await readdir(DIST)) {
    if (!/^rivulet.*\.js$/.test(name)) continue;
    const before = name === "rivulet-sw.js" ? WORKER_LOG_SCRIPT : "";
    const body = before + (await readFile(new URL(name, DIST), "utf8"));
    origin.others.set(`/${name}`, { type: "text/javascript", body });
  }
  const tag = (more: string) =>
    `<script src="/rivulet.js" data-signal="${server.url}" data-manifest="/rivulet.json" ${more}></script>`;
  /** A first visit, with an empty cache and store. */
  const open = async (path: string, attributes = ""): Promise<Page> => {
    const worker = path === "/worker.html" ? 'data-worker="/rivulet-sw.js"' : "";
    const script = path === "/plain.html" ? "" : tag(`${worker} ${attributes}`);
    origin.others.set(path, { type: "text/html", body: HEAD + script });
    const context = await chromium.browser.createBrowserContext();
    contexts.add(context);
    const { page } = await watchedPage(context);
    await page.goto(origin.url + path);
    if (!worker) return page;
    // It registers the Service Worker, but waits for it only for a second.
    await page.evaluate("Rivulet.controlled");
    await waitFor(() => page.evaluate("navigator.serviceWorker.controller !== null"));
    return page;
  };
  return { origin, open };
}

/** Makes all requests concurrently. `get`: the page's function, as source text. */
async function request(
  page: Page,
  get: string,
  requests: readonly GeneratedFile["request"][],
  loadOf: (url: string) => Load | undefined = () => undefined,
): Promise<Seen[]> {
  const each = `(request) => (${observe})((url, init) => ${get}(url, init), request, progress[request.url] = { bodyBytes: 0 })`;
  let isOver = false;
  const seen = page.evaluate(`progress = {}, Promise.all(${JSON.stringify(requests)}.map(${each}))`);
  const end = () => {
    isOver = true;
  };
  seen.then(end, end);
  await waitFor(() => isOver, { seconds: HANGS_AFTER_SECONDS }).catch(async () => {
    assert.fail(await describeHang(page, loadOf));
  });
  return seen as Promise<Seen[]>;
}

function connected(page: Page, count: number): Promise<unknown> {
  return waitForStats({ page }, ({ tracker, peers }) => tracker === "up" && peers.length === count);
}

for (const seed of SEEDS)
  test(`site ${seed} in Chromium: the page sees the same as without Rivulet, and the origin has no more load`, async (t) => {
    // The Service Worker handles files of 4 MiB or more differently.
    const files = generateSite(seed, seed % 4 === 0 ? 6 * MIB : 640 * KIB);
    const held = files.flatMap(({ path, isHeld }) => (isHeld ? [{ url: path }] : []));
    const { origin, open } = await openSite(t, files);
    const peers: Page[] = [];
    const visit = async (page: Page, get: string, wanted = files) => {
      const requests = wanted.map((file) => file.request);
      const loads = origin.beginVisit();
      const loadOf = (url: string) => [...loads].find(([file]) => file.request.url === url)?.[1];
      // A visitor that failed leaves too, or the next ones would count it as a peer.
      const seen = await request(page, get, requests, loadOf).finally(async () => {
        await page.goto("about:blank");
        await page.browserContext().close();
        origin.endVisit();
      });
      // Otherwise the next visitor may dial this one, and plan with a peer that never connects.
      for (const peer of peers) await connected(peer, peers.length - 1);
      return wanted.map((file, at) => ({ seen: seen[at] ?? {}, load: loads.get(file) ?? assert.fail() }));
    };
    const plain = await visit(await open("/plain.html"), "fetch");
    const peerCount = seed % 3 === 0 ? 3 : 1;
    for (const count of isFull ? [0, peerCount] : [peerCount]) {
      while (peers.length < count) {
        const peer = await open("/script.html");
        await connected(peer, peers.length);
        await request(peer, "Rivulet.current.fetch", held);
        peers.push(peer);
      }
      for (const { name, path, get } of WAYS)
        await t.test(`through ${name}, with ${count} peers`, async () => {
          // Patience also rounds a small range up to whole pieces, so the other files get a visit without it.
          const punctual = count > 0 ? files.filter(needsPunctualPeers) : [];
          const others = files.filter((file) => !punctual.includes(file));
          for (const [wanted, attributes] of [
            [others, ""],
            [punctual, 'data-patience-ms="60000"'],
          ] as const) {
            if (wanted.length === 0) continue;
            const page = await open(path, attributes);
            await connected(page, count);
            const shared = await visit(page, get, wanted);
            for (const [at, file] of wanted.entries())
              assertSame(file, {
                plain: plain[files.indexOf(file)] ?? assert.fail(),
                rivulet: shared[at] ?? assert.fail(),
                canPeersHelp: count > 0 && file.isHeld && file.request.url === file.path,
              });
          }
        });
    }
  });
