import assert from "node:assert/strict";
import { readdir, readFile } from "node:fs/promises";
import { type TestContext, test } from "node:test";
import type { BrowserContext, Page } from "puppeteer-core";
import { KIB, MIB } from "#sdk/base/bytes.ts";
import { second } from "#sdk/base/time.ts";
import { deferred, sleep } from "#sdk/platform/timers.ts";
import { startSignalingServer } from "#signaling/index.ts";
import { shareChromium } from "../../support/chromium.ts";
import { cdnCases, isShared, onCdn } from "../../support/differential/cdn-site.ts";
import {
  assertSame,
  assertSameSource,
  assertSmallChecks,
  assertUnchanged,
  needsPunctualPeers,
  observe,
  type Seen,
  withCorsType,
} from "../../support/differential/compare.ts";
import { HOLDER, type Load, startGeneratedOrigin } from "../../support/differential/generated-origin.ts";
import { type GeneratedFile, generateSite } from "../../support/differential/generated-site.ts";
import { describeHang, WORKER_LOG_SCRIPT } from "../../support/differential/hang-report.ts";
import { fullTest, isFull } from "../../support/full.ts";
import { waitForStats } from "../../support/pages/visit.ts";
import { watchedPage } from "../../support/pages/watched-page.ts";
import { seedsOf } from "../../support/seeds.ts";
import { waitFor } from "../../support/wait-for.ts";

/** Its peers hold a file that is worth asking them for. */
const QUICK_SEED = 121;
/** Site 3 once hung on a lone page's request through the Service Worker. The last two have a large compressed file that no peer has. */
const PINNED = [3, 961067120, 961067124];
const SITES = isFull
  ? [
      ...seedsOf({ pinned: PINNED, full: 1 }).map((seed) => [seed, "one origin"] as const),
      ...seedsOf({ pinned: [QUICK_SEED], full: 1 }).map((seed) => [seed, "two origins"] as const),
    ]
  : [[QUICK_SEED, "two origins"] as const];
/** Longer than any timeout of the store or of Chromium's cache, after which a request continues. */
const HANGS_AFTER_SECONDS = 60;
/** Of a file that must stay with the CDN, after that of a shared one. */
const NO_TAKEOVER_WITHIN_MS = 2 * second;
const WORKER = 'data-worker="/rivulet-sw.js"';
const PATIENT = 'data-patience-ms="60000"';

const DIST = new URL("../../../packages/sdk/dist/", import.meta.url);
const HEAD = '<!doctype html><meta charset="utf-8"><title>site</title><link rel="icon" href="data:,">';

/** The ways in which a page requests its files. */
const WAYS = [
  { name: "Rivulet's fetch", path: "/script.html", get: "Rivulet.current.fetch" },
  { name: "the Service Worker", path: "/worker.html", get: "fetch" },
] as const;

type Site = Awaited<ReturnType<typeof openSite>>;

/**
 * Serves a generated site with four pages: without Rivulet, with the script tag, with the Service Worker too, and with the
 * early tag, whose other tag is in the template `lateTag`.
 */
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
  const mirrors = files.some(({ cors }) => cors) ? `data-mirrors="${origin.cdnUrl}/"` : "";
  const tag = (more: string) =>
    `<script src="/rivulet.js" data-signal="${server.url}" data-manifest="/rivulet.json" ${mirrors} ${more}></script>`;
  const tagsOf = (attributes: string): Record<string, string> => ({
    "/plain.html": "",
    "/script.html": tag(attributes),
    "/worker.html": tag(`${WORKER} ${attributes}`),
    "/early.html": `<script src="/rivulet-early.js" data-files="/files/" data-manifest="/rivulet.json" ${mirrors}></script>
      <template id="lateTag">${tag(`${WORKER} ${attributes}`)}</template>`,
  });
  /** A first visit, with an empty cache and store. */
  const open = async (path: string, attributes = ""): Promise<Page> => {
    origin.others.set(path, { type: "text/html", body: HEAD + tagsOf(attributes)[path] });
    const context = await chromium.browser.createBrowserContext();
    contexts.add(context);
    const { page } = await watchedPage(context);
    await page.goto(origin.url + path);
    if (path !== "/worker.html") return page;
    // It registers the Service Worker, but waits for it only for a second.
    await page.evaluate("Rivulet.controlled");
    await waitFor(() => page.evaluate("navigator.serviceWorker.controller !== null"));
    return page;
  };
  return { origin, open, peers: [] as Page[] };
}

/** Makes all requests concurrently. `get`: the page's function, as source text. */
async function request(
  page: Page,
  get: string,
  requests: readonly GeneratedFile["request"][],
  loadOf: (url: string) => Load | undefined = () => undefined,
): Promise<Seen[]> {
  const each = `(request) => (${observe})(${get}, request, progress[request.url] = { bodyBytes: 0 })`;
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

/** One visit's requests, and what they cost. Its page is closed afterwards. */
async function visit({ origin, peers }: Site, page: Page, { get = "fetch", files, whileHeld }: VisitOptions) {
  const resumed = deferred();
  const loads = origin.beginVisit(whileHeld && resumed.promise);
  const loadOf = (url: string) => [...loads].find(([file]) => file.request.url === url)?.[1];
  const base = files.some(({ cors }) => cors) ? origin.cdnUrl : "";
  const requests = files.map((file) => file.request);
  const [seen] = await Promise.all([
    request(page, `(url, init) => ${get}("${base}" + url, init)`, requests, loadOf),
    whileHeld?.(loads).finally(resumed.resolve),
    // A visitor that failed leaves too, or the next ones would count it as a peer.
  ]).finally(async () => {
    await page.goto("about:blank");
    await page.browserContext().close();
    origin.endVisit();
  });
  // Otherwise the next visitor may dial this one, and plan with a peer that never connects.
  for (const peer of peers) await connected(peer, peers.length - 1);
  // A holder whose check fails on the page's host also tries the mirror.
  for (const load of loads.values()) assertSmallChecks(load, peers.length * (base ? 2 : 1));
  return (file: GeneratedFile) => ({
    seen: seen[files.indexOf(file)] ?? assert.fail(),
    load: loads.get(file) ?? assert.fail(),
  });
}

interface VisitOptions {
  readonly get?: string;
  readonly files: readonly GeneratedFile[];
  /** Runs while the responses are held halfway. */
  readonly whileHeld?: (loads: ReadonlyMap<GeneratedFile, Load>) => Promise<void>;
}

/** It has the held files, from the page's own host. */
async function addPeer({ open, peers }: Site, files: readonly GeneratedFile[]): Promise<void> {
  const peer = await open("/script.html");
  await peer.setUserAgent({ userAgent: (await peer.browser().userAgent()) + HOLDER });
  await connected(peer, peers.length);
  const held = files.flatMap(({ path, isHeld }) => (isHeld ? [{ url: path }] : []));
  await request(peer, "(url) => Rivulet.current.fetch(url)", held);
  peers.push(peer);
}

for (const [seed, origins] of SITES)
  test(`site ${seed} on ${origins} in Chromium: the page sees the same as without Rivulet, and the origin has no more load`, async (t) => {
    // The Service Worker handles files of 4 MiB or more differently.
    const generated = generateSite(seed, seed % 4 === 0 ? 6 * MIB : 640 * KIB);
    const files = origins === "two origins" ? onCdn(generated, seed) : generated;
    const site = await openSite(t, files);
    const plain = await visit(site, await site.open("/plain.html"), { files });
    const peerCount = seed % 3 === 0 ? 3 : 1;
    for (const count of isFull ? [0, peerCount] : [peerCount]) {
      while (site.peers.length < count) await addPeer(site, files);
      for (const { name, path, get } of WAYS)
        await t.test(`through ${name}, with ${count} peers`, async () => {
          // Patience also rounds a small range up to whole pieces, so the other files get a visit without it.
          const punctual = count > 0 ? files.filter(needsPunctualPeers) : [];
          const others = files.filter((file) => !punctual.includes(file));
          for (const [wanted, attributes] of [
            [others, ""],
            [punctual, PATIENT],
          ] as const) {
            if (wanted.length === 0) continue;
            const page = await site.open(path, attributes);
            await connected(page, count);
            const shared = await visit(site, page, { get, files: wanted });
            for (const file of wanted) {
              const canPeersHelp = count > 0 && file.isHeld && file.request.url === file.path;
              assertSame(file, { plain: plain(file), rivulet: shared(file), canPeersHelp });
              if (get === "fetch") assertSameSource(file, plain(file), withCorsType(file, shared(file)));
            }
          }
        });
    }
  });

/** Adds the tag of `rivulet.js` to `/early.html` once its downloads have begun, and waits for the takeover of those that are shared. */
async function startLate(
  page: Page,
  files: readonly GeneratedFile[],
  loads: ReadonlyMap<GeneratedFile, Load>,
) {
  await waitFor(() => files.every((file) => loads.get(file)?.requests.length));
  await page.evaluate(
    "document.head.append(document.createRange().createContextualFragment(lateTag.innerHTML))",
  );
  for (const { path } of files.filter(isShared))
    await waitFor(() => page.evaluate(`progress["${path}"].isOver`), { seconds: HANGS_AFTER_SECONDS });
  await sleep(NO_TAKEOVER_WITHIN_MS);
}

fullTest("whatever a CDN host does, the page sees the same, for at most one small request", async (t) => {
  const files = cdnCases();
  const site = await openSite(t, files);
  const open = async (path: string, attributes?: string) => {
    const page = await site.open(path, attributes);
    // Cookies ignore the port, so the CDN host gets this one, as a subdomain would.
    await page.evaluate('document.cookie = "session=1"');
    return page;
  };
  const plain = await visit(site, await open("/plain.html"), { files });
  const check = (way: string, file: GeneratedFile, rivulet: ReturnType<typeof plain>) =>
    t.test(`${file.path} ${way}, with ${site.peers.length} peers`, () => {
      if (!isShared(file) || site.peers.length === 0) return assertUnchanged(file, plain(file), rivulet);
      assert.deepEqual(rivulet.seen, plain(file).seen);
      assert.ok(rivulet.load.bytes < file.bytes.length, JSON.stringify(rivulet.load));
    });

  for (const count of [0, 1]) {
    if (count > 0) await addPeer(site, files);
    const page = await open("/worker.html", count > 0 ? PATIENT : "");
    await connected(page, count);
    const got = await visit(site, page, { files });
    for (const file of files) await check("through the Service Worker", file, withCorsType(file, got(file)));
  }

  // A held response occupies one of the browser's six connections to a host.
  const others = files.filter((file) => !isShared(file));
  for (let at = 0; at < others.length; at += 3) {
    const wanted = [...files.filter(isShared), ...others.slice(at, at + 3)];
    const page = await open("/early.html", PATIENT);
    const got = await visit(site, page, {
      files: wanted,
      whileHeld: (loads) => startLate(page, wanted, loads),
    });
    for (const file of wanted) await check("through the early script", file, got(file));
  }
});
