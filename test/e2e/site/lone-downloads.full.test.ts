import assert from "node:assert/strict";
import { rm } from "node:fs/promises";
import { join } from "node:path";
import { test } from "node:test";
import type { Page } from "puppeteer-core";
import { bytesOf } from "#test/support/client/sample.ts";
import { FAKE_DEVICE_PREFERENCES, launchFirefox } from "#test/support/firefox.ts";
import type { LoggedRequest } from "#test/support/test-origin.ts";
import { waitFor } from "#test/support/wait-for.ts";
import { clickLink, DownloadFolder, saveTo } from "./support/downloads.ts";
import { HEAD, LARGE_BYTES, openPreparedSite } from "./support/first-visit.ts";
import { isValidation } from "./support/held-requests.ts";

/** In this order, in one profile. Each has its own page and files. `ready`: what its page awaits before it downloads. */
const VISITS = [
  { name: "first", when: "on a first visit", ready: "" },
  { name: "engine", when: "with an engine", ready: "Rivulet.controlled" },
  { name: "later", when: "under an installed Service Worker", ready: "" },
] as const;
const NAMES = ["plain", ...VISITS.map(({ name }) => name)];

const SETUPS = [
  ["Chromium", "two hosts"],
  ["Chromium", "one host"],
  ["Firefox", "two hosts"],
] as const;

/** Without the names and versions of the visit's own page and files. */
function essenceOf({ method, headers, status, bytes }: LoggedRequest) {
  const { range, origin, "sec-fetch-mode": mode, referer } = headers;
  return {
    method,
    range,
    origin,
    mode,
    referer: String(referer).replace(/\w+(\.plain)?\.html$/, ""),
    status,
    bytes,
  };
}

for (const [name, hosts] of SETUPS)
  test(`${name}, on ${hosts}: a lone visitor's downloads leave the plain page's log, but for a probe`, async (t) => {
    const folder = await DownloadFolder.create(t);
    const preferences = { ...FAKE_DEVICE_PREFERENCES, ...folder.firefoxPreferences };
    const firefox = name === "Firefox" ? await launchFirefox(preferences) : undefined;
    t.after(() => firefox?.close());
    const hasCdn = hosts === "two hosts";
    const files = NAMES.flatMap((visit, at): [string, string | Uint8Array][] => [
      [`${visit}.data`, bytesOf(LARGE_BYTES, 2 * at + 1)],
      [`${visit}.zip`, bytesOf(LARGE_BYTES, 2 * at + 2)],
      [
        `${visit}.html`,
        `${HEAD}<body><script>
          const load = () => fetch("${hasCdn ? "CDN" : ""}/${visit}.data").then((response) => response.blob()).then(({ size }) => size);
          if (!${visit === "engine"}) window.loading = load();
        </script>`,
      ],
    ]);
    const site = await openPreparedSite(t, Object.fromEntries(files), {
      hasCdn,
      browser: firefox?.browser,
      flags: ["--include", "*.zip"],
    });
    const { log, url } = site.origin;
    const profile = firefox?.browser.defaultBrowserContext() ?? site.profile;

    const save = async (page: Page, visit: string) => {
      if (!firefox) await saveTo(page, folder);
      await clickLink(page, `href="${hasCdn ? url : ""}/${visit}.zip" download`);
      await folder.saved(`${visit}.zip`);
      await rm(join(folder.path, `${visit}.zip`));
    };
    /** The requests for the script's file and for the link's, of a visit and of its return. */
    const logsOf = async (visit: string, path: string, ready = "") => {
      const logs: Record<string, readonly LoggedRequest[]> = {};
      for (const turn of ["visit", "return"]) {
        log.reset();
        const page = await site.visit(path, profile);
        if (ready)
          await waitFor(() =>
            page.evaluate(
              `window.Rivulet && ${ready}.then(() => navigator.serviceWorker.controller !== null)`,
            ),
          );
        assert.equal(await page.evaluate("window.loading ?? load()"), LARGE_BYTES);
        await save(page, visit);
        await waitFor(() => log.requests().every(({ closed }) => closed));
        await page.close();
        logs[`script's ${turn}`] = log.requests(`/${visit}.data`);
        logs[`link's ${turn}`] = log.requests(`/${visit}.zip`);
      }
      return logs;
    };

    const plain = await logsOf("plain", "/plain.plain.html");
    for (const { name: visit, when, ready } of VISITS)
      for (const [what, requests] of Object.entries(await logsOf(visit, `/${visit}.html`, ready)))
        await t.test(`the ${what} ${when}`, () => {
          const others = requests.filter((request) => !isValidation(request));
          assert.ok(requests.length - others.length <= 1, JSON.stringify(requests.map(essenceOf)));
          // The store may have a file that the HTTP cache has not kept.
          if (what.endsWith("return") && others.length === 0) return;
          assert.deepEqual(others.map(essenceOf), plain[what]?.map(essenceOf));
        });
  });
