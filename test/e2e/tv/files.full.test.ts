// Large files and shared files in Chromium 87.
import assert from "node:assert/strict";
import { createHash } from "node:crypto";
import { join } from "node:path";
import { type TestContext, test } from "node:test";
import type { Page } from "puppeteer-core";
import { MIB } from "#sdk/base/bytes.ts";
import { bytesOf } from "#test/support/client/sample.ts";
import { waitForStats } from "#test/support/pages/visit.ts";
import { watchedPage } from "#test/support/pages/watched-page.ts";
import { click, createLink, downloaded, shows } from "#test/support/share/element-page.ts";
import { waitFor } from "#test/support/wait-for.ts";
import { site as shareSite, visit } from "../share/support/element-site.ts";
import { HEAD, LARGE_BYTES, mediaOf, openPreparedSite, STALL_BYTES } from "../site/support/first-visit.ts";
import { LOADERS } from "../site/support/loaders.ts";
import { openTv, requestsOfTv } from "./support/tv.ts";

const DATA = bytesOf(LARGE_BYTES);
const SHA256 = createHash("sha256").update(DATA).digest("hex");

const seenBy = (page: Page) => waitFor(() => page.evaluate("window.seen"), { seconds: 90 });
const preflightsIn = (requests: readonly string[]) => requests.filter((line) => line.startsWith("OPTIONS"));

async function tvContext(t: TestContext) {
  return (await openTv(t)).browser.defaultBrowserContext();
}

test("a large file that a page fetches from a CDN as it opens comes from a peer, and goes to one", async (t) => {
  const load = 'byFetch("CDN/a.data").then(({ sha256, error }) => (window.seen = sha256 ?? error))';
  const index = `${HEAD}<script>${LOADERS}</script><script>${load}</script>`;
  const files = { "index.html": index, "empty.html": HEAD, "a.data": DATA };
  const site = await openPreparedSite(t, files, { hasCdn: true });
  const requests = requestsOfTv(site.origin);
  const holder = await site.holder(["/a.data"]);
  site.stall(["/a.data"]);
  const tv = await site.visit("/index.html", await tvContext(t));
  assert.equal(await seenBy(tv), SHA256);
  assert.ok(site.origin.log.bytes("/a.data") <= STALL_BYTES + 1);

  await holder.close();
  site.stall(["/a.data"]);
  assert.equal(await seenBy(await site.visit("/index.html")), SHA256);
  await waitForStats({ page: tv }, ({ uploadedBytes }) => uploadedBytes > LARGE_BYTES / 2);
  assert.deepEqual([preflightsIn(requests), site.complaints()], [[], []]);
});

test("a CDN's large file that a page fetches later comes from a peer through the Service Worker", async (t) => {
  const files = { "index.html": `${HEAD}<script>${LOADERS}</script>`, "empty.html": HEAD, "a.data": DATA };
  const site = await openPreparedSite(t, files, { hasCdn: true, flags: ["--include", "a.data"] });
  const requests = requestsOfTv(site.origin);
  await site.holder(["/a.data"]);
  const tv = await site.visit("/index.html", await tvContext(t));
  await tv.waitForFunction("window.Rivulet?.current");
  await tv.evaluate("Rivulet.current.ready");
  await tv.waitForFunction("navigator.serviceWorker.controller");
  await waitForStats({ page: tv }, ({ peers }) => peers.length > 0);
  site.stall(["/a.data"]);
  assert.equal(await tv.evaluate(`byFetch("${site.origin.url}/a.data").then((seen) => seen.sha256)`), SHA256);
  assert.deepEqual([preflightsIn(requests), site.complaints()], [[], []]);
});

test("a CDN's MP4 file plays by the element's own requests, which need no preflight", async (t) => {
  const player = `<video src="CDN/front.mp4" autoplay muted onplaying="playbackRate = 16" onended="window.seen = 'ended'"
    onerror="window.seen = 'error'"></video>`;
  const files = { "index.html": HEAD + player, "empty.html": HEAD, "front.mp4": mediaOf(t, "front.mp4") };
  const site = await openPreparedSite(t, files, { hasCdn: true });
  const requests = requestsOfTv(site.origin);
  await site.holder(["/front.mp4"]);
  assert.equal(await seenBy(await site.visit("/index.html", await tvContext(t))), "ended");
  assert.deepEqual([preflightsIn(requests), site.complaints()], [[], []]);
});

test("a shared file comes from a desktop, and goes to one", async (t) => {
  const { url } = await shareSite(t);
  const bytes = Buffer.from(bytesOf(3 * MIB));
  const visitOnTv = async (url: string) => {
    const { browser, profile } = await openTv(t);
    const { page, consoleLines } = await watchedPage(browser.defaultBrowserContext());
    await page.goto(url);
    return { page, errors: consoleLines, downloads: join(profile, "downloads") };
  };
  const visitOnDesktop = (url: string) => visit(t, url);
  for (const [send, receive] of [
    [visitOnDesktop, visitOnTv],
    [visitOnTv, visitOnDesktop],
  ] as const) {
    const sender = await send(url);
    // Qt WebEngine lets no test fill in its file dialog.
    await shows(sender.page, /Choose files/);
    await sender.page.evaluate(`document.querySelector("rivulet-share").addFiles([
      new File([Uint8Array.from(atob("${bytes.toString("base64")}"), (byte) => byte.charCodeAt(0))], "a.bin")])`);
    const receiver = await receive(await createLink(sender.page));
    await click(receiver.page, "Accept");
    assert.ok((await downloaded(receiver.downloads, "a.bin", bytes.length))?.equals(bytes));
    await shows(sender.page, /They have everything/);
    const errors = [...sender.errors, ...receiver.errors].filter((line) => !line.includes("favicon.ico"));
    assert.deepEqual(errors, []);
  }
});
