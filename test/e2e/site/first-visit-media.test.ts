import assert from "node:assert/strict";
import { rmSync, statSync } from "node:fs";
import type { IncomingMessage } from "node:http";
import { join } from "node:path";
import { test } from "node:test";
import type { Page } from "puppeteer-core";
import { KIB, MIB } from "#sdk/base/bytes.ts";
import { deferred } from "#sdk/platform/timers.ts";
import { casesOf, fullTest } from "#test/support/full.ts";
import { Pace } from "#test/support/test-origin-pace.ts";
import { waitFor } from "#test/support/wait-for.ts";
import { type BrowserName, HEAD, mediaOf, openPreparedSite, sharedFirefox } from "./support/first-visit.ts";
import { HELD, isProbe } from "./support/held-requests.ts";

const firefox = sharedFirefox();

const RECORDER = `<script>
  window.events = [];
  for (const type of ["loadstart", "abort", "emptied", "loadedmetadata", "error"])
    addEventListener(type, ({ target }) => target.play && events.push(type), true);
</script>`;

const PLAYERS = [
  ["front.mp4", '<video src="/front.mp4" autoplay muted></video>'],
  ["back.mp4", '<video autoplay muted><source src="/back.mp4" type="video/mp4"></video>'],
  ["film.webm", '<video controls muted><source src="/film.webm"></video>'],
  ["back.mp4", '<video src="/back.mp4" controls muted></video>'],
  ["sound.wav", '<audio src="/sound.wav" controls muted></audio>'],
  ["front.mp4", '<video data-rivulet="/front.mp4" autoplay muted></video>'],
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

/** The Service Worker requests 2 MiB at a time for a player that is playing, and 1 MiB after a seek. */
function isContinuation(request: IncomingMessage): boolean {
  const last = Number(/-(\d+)$/.exec(request.headers.range ?? "")?.[1]);
  return last + 1 - startOf(request) >= 2 * MIB;
}

const browserOf = (name: BrowserName) => (name === "Firefox" ? firefox() : undefined);

/**
 * Opens the page beside a peer. The origin responds only for the file's two ends, where a player begins, and sends those
 * once the page has its peer. Everything between them has to come from that peer.
 */
async function visitBesidePeer(
  site: Awaited<ReturnType<typeof openPreparedSite>>,
  path: string,
): Promise<Page> {
  const { size } = statSync(join(site.folder, path));
  const connected = deferred();
  const afterConnection = Object.assign(new Pace(0, undefined), { held: connected.promise });
  let lastStart = MIB - 1;
  site.setPace(path, (request) => {
    if (isProbe(request)) return undefined;
    if (isContinuation(request)) return HELD;
    const isAtEnd = startOf(request) > size - END_BYTES;
    // From an index at the end, a player may also seek back to the byte after it.
    if (isAtEnd) lastStart = Math.max(lastStart, MIB);
    // A player that has loaded only metadata resumes in the first MiB. As after any seek, the origin sends the next MiB.
    if (startOf(request) < MIB) lastStart = Math.max(lastStart, startOf(request) + MIB - 1);
    return isAtEnd || startOf(request) <= lastStart ? afterConnection : HELD;
  });
  const page = await site.visit("/index.html");
  // The first frame waits for the peer here, so the engine must not wait for that frame.
  await waitFor(() => page.evaluate("navigator.serviceWorker.controller && window.Rivulet?.current?.state"));
  await waitFor(() => page.evaluate("Rivulet.current.stats.peers.length > 0 && Rivulet.controlled"));
  connected.resolve();
  return page;
}

const ON_CDN = [
  ["front.mp4", '<video src="CDN/front.mp4" autoplay muted></video>'],
  ["back.mp4", '<video autoplay muted crossorigin><source src="CDN/back.mp4"></video>'],
  ["sound.wav", '<audio controls muted><source src="CDN/sound.wav"></audio>'],
] as const;

const CASES = [
  ...ON_CDN.map((player) => ["Chromium", ...player] as const),
  ...ON_CDN.map((player) => ["Firefox", ...player] as const),
  ...PLAYERS.map((player) => ["Chromium", ...player] as const),
  ["Firefox", ...PLAYERS[0]],
] as const;

for (const [browser, name, html] of casesOf(CASES))
  test(`${browser}: on a first visit, ${html} plays on from a peer, and starts once`, async (t) => {
    const path = `/${name}`;
    const files = { "index.html": HEAD + RECORDER + html, "empty.html": HEAD, [name]: mediaOf(t, name) };
    const site = await openPreparedSite(t, files, {
      browser: await browserOf(browser),
      hasCdn: html.includes("CDN"),
    });
    await site.holder([path]);
    const page = await visitBesidePeer(site, path);
    await watch(page, 17);
    // A starved player seeks more often within what it has, so only the position counts.
    for (const { range, bytes, sizeBytes } of site.origin.log.requests(path)) {
      const start = startOf({ headers: { range } });
      const isAtEnd = start > sizeBytes - END_BYTES;
      assert.ok(bytes <= 1 || isAtEnd || start + bytes <= 3 * MIB, `${bytes} bytes for ${range}`);
    }
    if (!html.includes("data-rivulet"))
      assert.deepEqual(await page.evaluate("events"), ["loadstart", "loadedmetadata"]);
    else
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
  ["Chromium", ...PLAYERS[0]],
  ["Chromium", ...PLAYERS[5]],
  ["Firefox", ...PLAYERS[0]],
  ["Chromium", ...ON_CDN[0]],
] as const)
  fullTest(`${browser}: a visitor who watched a part of ${html} alone seeds that part`, async (t) => {
    const path = `/${name}`;
    const files = { "index.html": HEAD + html, [name]: mediaOf(t, name) };
    const site = await openPreparedSite(t, files, {
      browser: await browserOf(browser),
      hasCdn: html.includes("CDN"),
    });
    site.setPace(path, (request) => (isProbe(request) || startOf(request) < 3.5 * MIB ? undefined : HELD));
    const first = await site.visit("/index.html");
    await watch(first, 11);
    await first.evaluate(`${PLAYER}.removeAttribute("src"), ${PLAYER}.load()`);
    // 2.7 MB into the file.
    await watch(await visitBesidePeer(site, path), 9);
    assert.ok(site.origin.log.bytes(path) <= 2 * MIB, `${site.origin.log.bytes(path)} bytes`);
  });

fullTest("a lone visitor's second visit downloads no video again", async (t) => {
  const [name, html] = PLAYERS[0];
  const site = await openPreparedSite(t, { "index.html": HEAD + html, [name]: mediaOf(t, name) });
  const first = await site.visit("/index.html", site.profile);
  await watch(first, 17);
  assert.ok(site.origin.log.copies(`/${name}`) <= 1.01);
  await first.goto("about:blank");
  site.origin.log.reset();
  const second = await site.visit("/index.html", site.profile);
  await watch(second, 17);
  assert.ok(site.origin.log.bytes(`/${name}`) <= 10, `${site.origin.log.bytes(`/${name}`)} bytes`);
  await Promise.all([first.close(), second.close()]);
});

for (const script of ["rivulet-early.js", "rivulet-sw.js", "rivulet.js"])
  fullTest(`a video still plays if ${script} is missing`, async (t) => {
    const [name, html] = PLAYERS[0];
    const site = await openPreparedSite(t, { "index.html": HEAD + html, [name]: mediaOf(t, name) });
    rmSync(join(site.folder, script));
    await watch(await site.visit("/index.html"), 9);
  });
