import assert from "node:assert/strict";
import { test } from "node:test";
import type { Status } from "#sdk/cli/check/checklist.ts";
import { CheckedSite, noise, type SiteOptions } from "#test/support/cli/check-stage.ts";
import { casesOf } from "#test/support/full.ts";

type Case = readonly [site: string, Status, says: RegExp, make: (site: CheckedSite) => unknown, SiteOptions?];

const nothing = () => {};
const edit = (from: string, to: string) => (site: CheckedSite) => site.edit("/index.html", from, to);
const attribute = (name: string, value: string) => (site: CheckedSite) => site.attribute(name, value);
const unlink = edit('href="/gallery"', "");
const routes = (json: string) => (site: CheckedSite) => site.edit("/rivulet.json", /"routes".*/, json);

const GAME: SiteOptions = {
  files: {
    "game.data": noise("game", 5 * 1024 * 1024),
    "index.html":
      '<!doctype html><title>x</title><a href="/gallery">x</a><script>fetch("game.data")</script>',
  },
};

// biome-ignore format: one site on a line
const CASES: readonly Case[] = [
  ["a link to a page with one more image", "ok", /First page: nothing.*Next page: up to 307 kB, for \/gallery/, nothing],
  ["no links", "warning", /do not wait for peers.*No link/, unlink],
  ["a large file that no tag names", "warning", /\/game\.data \(5\.2\d* MB\).*rivulet-early\.js.*data-files/, (site) => { unlink(site); site.edit("/index.html", /<script[^>]*rivulet-early.*?<\/script>/s, ""); }, GAME],
  ["a large file that prepare has found", "ok", /First page: up to 5.*a Web Worker or/, unlink, GAME],
  ["a plain player", "warning", /requests \/game\.data too early.*<video data-rivulet="game\.data">/, edit('<a href="/gallery">', '<video src="game.data"></video><a>'), GAME],
  ["a preload", "ok", /First page: nothing.*\/game\.data too early/, edit("<a ", '<link rel="preload" href="game.data"><a '), GAME],
  ["a marked player", "ok", /First page: up to 5[^:]*files\. Next/, edit("<a ", '<video><source data-rivulet="game.data"></video><a '), GAME],
  ["no Service Worker", "warning", /Next page: nothing\. No data-worker/, attribute("data-worker", "off")],
  ["a split manifest", "ok", /up to 307 kB/, nothing, { prepare: ["--split"] }],
  ["excluded links", "warning", /No link/, edit("<body", '<body data-rivulet-prefetch="off"')],
  ["prefetching off", "warning", /turns prefetching off/, attribute("data-prefetch-bytes", "0")],
  ["a small budget", "warning", /Raise data-prefetch-bytes/, attribute("data-prefetch-bytes", "1000")],
  ["uploads off", "warning", /do not upload/, attribute("data-upload", "off")],
  ["negotiated images", "warning", /bypasses its files.*Remove those headers/, (site) => site.headers("/alps.jpg", { Vary: "Accept" })],
  ["a manifest without routes", "warning", /no routes/, routes("")],
  ["malformed routes", "failed", /routes are malformed/, routes('"routes": {"files": [], "rows": [null]},')],
  ["a missing route table", "failed", /rivulet-parts with/, routes(`"routes": [{"from": "", "id": "${"0".repeat(64)}"}],`)],
  ["an app shell", "ok", /up to 307 kB.*all lazy routes/, routes('"routes": {"files": ["alps.jpg"], "rows": [["*", [], [0]]]},')],
  ["named files", "ok", /up to 700 kB.*for data-prefetch/, attribute("data-prefetch", "*.bin")],
  ["less to prefetch than the scripts cost", "warning", /No net saving.*up to 6\d\b/, (site) => { unlink(site); site.attribute("data-prefetch", "/data/"); }, { origin: { compress: true } }],
  ["a marked download", "ok", /First page: up to 700 kB/, edit(" download", " download data-rivulet")],
  ["a marked image that does not wait", "ok", /First page: nothing/, edit("<img src", "<img data-rivulet")],
  ["a marked image that waits", "ok", /First page: up to 70\.0 kB/, (site) => { edit("<img src", "<img data-rivulet")(site); site.attribute("data-patience-ms", "3000"); }],
];

for (const [name, expected, says, make, options] of casesOf(CASES, 6))
  test(`the savings of a site with ${name}: ${expected}`, async (t) => {
    const site = await CheckedSite.start(t, options);
    await make(site);
    const { results, output } = await site.check("--skip", "transfer");
    const { status, message, fix } = results.get("savings") ?? {};
    assert.equal(status, expected, output);
    assert.match(`${message} ${fix}`, says);
  });
