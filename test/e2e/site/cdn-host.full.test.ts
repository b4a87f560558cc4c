// What is particular to a file on another origin. The first-visit and differential tests have its main paths.
import assert from "node:assert/strict";
import { createHash } from "node:crypto";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { type TestContext, test } from "node:test";
import type { Page } from "puppeteer-core";
import { MIB } from "#sdk/base/bytes.ts";
import { pieceBytesFor } from "#sdk/content/manifest.ts";
import { PLAYERS } from "#sdk/platform/store/indexeddb-records.ts";
import { bytesOf } from "#test/support/client/sample.ts";
import { waitForStats } from "#test/support/pages/visit.ts";
import { waitFor } from "#test/support/wait-for.ts";
import { records } from "../players/support/browser-storage.ts";
import {
  HEAD,
  LARGE_BYTES,
  mediaOf,
  openPreparedSite,
  sharedFirefox,
  wasmOf,
} from "./support/first-visit.ts";
import { HELD, isValidation } from "./support/held-requests.ts";

type Site = Awaited<ReturnType<typeof openPreparedSite>>;

const firefox = sharedFirefox();
const FILM = "/front.mp4";
const PLAYER = `<video data-rivulet="CDN${FILM}" autoplay muted onplaying="playbackRate = 16" onended="window.seen = duration"
  onerror="window.seen = 'error'"></video>`;

const seenBy = (page: Page) => waitFor(() => page.evaluate("window.seen"), { seconds: 90 });
const said = (site: Site, page: Page, cause: string) =>
  waitFor(() => site.consoleOf(page).some((line) => line.includes(`(${cause})`)), { seconds: 60 });

interface Obstacle {
  readonly cause: string;
  readonly options?: Parameters<typeof openPreparedSite>[2];
  readonly arrange?: (site: Site, t: TestContext) => void;
}

const OBSTACLES: Record<"sends no CORS header" | "redirects", Obstacle> = {
  "sends no CORS header": { cause: "no-cors", options: { headers: {} } },
  redirects: {
    cause: "file-redirected",
    arrange: ({ origin }, t) => {
      origin.files.set("/moved.mp4", mediaOf(t, "front.mp4"));
      origin.faults.set(FILM, { status: 302, headers: { Location: "/moved.mp4" } });
    },
  },
};

for (const [browser, what] of [
  ["Chromium", "sends no CORS header"],
  ["Chromium", "redirects"],
  ["Firefox", "sends no CORS header"],
] as const)
  test(`${browser}: a video plays by its own requests, after one probe, if its CDN ${what}`, async (t) => {
    const { cause, options, arrange } = OBSTACLES[what];
    const files = {
      "index.html": HEAD + PLAYER,
      "empty.html": HEAD,
      [FILM.slice(1)]: mediaOf(t, "front.mp4"),
    };
    const own = browser === "Firefox" ? await firefox() : undefined;
    const site = await openPreparedSite(t, files, { hasCdn: true, browser: own, ...options });
    await site.holder([FILM]);
    arrange?.(site, t);
    site.origin.log.reset();
    const page = await site.visit("/index.html");
    assert.equal(typeof (await seenBy(page)), "number");
    const added = site.origin.log.requests().filter(({ headers }) => headers["sec-fetch-mode"] !== "no-cors");
    assert.deepEqual(
      added.map(({ bytes }) => bytes <= 2),
      [true],
    );
    await said(site, page, cause);
  });

test("a video that differs from the manifest plays from its CDN, although a peer has the listed one", async (t) => {
  const files = { "index.html": HEAD + PLAYER, "empty.html": HEAD, [FILM.slice(1)]: mediaOf(t, "front.mp4") };
  const site = await openPreparedSite(t, files, { hasCdn: true });
  await site.holder([FILM]);
  writeFileSync(join(site.folder, FILM), mediaOf(t, "film.webm"));
  site.origin.log.reset();
  const page = await site.visit("/index.html");
  assert.equal(typeof (await seenBy(page)), "number");
  assert.ok(site.origin.log.copies(FILM) >= 1);
  await said(site, page, "file-differs");
});

test("a video that needs a cookie gets it, and the console says why it is not shared", async (t) => {
  const site = await openPreparedSite(
    t,
    { "index.html": HEAD + PLAYER, "empty.html": HEAD, [FILM.slice(1)]: mediaOf(t, "front.mp4") },
    { hasCdn: true, isSameSite: true },
  );
  await site.holder([]);
  const login = await site.visit("/empty.plain.html");
  await login.evaluate('document.cookie = "session=1"');
  // The one request without the cookie.
  site.origin.faults.set(FILM, { status: 403, times: 1 });
  const page = await site.visit("/index.html", login.browserContext());
  assert.equal(typeof (await seenBy(page)), "number");
  const [probe, ...own] = site.origin.log.requests(FILM).map(({ headers }) => headers.cookie);
  assert.deepEqual([probe, [...new Set(own)]], [undefined, ["session=1"]]);
  await said(site, page, "personal-request");
});

for (const [whose, name] of [
  ["the CDN's", FILM],
  ["a third party's", "/unlisted.mp4"],
])
  test(`${whose} video seeks and loops after the Service Worker was stopped`, async (t) => {
    const film = mediaOf(t, "front.mp4");
    const html = `${HEAD}<video data-rivulet="CDN${FILM}" muted></video><video src="CDN/unlisted.mp4" muted preload="none"></video>`;
    const site = await openPreparedSite(
      t,
      { "index.html": html, "empty.html": HEAD, [FILM.slice(1)]: film },
      { hasCdn: true, cacheControl: "no-store" },
    );
    await site.holder([]);
    site.origin.files.set("/unlisted.mp4", film);
    site.origin.faults.set("/unlisted.mp4", { stallAfterBytes: MIB, times: 1 });
    const page = await site.visit("/index.html");
    await waitFor(() => page.evaluate("document.querySelector('video').readyState > 0"));
    await page.evaluate(
      `video = document.querySelector('[src$="${name}"]'), video.play().then(() => video.pause())`,
    );
    // Browsers stop an idle Service Worker, which has saved its players by then.
    await waitFor(async () => (await records({ page })).includes(PLAYERS));
    const session = await page.createCDPSession();
    await session.send("ServiceWorker.enable");
    const after = async (action: string, state: string) => {
      await session.send("ServiceWorker.stopAllWorkers");
      await page.evaluate(action);
      assert.equal(
        await waitFor(() => page.evaluate(`video.error?.message ?? (${state})`), { seconds: 60 }),
        true,
      );
    };
    await after("video.currentTime = 17, video.play()", "video.ended");
    await after("video.load(), video.play()", "video.currentTime > 0.2");
    // The Service Worker sends no request in a third party's name.
    for (const { headers } of site.origin.log.requests("/unlisted.mp4"))
      assert.equal(headers["sec-fetch-dest"], "video");
  });

const MODULE = `window.seen = "${"x".repeat(20_000)}".length`;

for (const browser of ["Chromium", "Firefox"])
  test(`${browser}: a script and a video still load from a CDN that the Service Worker's connect-src forbids`, async (t) => {
    const site = await openPreparedSite(
      t,
      {
        "empty.html": HEAD,
        "module.html": `${HEAD}<script type="module" src="CDN/app.js"></script>`,
        "index.html": HEAD + PLAYER,
        "app.js": MODULE,
        [FILM.slice(1)]: mediaOf(t, "front.mp4"),
      },
      {
        hasCdn: true,
        browser: browser === "Firefox" ? await firefox() : undefined,
        pageHeaders: { "Content-Security-Policy": "connect-src 'self' ws:" },
      },
    );
    await site.holder(["/app.js", FILM]);
    const first = await site.visit("/empty.html");
    await waitFor(() =>
      first.evaluate("window.Rivulet?.current?.stats.peers.length > 0 && Rivulet.controlled"),
    );
    assert.equal(await seenBy(await site.visit("/module.html", first.browserContext())), 20_000);
    assert.equal(typeof (await seenBy(await site.visit("/index.html", first.browserContext()))), "number");
  });

test("the next page's module on a CDN is prefetched from a peer, and only probed", async (t) => {
  const site = await openPreparedSite(
    t,
    {
      "empty.html": HEAD,
      "index.html": `${HEAD}<script type="module" src="CDN/both.js"></script><a href="/next.html">Next</a>`,
      "both.js": `// ${"y".repeat(20_000)}`,
      "next.html": `${HEAD}<script type="module" src="CDN/both.js"></script><script type="module" src="CDN/app.js"></script>`,
      "app.js": MODULE,
    },
    { hasCdn: true, compress: true },
  );
  await site.holder(["/app.js", "/both.js"]);
  const page = await site.visit("/index.html");
  await waitFor(() => page.evaluate("window.Rivulet?.current?.stats.prefetchedBytes >= 20000"));
  await waitFor(() => page.evaluate("Rivulet.controlled"));
  site.setPace("/app.js", (request) => (isValidation(request) ? undefined : HELD));
  assert.equal(await seenBy(await site.visit("/next.html", page.browserContext())), 20_000);
  // The HTTP cache has what the first page has loaded.
  assert.deepEqual(site.origin.log.requests("/both.js"), []);
  assert.deepEqual(
    site.origin.log.requests("/app.js").map(({ bytes }) => bytes),
    [1],
  );
});

const STREAMING = `${HEAD}<script>
  fetch("CDN/model.bin").then(async ({ body }) => {
    let length = 0;
    for await (const chunk of body) length += chunk.length;
    window.seen = length;
  });
</script>`;

test("a visitor who is alone keeps a file of a CDN without an engine, and seeds it when a peer comes", async (t) => {
  const site = await openPreparedSite(
    t,
    { "index.html": STREAMING, "model.bin": bytesOf(LARGE_BYTES) },
    { hasCdn: true },
  );
  const first = await site.visit("/index.html");
  await seenBy(first);
  await waitForStats({ page: first }, ({ tracker }) => tracker === "up");
  const scripts =
    'performance.getEntriesByType("resource").filter(({ name }) => name.includes("rivulet-site")).length';
  assert.equal(await first.evaluate(scripts), 0);
  site.stall(["/model.bin"]);
  assert.equal(await seenBy(await site.visit("/index.html")), LARGE_BYTES);
  assert.equal(site.origin.log.requests("/model.bin").filter(({ bytes }) => bytes > 1).length, 1);
});

test("a visitor who is alone seeds a CDN's module that the browser has compiled", async (t) => {
  const html = `${HEAD}<script>WebAssembly.compileStreaming(fetch("CDN/a.wasm")).then(() => (window.seen = true))</script>`;
  const site = await openPreparedSite(
    t,
    { "index.html": html, "a.wasm": wasmOf(LARGE_BYTES) },
    { hasCdn: true },
  );
  await seenBy(await site.visit("/index.html"));
  site.stall(["/a.wasm"]);
  assert.equal(await seenBy(await site.visit("/index.html")), true);
});

test("a visitor who is alone stores a part of a file that exceeds its quota, and seeds that", async (t) => {
  const [sizeBytes, quotaBytes] = [40 * MIB, 16 * MIB];
  const model = bytesOf(sizeBytes);
  const site = await openPreparedSite(
    t,
    { "index.html": STREAMING, "empty.html": HEAD, "model.bin": model },
    { hasCdn: true, flags: ["--set", `quota-bytes=${quotaBytes}`] },
  );
  const first = await site.visit("/index.html");
  await seenBy(first);
  const lastPiece = createHash("sha256")
    .update(model.subarray(-pieceBytesFor(sizeBytes)))
    .digest("hex");
  await waitFor(async () => (await records({ page: first })).includes(lastPiece), { seconds: 60 });
  await first.goto("about:blank");
  // This page has only what is on disk.
  await site.visit("/empty.html", first.browserContext());
  site.stall(["/model.bin"], sizeBytes - 0.75 * quotaBytes);
  assert.equal(await seenBy(await site.visit("/index.html")), sizeBytes);
});
