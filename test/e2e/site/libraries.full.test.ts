import assert from "node:assert/strict";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { type TestContext, test } from "node:test";
import { isDeepStrictEqual } from "node:util";
import type { BrowserContext, Page } from "puppeteer-core";
import { bytesOf } from "#test/support/client/sample.ts";
import { holdResponses } from "#test/support/hold-responses.ts";
import { libraryScript } from "#test/support/page-libraries/packages.ts";
import { waitFor } from "#test/support/wait-for.ts";
import {
  type BrowserName,
  HEAD,
  LARGE_BYTES,
  mediaOf,
  openPreparedSite,
  STALL_BYTES,
  sharedFirefox,
} from "./support/first-visit.ts";
import { LIBRARY_PAGES, type LibraryPage, type Order, RECORDER } from "./support/library-pages.ts";

const firefox = sharedFirefox();

const OUR_TAG = /<script[^>]* src="[^"]*rivulet[^>]*><\/script>/g;
const FILE_URL = /"\/?(a\.data|film\.mp4)/g;
const MARK = "<!--tags-->";

/** Players and images with their attributes, and the names of the other elements. Progress bars repeat theirs for each range. */
const SNAPSHOT = `window.seen?.result !== undefined && JSON.stringify({
  ...seen,
  dom: [...document.querySelectorAll(":not(script[data-signal])")]
    .map((element) => (element.matches("video, source, img") ? element.outerHTML : element.localName))
    .filter((one, at, all) => one !== all[at - 1]),
})`;

interface Case {
  readonly browser: BrowserName;
  readonly page: LibraryPage;
  readonly order: Order;
  readonly hasCdn: boolean;
  /** A page begins alike with and without a peer, so only some are also visited alone. */
  readonly visitsAlone?: boolean;
}

/** The page after `rivulet prepare`, with Rivulet's tags moved before or after the library's. */
async function openLibrarySite(t: TestContext, { browser, page, order, hasCdn }: Case) {
  const { library, code, body = "", file } = page;
  const scripts = `${RECORDER}<script src="/library.js"></script>`;
  const head = order === "before" ? scripts + MARK : MARK + scripts;
  const built = `${HEAD}${head}<body><script>${code}</script>${body}`;
  const site = await openPreparedSite(
    t,
    {
      "index.html": hasCdn ? built.replace(FILE_URL, '"CDN/$1') : built,
      "empty.html": HEAD,
      "library.js": Buffer.from(await libraryScript(library)),
      [file]: file === "a.data" ? bytesOf(LARGE_BYTES) : mediaOf(t, "front.mp4"),
    },
    { hasCdn, browser: browser === "Firefox" ? await firefox() : undefined },
  );
  const index = join(site.folder, "index.html");
  const html = readFileSync(index, "utf8");
  const tags = html.match(OUR_TAG)?.join("").replace(" async", "") ?? "";
  writeFileSync(index, html.replace(OUR_TAG, "").replace(MARK, tags));
  return site;
}

async function compare(t: TestContext, given: Case) {
  const { page: library, visitsAlone } = given;
  const site = await openLibrarySite(t, given);
  const path = `/${library.file}`;
  const isMedia = library.file === "film.mp4";
  /** The page's code runs while its player waits for the origin. */
  const open = async (name: string, context?: BrowserContext) => {
    const release = isMedia ? holdResponses(site.origin, path) : undefined;
    const page = await site.visit(name, context);
    if (isMedia) await waitFor(() => page.evaluate("window.hasRun"));
    release?.();
    return page;
  };
  const observed = async (page: Page) => ({
    page: JSON.parse(String(await page.evaluate(SNAPSHOT))),
    console: site.consoleOf(page).filter((line) => !line.startsWith("[rivulet] Nothing comes from peers")),
  });
  const plainPage = await open("/index.plain.html");
  const plain = await waitFor(() => observed(plainPage), { until: ({ page }) => page, seconds: 60 });
  await plainPage.close();
  const assertPlain = async (page: Page, visit: string) => {
    const until = (seen: unknown) => isDeepStrictEqual(seen, plain);
    await waitFor(() => observed(page), { until, seconds: 30 }).catch(async () =>
      assert.deepEqual(await observed(page), plain, visit),
    );
  };

  if (visitsAlone) {
    const alone = await open("/index.html");
    await assertPlain(alone, "alone");
    await alone.close();
  }

  await site.holder([path]);
  if (library.isShared) site.stall([path]);
  else site.origin.log.reset();
  const withPeer = await open("/index.html");
  await assertPlain(withPeer, "with a peer");
  await waitFor(() =>
    withPeer.evaluate(
      "Rivulet.current.stats.peers.length > 0 && navigator.serviceWorker.controller !== null",
    ),
  );
  await assertPlain(withPeer, "with an engine");
  if (library.isShared) assert.ok(site.origin.log.bytes(path) <= STALL_BYTES + 1);

  await withPeer.goto("about:blank");
  await assertPlain(await open("/index.html", withPeer.browserContext()), "on a return");
}

const named = (name: string) => LIBRARY_PAGES.find((page) => page.name === name) ?? assert.fail(name);
/** With the order in which a library can break or miss the most. */
const usual = (page: LibraryPage): Case => ({
  browser: "Chromium",
  page,
  order: page.file === "a.data" ? "before" : "after",
  hasCdn: false,
});
const CASES: readonly Case[] = [
  ...LIBRARY_PAGES.map((page) => ({
    ...usual(page),
    visitsAlone: page.isShared || page.name === "Video.js",
  })),
  { ...usual(named("Sentry, by fetch")), order: "after", hasCdn: true },
  { ...usual(named("Video.js")), order: "before", hasCdn: true },
  { ...usual(named("zone.js")), browser: "Firefox" },
];

for (const one of CASES)
  test(`${one.browser}: a page with ${one.page.name} ${one.order} our tags${one.hasCdn ? " and a CDN host" : ""} is the same ${one.visitsAlone ? "alone, " : ""}with a peer and on a return`, (t) =>
    compare(t, one));
