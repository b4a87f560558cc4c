import assert from "node:assert/strict";
import { rmSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import type { Page } from "puppeteer-core";
import { casesOf, fullTest } from "#test/support/full.ts";
import { waitFor } from "#test/support/wait-for.ts";
import { type BrowserName, HEAD, mediaOf, openPreparedSite } from "./support/first-visit.ts";

const BROWSERS: readonly BrowserName[] = ["Chromium", "Firefox"];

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

const PLAYER = 'document.querySelector("video, audio")';

/** Plays at six times the speed, by autoplay or as after a click, up to this position. */
async function watch(page: Page, seconds: number): Promise<void> {
  await waitFor(() => page.evaluate(`${PLAYER}.readyState > 0`), { seconds: 60 });
  await page.evaluate(`${PLAYER}.playbackRate = 6, ${PLAYER}.autoplay || ${PLAYER}.play()`);
  await waitFor(() => page.evaluate(`${PLAYER}.error?.message ?? ${PLAYER}.currentTime >= ${seconds}`), {
    until: (seen) => seen === true,
    seconds: 60,
  });
}

for (const browser of casesOf(BROWSERS))
  for (const [name, html] of casesOf(PLAYERS))
    test(`${browser}: on a first visit, ${html} plays mostly from a peer, and starts once`, async (t) => {
      const path = `/${name}`;
      const files = { "index.html": HEAD + RECORDER + html, "empty.html": HEAD, [name]: mediaOf(t, name) };
      const site = await openPreparedSite(t, files, { browser });
      await site.holder([path]);
      site.slowDown([path], 30);
      const page = await site.visit("/index.html");
      await watch(page, 39);
      t.diagnostic(`${site.origin.log.copies(path).toFixed(2)} copies`);
      assert.ok(site.origin.log.copies(path) <= 0.4, `${site.origin.log.copies(path)} copies`);
      if (!html.includes("data-rivulet"))
        assert.deepEqual(await page.evaluate("events"), ["loadstart", "loadedmetadata"]);
      else
        assert.deepEqual(await page.evaluate("events.slice(events.indexOf('loadedmetadata'))"), [
          "loadedmetadata",
        ]);
      const { autoplay, preload } = (await page.evaluate(
        `({ autoplay: ${PLAYER}.hasAttribute("autoplay"), preload: ${PLAYER}.getAttribute("preload") })`,
      )) as Record<string, unknown>;
      assert.deepEqual([autoplay, preload], [html.includes("autoplay"), null]);
      assert.deepEqual(site.complaints(), []);
    });

for (const browser of BROWSERS)
  for (const [name, html] of [PLAYERS[0], PLAYERS[5]])
    fullTest(`${browser}: a visitor who watched a part of ${html} alone seeds that part`, async (t) => {
      const path = `/${name}`;
      const site = await openPreparedSite(
        t,
        { "index.html": HEAD + html, [name]: mediaOf(t, name) },
        { browser },
      );
      const close = `${PLAYER}.removeAttribute("src"), ${PLAYER}.load()`;
      site.slowDown([path], 8);
      const first = await site.visit("/index.html");
      await watch(first, 25);
      await first.evaluate(close);
      const firstBytes = site.origin.log.bytes(path);
      site.slowDown([path], 30);
      const second = await site.visit("/index.html");
      await watch(second, 22);
      await second.evaluate(close);
      t.diagnostic(`${firstBytes}, then ${site.origin.log.bytes(path)} bytes`);
      assert.ok(site.origin.log.bytes(path) < 0.6 * firstBytes);
    });

for (const browser of BROWSERS)
  fullTest(`${browser}: a lone visitor's second visit downloads no video again`, async (t) => {
    const [name, html] = PLAYERS[0];
    const site = await openPreparedSite(
      t,
      { "index.html": HEAD + html, [name]: mediaOf(t, name) },
      { browser },
    );
    site.slowDown([`/${name}`], 4);
    const first = await site.visit("/index.html", site.profile);
    await watch(first, 39);
    assert.ok(site.origin.log.copies(`/${name}`) <= 1.01);
    await first.goto("about:blank");
    site.origin.log.reset();
    await watch(await site.visit("/index.html", site.profile), 39);
    assert.ok(site.origin.log.bytes(`/${name}`) <= 10, `${site.origin.log.bytes(`/${name}`)} bytes`);
  });

for (const script of ["rivulet-early.js", "rivulet-sw.js", "rivulet.js"])
  fullTest(`a video still plays if ${script} is missing`, async (t) => {
    const [name, html] = PLAYERS[0];
    const site = await openPreparedSite(t, { "index.html": HEAD + html, [name]: mediaOf(t, name) });
    rmSync(join(site.folder, script));
    await watch(await site.visit("/index.html"), 20);
  });
