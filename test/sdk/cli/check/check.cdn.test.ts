import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import { CheckedSite, noise, type SiteOptions } from "#test/support/cli/check-stage.ts";
import { casesOf } from "#test/support/full.ts";
import type { TestOrigin } from "#test/support/test-origin.ts";

/** Replaced by each site's own CDN. */
const CDN = "http://127.0.0.1:9";
const LOAD = `fetch("${CDN}/game.data")`;
const GAME: SiteOptions = {
  prepare: ["--cdn", CDN],
  files: {
    "game.data": noise("game", 4 * 1024 * 1024),
    "index.html": `<!doctype html><title>x</title><script>${LOAD}</script><a href="/gallery">x</a>`,
  },
};

async function start(t: TestContext): Promise<[CheckedSite, TestOrigin]> {
  const site = await CheckedSite.start(t, GAME);
  const cdn = await site.cdn({
    cors: false,
    headers: { "Access-Control-Allow-Origin": "*", Vary: "Cookie" },
  });
  site.put("/index.html", site.text("/index.html").replaceAll(CDN, cdn.url));
  return [site, cdn];
}

type Make = (site: CheckedSite, cdn: TestOrigin) => unknown;
type Case = readonly [name: string, problems: readonly string[], says: RegExp, make: Make];

const onCdn =
  (fault: Parameters<TestOrigin["faults"]["set"]>[1]): Make =>
  (_, cdn) =>
    cdn.faults.set("/game.data", fault);
const add =
  (html: string): Make =>
  (site, cdn) =>
    site.edit("/index.html", "<a ", `${html.replaceAll("CDN", cdn.url)}<a `);
const computed: Make = (site, cdn) =>
  site.edit("/index.html", `"${cdn.url}/game.data"`, 'host + "game.data"');
const ungiven: Make = (site) => site.attribute("data-mirrors", undefined);
const inScript: Make = (site, cdn) => {
  site.put("/app.js", LOAD.replace(CDN, cdn.url));
  site.edit("/index.html", /<script>fetch.*?<\/script>/, '<script src="/app.js"></script>');
};
const withoutCors: Make = async (site, cdn) => {
  const other = await site.cdn({ cors: false });
  site.put("/index.html", site.text("/index.html").replaceAll(cdn.url, other.url));
};
const redirect: Make = (site, cdn) => {
  cdn.files.set("/moved.data", cdn.files.get("/game.data") as Uint8Array);
  onCdn({ status: 302, headers: { Location: "/moved.data", "Access-Control-Allow-Origin": "*" } })(site, cdn);
};
const all =
  (...steps: Make[]): Make =>
  (site, cdn) =>
    steps.map((step) => step(site, cdn));

// biome-ignore format: one site on a line
const CASES: readonly Case[] = [
  ["alone has the large file", [], /1 on a mirror.*First page: up to 4\.\d+ MB/s, (site) => site.origin.files.delete("/game.data")],
  ["was not given, and that a script names", ["warning savings"], /game\.data.*First page: nothing.*--cdn http:\/\/127\.0\.0\.1:\d+\/ /, all(ungiven, inScript)],
  ["has another version", ["failed staleness"], /Other bytes.*http:\S+\/game\.data/, (_, cdn) => cdn.files.set("/game.data", noise("old", 300_000))],
  ["redirects", ["warning caching", "warning savings"], /that redirect: http:\S+\/game\.data.*First page: nothing/s, redirect],
  ["needs cookies", ["warning staleness", "warning savings"], /without cookies.*First page: nothing/s, onCdn({ status: 403 })],
  ["sends no CORS headers", ["failed cors"], /the CDN's files without Access-Control-Allow-Origin/, withoutCors],
  ["the page's CSP blocks", ["failed csp"], /blocks the CDN's files.*Add http:\S+ to connect-src/, (site) => site.csp("connect-src 'self' SIGNAL")],
  ["the Service Worker's CSP blocks", ["failed csp"], /rivulet-sw\.js blocks the CDN's files/, (site) => site.headers("/rivulet-sw.js", { "Content-Security-Policy": "default-src 'self'" })],
  ["sends private files", ["warning caching", "warning savings"], /private.*First page: nothing/s, onCdn({ headers: { "Cache-Control": "private" } })],
  ["got the file after the manifest", ["warning caching", "warning savings"], /newer than the manifest.*First page: nothing/s, onCdn({ headers: { "Last-Modified": "Fri, 01 Jan 2100 00:00:00 GMT" } })],
  ["lacks a file that the page names there", ["failed staleness"], /HTTP 404: http:\S+\/game\.data/, onCdn({ status: 404 })],
  ["needs cookies, at a computed URL", ["warning staleness", "warning savings"], /First page: nothing/, all(computed, onCdn({ status: 401 }))],
  ["alone has a file with a computed URL", [], /First page: up to 4/, all(computed, (site) => site.origin.files.delete("/game.data"))],
  ["has the file under another path", ["warning staleness", "warning savings"], /First page: nothing.*same paths/, (site) => { site.edit("/rivulet.json", '"game.data"', '"game/game.data"'); site.put("/game/game.data", site.origin.files.get("/game.data") as Uint8Array); site.edit("/index.html", 'data-files="/game', 'data-files="/game/game'); }],
  ["was not given, and alone has the file", ["failed staleness"], /HTTP 404.*--cdn http/, all(ungiven, (site) => site.origin.files.delete("/game.data"))],
  ["is empty", ["warning staleness"], /None of the sampled files is on the mirror/, all(computed, (_, cdn) => cdn.files.clear())],
  ["serves images with crossorigin", [], /Next page: up to 307 kB/, add('<img crossorigin src="CDN/photo.jpg">')],
  ["serves images without crossorigin", [], /Next page: nothing/, add('<img src="CDN/photo.jpg">')],
  ["serves no images", [], /Next page: up to 307 kB/, add('<img src="/photo.jpg">')],
  ["serves a download", [], /First page: up to 4\.[12]\d* MB/, add('<a download data-rivulet href="CDN/big.bin">x</a>')],
  ["was not given, and that serves images", ["warning manifest", "warning savings"], /Next page: nothing\. Pages load/, all(ungiven, add('<img crossorigin src="CDN/photo.jpg">'))],
];

for (const [name, expected, says, make] of casesOf(CASES, 4))
  test(`a CDN that ${name}: ${expected.join(", ") || "ok"}`, async (t) => {
    const [site, cdn] = await start(t);
    await make(site, cdn);
    const { problems, output } = await site.check("--skip", "transfer");
    assert.deepEqual(problems, expected, output);
    assert.match(output, says);
  });
