import assert from "node:assert/strict";
import { createHash } from "node:crypto";
import { rm } from "node:fs/promises";
import { after, before, describe, type TestContext, test } from "node:test";
import type { Page } from "puppeteer-core";
import { type Firefox, launchFirefox } from "../../support/firefox.ts";
import { holdResponses } from "../../support/hold-responses.ts";
import type { Stage } from "../../support/pages/stage.ts";
import { stats } from "../../support/pages/visit.ts";
import { waitFor } from "../../support/wait-for.ts";
import { clickLink, connected, DownloadFolder, finalState, openDownloader } from "./support/downloads.ts";
import {
  controlled,
  extendServiceWorkerLimits,
  openWorkerStage,
  servePage,
  text,
  workerTag,
} from "./support/worker-page.ts";

const NAME = "setup.zip";
const PATH = `/assets/${NAME}`;
const SIZE_BYTES = 3_000_000;
const UNMARKED = `href="${PATH}" download`;
const MARKED = `data-rivulet ${UNMARKED}`;

async function openSite(t: TestContext): Promise<Stage & { readonly hash: string | undefined }> {
  const stage = await openWorkerStage({ sizes: { [NAME]: SIZE_BYTES } });
  t.after(() => stage.close());
  return { ...stage, hash: stage.hashes.get(NAME) };
}

/** A visitor who has downloaded the file. */
async function openSeeder(t: TestContext, stage: Stage, link = MARKED): Promise<void> {
  const seeder = await openDownloader(t, stage);
  await clickLink(seeder.page, link);
  assert.equal(await seeder.folder.saved(NAME), stage.hashes.get(NAME));
  await waitFor(async () => (await stats(seeder)).originBytes >= SIZE_BYTES);
  assert.equal(stage.originBytes(), SIZE_BYTES);
  stage.origin.log.reset();
}

/** A peer says what it has a moment after it has connected. Once it has sent the file's last piece, the page knows. */
async function findSeeder(page: Page): Promise<void> {
  await connected(page);
  await page.evaluate(
    `Rivulet.current.fetch("${PATH}", { headers: { range: "bytes=-1" } }).then((response) => response.text())`,
  );
  await waitFor(async () => (await stats({ page })).peerBytes > 0);
}

/** The origin's next response stops after a third of the file. The result cuts its connection. */
function stallOrigin({ origin }: Stage): () => void {
  origin.faults.set(PATH, { stallAfterBytes: SIZE_BYTES / 3, times: 1 });
  return () => origin.server.closeAllConnections();
}

test("a download seeds the next visitor's, which has the link's file name", async (t) => {
  const stage = await openSite(t);
  await openSeeder(t, stage, UNMARKED);
  const { page, folder } = await openDownloader(t, stage);
  await findSeeder(page);
  await clickLink(page, `data-rivulet href="${PATH}" download="Größe (it's) 地图.zip"`);
  assert.equal(await folder.saved("Größe (it's) 地图.zip"), stage.hash);
  assert.equal(await finalState(page), "done");
  assert.ok(stage.copies() < 0.5, `the origin sent ${stage.copies()} copies`);
});

test("a download is on disk while it runs, and finishes after the site is closed and the connection is cut", async (t) => {
  const stage = await openSite(t);
  const cut = stallOrigin(stage);
  const { page, folder } = await openDownloader(t, stage);
  await clickLink(page, MARKED);
  await folder.started(SIZE_BYTES / 4);
  assert.equal(await page.$eval("a", (link) => link.dataset.rivuletState), "loading");
  await page.close();
  cut();
  assert.equal(await folder.saved(NAME), stage.hash);
  assert.ok(stage.copies() < 1.1, `the origin sent ${stage.copies()} copies`);
});

test("a link to an archive needs no attribute to come from peers", async (t) => {
  const stage = await openSite(t);
  await openSeeder(t, stage);
  const { page, folder } = await openDownloader(t, stage);
  await findSeeder(page);
  await clickLink(page, `href="${PATH}" target="_blank"`);
  assert.equal(await folder.saved(NAME), stage.hash);
  assert.ok(stage.copies() < 0.5, `the origin sent ${stage.copies()} copies`);
});

test("the next page's peers continue a download", async (t) => {
  const stage = await openSite(t);
  const { page, folder } = await openDownloader(t, stage);
  stage.origin.faults.set(PATH, { stallAfterBytes: SIZE_BYTES / 3, times: 1 });
  await clickLink(page, MARKED);
  await folder.started(SIZE_BYTES / 4);
  await page.goto(`${stage.origin.url}/blank.html`);
  stage.origin.log.reset();
  await openSeeder(t, stage);
  await page.goto(`${stage.origin.url}/worker.html`);
  await controlled(page);
  await findSeeder(page);
  stage.origin.server.closeAllConnections();
  assert.equal(await folder.saved(NAME), stage.hash);
  assert.ok(stage.copies() < 0.3, `the origin sent ${stage.copies()} copies`);
});

test("a page that is left before the origin responds leaves its download to the browser", async (t) => {
  const stage = await openSite(t);
  const release = holdResponses(stage.origin, PATH);
  const { page, folder } = await openDownloader(t, stage);
  await clickLink(page, MARKED);
  await page.goto(`${stage.origin.url}/blank.html`);
  release();
  assert.equal(await folder.saved(NAME), stage.hash);
  assert.deepEqual(await folder.names(), [NAME]);
});

test("cancelling a download ends its request", async (t) => {
  const stage = await openSite(t);
  const { page, folder, context } = await openDownloader(t, stage);
  stage.origin.pace.bytesPerSecond = 20_000;
  const session = await page.createCDPSession();
  await session.send("Page.enable");
  const begun = new Promise<{ guid: string }>((resolve) => session.once("Page.downloadWillBegin", resolve));
  await clickLink(page, MARKED);
  await folder.started();
  await session.send("Browser.cancelDownload", {
    guid: (await begun).guid,
    browserContextId: context.id ?? "",
  });
  await waitFor(() => stage.origin.log.requests(PATH).every(({ closed }) => closed));
  assert.equal(await finalState(page), "origin");
  assert.ok(stage.copies() < 1);
});

const OBSTACLES: Readonly<Record<string, (stage: Stage) => void>> = {
  "a CSP that blocks frames": (stage) => {
    const policy = `<meta http-equiv="Content-Security-Policy" content="frame-src 'none'">`;
    servePage(stage, "/worker.html", workerTag(stage) + policy);
  },
  "a Service Worker of an earlier release": ({ origin }) => {
    const ignore = `addEventListener("message", (e) => e.data.rivulet === "download" && e.stopImmediatePropagation());`;
    origin.files.set(
      "/rivulet-sw.js",
      Buffer.concat([text(ignore), origin.files.get("/rivulet-sw.js") ?? text("")]),
    );
  },
  "a file that has changed": ({ origin }) => origin.files.set(PATH, text("another version")),
};
for (const [obstacle, prepare] of Object.entries(OBSTACLES))
  test(`with ${obstacle} the browser downloads the file, once`, async (t) => {
    const stage = await openSite(t);
    prepare(stage);
    const { page, folder } = await openDownloader(t, stage);
    await clickLink(page, `data-rivulet href="${PATH}" download="named.zip"`);
    const hash = createHash("sha256").update(stage.origin.files.get(PATH) ?? "");
    assert.equal(await folder.saved("named.zip"), hash.digest("hex"));
    assert.equal(await finalState(page), "origin");
    assert.deepEqual(await folder.names(), ["named.zip"]);
  });

test("the site's own Service Worker does not get a download, and updates when that has ended", async (t) => {
  const stage = await openSite(t);
  const script = `importScripts("/rivulet-sw.js");
    oninstall = () => skipWaiting();
    onfetch = (event) => event.request.mode === "navigate" && event.respondWith(fetch("/worker.html"));`;
  servePage(stage, "/sw.js", script);
  servePage(stage, "/worker.html", workerTag(stage).replace("/rivulet-sw.js", "/sw.js"));
  const cut = stallOrigin(stage);
  const { page, folder } = await openDownloader(t, stage);
  await clickLink(page, MARKED);
  await folder.started(SIZE_BYTES / 4);
  servePage(stage, "/sw.js", `${script} // The next version`);
  await page.evaluate(async () => {
    const { installing } = (await (
      await navigator.serviceWorker.ready
    ).update()) as unknown as ServiceWorkerRegistration;
    Object.assign(window, { next: installing });
  });
  await waitFor(() => page.evaluate(async () => (await navigator.locks.query()).pending?.length));
  assert.equal(await page.evaluate("next.state"), "installing");
  cut();
  assert.equal(await folder.saved(NAME), stage.hash);
  await waitFor(() => page.evaluate("next.state !== 'installing' && next.state !== 'redundant'"));
});

describe("Firefox", () => {
  /** `SAMPLE_MS` of service-worker/download-response.ts: an origin that misses it is too slow. */
  const SAMPLE_MS = 500;
  let firefox: Firefox;
  let folder: DownloadFolder;
  before(async () => {
    folder = await DownloadFolder.create({ after: () => undefined });
    firefox = await launchFirefox(folder.firefoxPreferences);
  });
  after(async () => {
    await firefox?.close();
    await rm(folder.path, { recursive: true, force: true });
  });

  /** A page that the Service Worker controls, and that knows a seeder. */
  async function openPage(t: TestContext, stage: Stage): Promise<Page> {
    await openSeeder(t, stage);
    const { page } = await stage.open("/worker.html", undefined, firefox.browser.defaultBrowserContext());
    t.after(() => page.close());
    await waitFor(() => page.evaluate("navigator.serviceWorker.controller !== null"));
    await findSeeder(page);
    return page;
  }

  test("downloads from peers, and finishes a download whose page is left immediately", async (t) => {
    const stage = await openSite(t);
    extendServiceWorkerLimits(stage, [SAMPLE_MS]);
    const page = await openPage(t, stage);
    stage.origin.log.reset();
    await clickLink(page, `data-rivulet href="${PATH}" download="Größe.zip"`);
    assert.equal(await folder.saved("Größe.zip"), stage.hash);
    assert.equal(await finalState(page), "done");
    assert.ok(stage.copies() < 0.5, `the origin sent ${stage.copies()} copies`);
    await clickLink(page, `${MARKED} onclick="setTimeout(() => location = '/blank.html')"`);
    assert.equal(await folder.saved(NAME), stage.hash);
  });

  test("itself downloads what would outlast the Service Worker", async (t) => {
    const stage = await openSite(t);
    const page = await openPage(t, stage);
    stage.origin.pace.bytesPerSecond = SIZE_BYTES / 60;
    await clickLink(page, `data-rivulet href="${PATH}" download="named.zip"`);
    assert.equal(await finalState(page), "origin");
    await page.goto("about:blank");
    await folder.started();
    stage.origin.pace.bytesPerSecond = undefined;
    assert.equal(await folder.saved("named.zip"), stage.hash);
  });
});
