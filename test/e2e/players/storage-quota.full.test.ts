import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import type { BrowserContext } from "puppeteer-core";
import { MIB, toHex } from "#sdk/base/bytes.ts";
import { sha256 } from "#sdk/platform/crypto.ts";
import { SEGMENT } from "#sdk/platform/store/indexeddb-records.ts";
import { hashFile } from "#sdk/segments/file-hashes.ts";
import { launchChromium, WITHOUT_GPU } from "../../support/chromium.ts";
import { launchFirefox } from "../../support/firefox.ts";
import type { Viewer } from "../../support/pages/stage.ts";
import { waitForStats } from "../../support/pages/visit.ts";
import { waitFor } from "../../support/wait-for.ts";
import { records } from "./support/browser-storage.ts";
import { numberedSegments, openMappedStage } from "./support/mapped-stage.ts";

/* A site with a `quotaBytes` of 2 GiB, in browsers whose quota is far smaller. */

const QUOTA_BYTES = 16 * MIB;
/** More than a page without an engine holds in memory. */
const SEGMENTS = numberedSegments(Array.from({ length: 28 }, () => MIB));
const ALL = SEGMENTS.map((_, at) => at);

/** A site gets a fifth of Firefox's limit, which is in KiB. */
const FIREFOX = { "dom.quotaManager.temporaryStorage.fixedLimit": (5 * QUOTA_BYTES) / 1024 };
const PRIVATE_FIREFOX = {
  ...FIREFOX,
  "browser.privatebrowsing.autostart": true,
  // With Global Privacy Control, the default there, a page stores nothing for peers.
  "privacy.globalprivacycontrol.pbmode.enabled": false,
};

async function ownContext(
  t: TestContext,
  launching: ReturnType<typeof launchFirefox>,
): Promise<BrowserContext> {
  const { browser, close } = await launching;
  t.after(close);
  return browser.defaultBrowserContext();
}

const WINDOWS = {
  Chromium: (t: TestContext) => ownContext(t, launchChromium({ args: WITHOUT_GPU })),
  "a private window of Chromium": async () => undefined,
  Firefox: (t: TestContext) => ownContext(t, launchFirefox(FIREFOX)),
  "a private window of Firefox": (t: TestContext) => ownContext(t, launchFirefox(PRIVATE_FIREFOX)),
};

async function watching(t: TestContext, window: keyof typeof WINDOWS, hasEngine: boolean) {
  const stage = await openMappedStage(t, SEGMENTS);
  const viewer = await stage.visit(`data-quota-bytes="${2048 * MIB}"`, undefined, await WINDOWS[window](t));
  if (window.endsWith("Chromium")) {
    const session = await viewer.page.createCDPSession();
    await session.send("Storage.overrideQuotaForOrigin", { origin: stage.site.url, quotaSize: QUOTA_BYTES });
  }
  if (hasEngine) {
    await viewer.page.evaluate("Rivulet.current.ready");
    await waitForStats(viewer, ({ tracker }) => tracker === "up");
  }
  return { ...stage, viewer };
}

/** The site stores this many MiB more, one by one. Resolves with how many the browser took. */
function siteWrites({ page }: Viewer, count: number): Promise<number> {
  return page.evaluate(async (count) => {
    const opening = indexedDB.open("site");
    opening.onupgradeneeded = () => opening.result.createObjectStore("data", { autoIncrement: true });
    await new Promise((resolve) => opening.addEventListener("success", resolve));
    for (let written = 0; written < count; written++) {
      const bytes = new Uint8Array(2 ** 20);
      for (let at = 0; at < bytes.length; at += 2 ** 16)
        crypto.getRandomValues(bytes.subarray(at, at + 2 ** 16));
      const transaction = opening.result.transaction("data", "readwrite");
      transaction.objectStore("data").add(bytes);
      const { type } = await new Promise<Event>((resolve) => {
        transaction.oncomplete = transaction.onabort = resolve;
      });
      if (type === "abort") return written;
    }
    return count;
  }, count);
}

/** Waits until the store has this segment, and returns how many it has. */
async function untilStored(viewer: Viewer, number: number): Promise<number> {
  const root = toHex((await hashFile(SEGMENTS[number] ?? assert.fail(), sha256)).root);
  const keys = await waitFor(() => records(viewer), { until: (keys) => keys.includes(SEGMENT + root) });
  return keys.filter((key) => key.startsWith(SEGMENT)).length;
}

for (const [window, hasEngine] of [
  ["Chromium", false],
  ["a private window of Chromium", true],
  ["Firefox", true],
  ["a private window of Firefox", false],
] as const)
  test(`in ${window}, a page ${hasEngine ? "with" : "without"} an engine leaves room for the site's growing data`, async (t) => {
    const { viewer, play, visit, join, playFromPeers } = await watching(t, window, hasEngine);
    await play(viewer, ALL.slice(0, 25), 0);
    t.diagnostic(`${await untilStored(viewer, 24)} MiB stored`);
    assert.equal(await siteWrites(viewer, 6), 6);
    await play(viewer, ALL.slice(25), 0);
    t.diagnostic(`${await untilStored(viewer, 27)} MiB stored`);
    assert.equal(await siteWrites(viewer, 3), 3);
    assert.deepEqual(viewer.console, []);

    // The title's beginning has outlasted the evictions, also those of an engine that starts only now.
    const newcomer = await visit();
    await join(newcomer, 26);
    await untilStored(viewer, 27);
    await playFromPeers(newcomer, [0]);
  });

for (const [window, hasEngine] of [
  ["Chromium", true],
  ["a private window of Chromium", false],
] as const)
  test(`in ${window}, a page ${hasEngine ? "with" : "without"} an engine plays when the site has filled the quota`, async (t) => {
    const { viewer, play } = await watching(t, window, hasEngine);
    assert.ok((await siteWrites(viewer, 17)) < 17);
    await play(viewer, ALL, 0);
    await play(viewer, [0, 27], 0);
    const lines = await waitFor(() => viewer.console, { until: ({ length }) => length > 0 || !hasEngine });
    assert.deepEqual(
      lines.map((line) => line.split(":")[0]),
      hasEngine ? ["[rivulet] storage-full"] : [],
    );
  });
