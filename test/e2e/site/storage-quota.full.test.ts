import { type TestContext, test } from "node:test";
import type { Page } from "puppeteer-core";
import { MIB } from "#sdk/base/bytes.ts";
import { bytesOf } from "#test/support/client/sample.ts";
import { FAKE_DEVICE_PREFERENCES, launchFirefox } from "#test/support/firefox.ts";
import { waitFor } from "#test/support/wait-for.ts";
import { HEAD, openPreparedSite } from "./support/first-visit.ts";
import { HELD, isValidation } from "./support/held-requests.ts";

/* A site keeps its own copy of a model, in a quota that has room for one copy. */

const MODEL = bytesOf(12 * MIB);
const QUOTA_BYTES = 16 * MIB;
/** A site gets a fifth of Firefox's limit, which is in KiB. */
const FIREFOX = {
  ...FAKE_DEVICE_PREFERENCES,
  "dom.quotaManager.temporaryStorage.fixedLimit": (5 * QUOTA_BYTES) / 1024,
};

const PAGE = `${HEAD}<script>window.loading = fetch("/model.bin").then(async (response) => { window.model = await response.arrayBuffer(); })</script>`;

const KEEP = {
  "the Cache API": `caches.open("site").then((cache) => cache.put("/model", new Response(model)))`,
  IndexedDB: `new Promise((resolve, reject) => {
    const opening = indexedDB.open("site");
    opening.onupgradeneeded = () => opening.result.createObjectStore("models");
    opening.onsuccess = () => {
      const transaction = opening.result.transaction("models", "readwrite");
      transaction.objectStore("models").put(model, "model");
      transaction.oncomplete = () => resolve();
      transaction.onabort = () => reject(transaction.error);
    };
  })`,
  OPFS: `navigator.storage.getDirectory()
    .then((folder) => folder.getFileHandle("model", { create: true }))
    .then((file) => file.createWritable())
    .then((writable) => writable.write(model).then(() => writable.close()))`,
};

async function openSite(t: TestContext, isFirefox: boolean) {
  const firefox = isFirefox ? await launchFirefox(FIREFOX) : undefined;
  const site = await openPreparedSite(t, { "empty.html": HEAD, "index.html": PAGE, "model.bin": MODEL });
  t.after(() => firefox?.close());
  return { ...site, profile: firefox?.browser.defaultBrowserContext() ?? site.profile };
}

async function limitQuota(page: Page): Promise<void> {
  const session = await page.createCDPSession();
  const { origin } = new URL(page.url());
  await session.send("Storage.overrideQuotaForOrigin", { origin, quotaSize: QUOTA_BYTES });
}

for (const [window, storage, visit, hasPeer] of [
  ["Chromium", "the Cache API", "first", false],
  ["Chromium", "IndexedDB", "later", true],
  ["a private window of Chromium", "OPFS", "first", true],
  ["Firefox", "IndexedDB", "later", false],
] as const)
  test(`in ${window}, on a ${visit} page ${hasPeer ? "with" : "without"} a peer, the site's model fits into ${storage}`, async (t) => {
    const site = await openSite(t, window === "Firefox");
    const holder = hasPeer ? await site.holder(["/model.bin"]) : undefined;
    const plain = await site.visit(
      "/empty.plain.html",
      window.includes("private") ? undefined : site.profile,
    );
    if (window !== "Firefox") await limitQuota(plain);
    const context = plain.browserContext();
    if (visit === "later") {
      const first = await site.visit("/empty.html", context);
      await first.waitForFunction("window.Rivulet");
      await first.evaluate("Rivulet.controlled");
      await first.close();
    }
    const page = await site.visit("/index.html", context);
    await page.evaluate("loading");

    // The site writes last, when Rivulet has seeded all of the model.
    await holder?.close();
    site.setPace("/model.bin", (request) => (isValidation(request) ? undefined : HELD));
    await site.holder(["/model.bin"]);
    await page.evaluate(KEEP[storage]);
    await waitFor(() => site.consoleOf(page).some((line) => line.startsWith("[rivulet] storage-full")));
  });
