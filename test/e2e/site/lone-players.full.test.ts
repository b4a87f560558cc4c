import assert from "node:assert/strict";
import { test } from "node:test";
import type { Page } from "puppeteer-core";
import { MIB } from "#sdk/base/bytes.ts";
import { FAKE_DEVICE_PREFERENCES, launchFirefox } from "#test/support/firefox.ts";
import type { LoggedRequest } from "#test/support/test-origin.ts";
import { waitFor } from "#test/support/wait-for.ts";
import { HEAD, mediaOf, openPreparedSite } from "./support/first-visit.ts";

/** In this order, in one profile. Each has its own page and file, and is compared with `like` without Rivulet. */
const VISITS = [
  { name: "unmarked", attribute: "src", like: "plain", isControlled: false },
  { name: "marked", attribute: "data-rivulet", like: "plain", isControlled: false },
  { name: "unmarked-later", attribute: "src", like: "plain", isControlled: true },
  { name: "marked-later", attribute: "data-rivulet", like: "plain", isControlled: true },
  { name: "cors-later", attribute: "crossorigin src", like: "cors", isControlled: true },
] as const;
const PLAIN = [
  { name: "plain", attribute: "src" },
  { name: "cors", attribute: "crossorigin src" },
] as const;

const SETUPS = [
  ["Chromium", "two hosts"],
  ["Firefox", "one host"],
] as const;

function essenceOf({ method, range, headers, status, bytes }: LoggedRequest) {
  const { origin, "sec-fetch-mode": mode, "sec-fetch-dest": destination } = headers;
  return { method, range, origin, mode, destination, status, bytes };
}

const BUFFERED_TO = "video.buffered.length > 0 && video.buffered.end(video.buffered.length - 1)";

const until = (page: Page, state: string) =>
  waitFor(() => page.evaluate(`video.error?.message ?? (${state} || ${JSON.stringify(state)})`), {
    until: (seen) => seen === true,
    seconds: 30,
  });

for (const [browser, hosts] of SETUPS)
  test(`${browser}, on ${hosts}: a lone visitor's film, seek and return leave the plain page's log`, async (t) => {
    const firefox = browser === "Firefox" ? await launchFirefox(FAKE_DEVICE_PREFERENCES) : undefined;
    t.after(() => firefox?.close());
    const hasCdn = hosts === "two hosts";
    const names = [...PLAIN, ...VISITS].flatMap((one) => [one, { ...one, name: `${one.name}-seek` }]);
    const files = names.flatMap(({ name, attribute }): [string, string | Uint8Array][] => [
      [`${name}.mp4`, mediaOf(t, "front.mp4")],
      [
        `${name}.html`,
        `${HEAD}<video id="video" ${attribute}="${hasCdn ? "CDN" : ""}/${name}.mp4" preload="auto" muted>`,
      ],
    ]);
    const site = await openPreparedSite(
      t,
      { ...Object.fromEntries(files), "empty.html": HEAD },
      { hasCdn, browser: firefox?.browser, flags: ["--include", "*.html"] },
    );
    const { log, faults } = site.origin;
    const profile = firefox?.browser.defaultBrowserContext() ?? site.profile;

    const watchTwice = async (path: string, file: string) => {
      for (const _ of ["first", "return"]) {
        const page = await site.visit(path, profile);
        await until(page, "video.readyState > 0");
        await page.evaluate("video.playbackRate = 16, video.play()");
        await until(page, "video.ended");
        await page.close();
      }
      return log.requests(file).map(essenceOf);
    };
    const seek = async (path: string, file: string) => {
      // What the HTTP cache keeps of a cancelled response varies.
      faults.set(file, { headers: { "Cache-Control": "no-store" }, stallAfterBytes: MIB });
      const page = await site.visit(path, profile);
      await until(page, `${BUFFERED_TO} > 2`);
      // Browsers stop an idle Service Worker, so a seek often has to start it.
      if (!firefox) {
        const session = await page.createCDPSession();
        await session.send("ServiceWorker.enable");
        await session.send("ServiceWorker.stopAllWorkers");
      }
      await page.evaluate("video.currentTime = 12");
      await until(page, `!video.seeking && ${BUFFERED_TO} > 14`);
      await page.close();
      // Chromium may go on to fill the gap, also without Rivulet. Its own requests are all alike, and have no end.
      const requests = await waitFor(
        () => log.requests(file).map((one) => ({ ...essenceOf(one), bytes: undefined })),
        { until: (seen) => seen.every(({ status }) => status !== 0) },
      );
      const kinds = requests.map((one) => JSON.stringify({ ...one, range: one.range?.replace(/=\d+/, "=") }));
      return { first: requests.slice(0, 2), kinds: new Set(kinds) };
    };
    const logOf = async (name: string, suffix = ".html") => ({
      watched: await watchTwice(`/${name}${suffix}`, `/${name}.mp4`),
      sought: await seek(`/${name}-seek${suffix}`, `/${name}-seek.mp4`),
    });

    const plain = new Map<string, unknown>();
    for (const { name, like, isControlled } of VISITS) {
      if (!plain.has(like)) plain.set(like, await logOf(like, ".plain.html"));
      if (isControlled) {
        const page = await site.visit("/empty.html", profile);
        await waitFor(() =>
          page.evaluate("window.Rivulet?.controlled.then(() => navigator.serviceWorker.controller !== null)"),
        );
        await page.close();
      }
      await t.test(name, async () => assert.deepEqual(await logOf(name), plain.get(like)));
    }
  });
