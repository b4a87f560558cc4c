import assert from "node:assert/strict";
import { readFileSync, rmSync, statSync, writeFileSync } from "node:fs";
import type { IncomingMessage } from "node:http";
import { join } from "node:path";
import { type TestContext, test } from "node:test";
import type { Page } from "puppeteer-core";
import { KIB, MIB } from "#sdk/base/bytes.ts";
import { casesOf, fullTest } from "#test/support/full.ts";
import { waitFor } from "#test/support/wait-for.ts";
import {
  type BrowserName,
  HEAD,
  type MediaName,
  mediaOf,
  openPreparedSite,
  sharedFirefox,
} from "./support/first-visit.ts";
import { HELD, isValidation } from "./support/held-requests.ts";

const firefox = sharedFirefox();

const RECORDER = `<script>
  window.events = [];
  window.stored = {};
  const count = ({ path, bytes }) => (stored[path] = (stored[path] ?? 0) + bytes);
  addEventListener("load", () => window.Rivulet?.current?.on("piece", count));
  for (const type of ["loadstart", "abort", "emptied", "loadedmetadata", "error"])
    addEventListener(type, ({ target }) => target.play && events.push(type), true);
</script>`;

const PLAYERS = [
  ["front.mp4", '<video data-rivulet="/front.mp4" autoplay muted></video>'],
  ["film.webm", '<video controls muted><source data-rivulet="/film.webm" type="video/webm"></video>'],
] as const;

const ON_CDN = [
  ["front.mp4", '<video data-rivulet="CDN/front.mp4" autoplay muted></video>'],
  ["back.mp4", '<video autoplay muted crossorigin><source data-rivulet="CDN/back.mp4"></video>'],
  ["sound.wav", '<audio data-rivulet="CDN/sound.wav" controls muted></audio>'],
] as const;

const UNMARKED = [
  ["front.mp4", '<video src="/front.mp4" autoplay muted></video>'],
  ["front.mp4", '<video src="CDN/front.mp4" autoplay muted crossorigin></video>'],
] as const;

/** An index at a file's end is smaller. */
const END_BYTES = 128 * KIB;

const PLAYER = 'document.querySelector("video, audio")';

/** Plays at eight times the speed, by autoplay or as after a click, up to this position. */
async function watch(page: Page, seconds: number): Promise<void> {
  await waitFor(() => page.evaluate(`${PLAYER}.readyState > 0`), { seconds: 60 });
  await page.evaluate(`${PLAYER}.playbackRate = 8, ${PLAYER}.autoplay || ${PLAYER}.play()`);
  await waitFor(() => page.evaluate(`${PLAYER}.error?.message ?? ${PLAYER}.currentTime >= ${seconds}`), {
    until: (seen) => seen === true,
    seconds: 60,
  });
}

/** The first byte that a request asks for. */
const startOf = ({ headers }: Pick<IncomingMessage, "headers">) =>
  Number(/^bytes=(\d+)/.exec(headers.range ?? "")?.[1] ?? 0);

/** Each of the origin's responses stops after this. */
const SENT_BYTES = 1.25 * MIB;

type Site = Awaited<ReturnType<typeof openPreparedSite>>;

async function openSite(t: TestContext, browser: BrowserName, name: MediaName, html: string): Promise<Site> {
  const files = { "index.html": HEAD + RECORDER + html, "empty.html": HEAD, [name]: mediaOf(t, name) };
  return openPreparedSite(t, files, {
    browser: browser === "Firefox" ? await firefox() : undefined,
    hasCdn: html.includes("CDN"),
  });
}

/** From now on the origin responds only for the file's two ends, where a player begins. The rest has to come from a peer. */
function limitOrigin(site: Site, path: string): void {
  const { size } = statSync(join(site.folder, path));
  site.origin.faults.set(path, { stallAfterBytes: SENT_BYTES });
  site.setPace(path, (request) => {
    const start = startOf(request);
    return isValidation(request) || start <= SENT_BYTES || start > size - END_BYTES ? undefined : HELD;
  });
}

function untilStored(site: Site, page: Page, name: MediaName): Promise<unknown> {
  const { size } = statSync(join(site.folder, name));
  return waitFor(() => page.evaluate(`stored["${name}"]`), { until: (bytes) => bytes === size });
}

/** A visitor whose first page, without a player, has had a peer. */
async function secondPage(site: Site): Promise<Page> {
  const page = await site.visit("/empty.html");
  await waitFor(() => page.evaluate("navigator.serviceWorker.controller && window.Rivulet?.current?.state"));
  await waitFor(() => page.evaluate("Rivulet.current.stats.peers.length > 0 && Rivulet.controlled"));
  await page.goto(page.url().replace("empty", "index"), { waitUntil: "domcontentloaded" });
  return page;
}

const CASES = [
  ...ON_CDN.map((player) => ["Chromium", ...player] as const),
  ["Chromium", ...PLAYERS[1]],
  ["Firefox", ...ON_CDN[1]],
] as const;

for (const [browser, name, html] of casesOf(CASES))
  test(`${browser}: on a first visit, ${html} plays on from a peer, and starts once`, async (t) => {
    const site = await openSite(t, browser, name, html);
    await site.holder([`/${name}`]);
    limitOrigin(site, `/${name}`);
    const page = await site.visit("/index.html");
    await watch(page, 17);
    assert.deepEqual(await page.evaluate("events.slice(events.indexOf('loadedmetadata'))"), [
      "loadedmetadata",
    ]);
    const names = ["autoplay", "crossorigin", "preload"];
    assert.deepEqual(
      await page.evaluate(`${JSON.stringify(names)}.filter((name) => ${PLAYER}.hasAttribute(name))`),
      names.filter((name) => html.includes(name)),
    );
    assert.deepEqual(site.complaints(), []);
  });

for (const [browser, name, html] of [
  ["Chromium", ...UNMARKED[1]],
  ["Firefox", ...UNMARKED[0]],
] as const)
  fullTest(`${browser}: on a second page, ${html} plays on from a peer`, async (t) => {
    const site = await openSite(t, browser, name, html);
    await site.holder([`/${name}`]);
    limitOrigin(site, `/${name}`);
    const page = await secondPage(site);
    await watch(page, 17);
    assert.deepEqual(await page.evaluate("events"), ["loadstart", "loadedmetadata"]);
  });

for (const [where, html] of [
  ["a first page", UNMARKED[0][1]],
  ["a second page", UNMARKED[1][1].replace(" crossorigin", "")],
] as const)
  fullTest(`on ${where}, ${html} sends its own request, although a peer has the file`, async (t) => {
    const site = await openSite(t, "Chromium", "front.mp4", html);
    await site.holder(["/front.mp4"]);
    site.origin.log.reset();
    await watch(await (where === "a first page" ? site.visit("/index.html") : secondPage(site)), 17);
    assert.deepEqual(
      site.origin.log
        .requests("/front.mp4")
        .map(({ range, headers }) => [range, headers["sec-fetch-dest"], headers["sec-fetch-mode"]]),
      [["bytes=0-", "video", "no-cors"]],
    );
  });

for (const [browser, name, html] of [
  ["Chromium", ...ON_CDN[0]],
  ["Chromium", ...UNMARKED[0]],
  ["Firefox", ...PLAYERS[0]],
] as const)
  fullTest(
    `${browser}: a visitor who watched ${html} alone seeds it, and requests none of it again`,
    async (t) => {
      const site = await openSite(t, browser, name, html);
      const first = await site.visit("/index.html");
      await watch(first, 17);
      site.origin.log.reset();
      const second = await site.visit("/empty.html");
      await untilStored(site, first, name);
      assert.deepEqual(site.origin.log.requests(`/${name}`), []);
      await second.close();
      limitOrigin(site, `/${name}`);
      await watch(await secondPage(site), 17);
    },
  );

fullTest("a visitor who watched a part alone, and has closed the player, seeds that part", async (t) => {
  const site = await openSite(t, "Chromium", "heavy.mp4", PLAYERS[0][1].replace("front", "heavy"));
  site.origin.faults.set("/heavy.mp4", { stallAfterBytes: 8 * MIB });
  const first = await site.visit("/index.html");
  await watch(first, 12);
  await first.evaluate(`${PLAYER}.removeAttribute("src"), ${PLAYER}.load()`);
  limitOrigin(site, "/heavy.mp4");
  await watch(await site.visit("/index.html"), 10);
});

fullTest(
  "a visitor who got a video from a peer, and returns alone, downloads none of it again",
  async (t) => {
    const site = await openSite(t, "Chromium", ...ON_CDN[0]);
    const holder = await site.holder(["/front.mp4"]);
    limitOrigin(site, "/front.mp4");
    const page = await site.visit("/index.html");
    await watch(page, 17);
    await untilStored(site, page, "front.mp4");
    await holder.close();
    await waitFor(() => page.evaluate("Rivulet.current.stats.peers.length === 0"));
    site.origin.log.reset();
    await page.reload({ waitUntil: "domcontentloaded" });
    await watch(page, 17);
    assert.ok(site.origin.log.requests("/front.mp4").every(isValidation));
  },
);

fullTest("a lone visitor's marked player sends its own request, also beside an engine", async (t) => {
  const [name, html] = ON_CDN[0];
  const files = { "index.html": HEAD + html, [name]: mediaOf(t, name) };
  const site = await openPreparedSite(t, files, { hasCdn: true, flags: ["--set", "engine-start=eager"] });
  await watch(await site.visit("/index.html"), 5);
  const [first] = site.origin.log.requests(`/${name}`);
  assert.deepEqual([first?.range, first?.headers["sec-fetch-mode"]], ["bytes=0-", "no-cors"]);
});

for (const script of ["rivulet-early.js", "rivulet-sw.js", "rivulet-site.js"])
  fullTest(`a marked video still plays beside a peer if ${script} is missing`, async (t) => {
    const site = await openSite(t, "Chromium", ...PLAYERS[0]);
    await site.holder([]);
    rmSync(join(site.folder, script));
    await watch(await site.visit("/index.html"), 9);
  });

fullTest(
  "a page that 0.6.0 has prepared plays its unmarked video, and shares it as a second page",
  async (t) => {
    const early =
      '<script src="/rivulet-early.js" data-files="/front.mp4" data-worker="/rivulet-sw.js" data-manifest="/rivulet.json"></script>';
    const site = await openSite(t, "Chromium", ...UNMARKED[0]);
    const index = join(site.folder, "index.html");
    writeFileSync(index, readFileSync(index, "utf8").replace("<script", `${early}<script`));
    await site.holder(["/front.mp4"]);
    await watch(await site.visit("/index.html"), 17);
    limitOrigin(site, "/front.mp4");
    await watch(await secondPage(site), 17);
  },
);
