import assert from "node:assert/strict";
import { readFileSync, truncateSync } from "node:fs";
import { join } from "node:path";
import { type TestContext, test } from "node:test";
import { MIB } from "#sdk/base/bytes.ts";
import { readTagOptions } from "#sdk/cli/prepare/tag-options.ts";
import { plant, runCli } from "#test/support/cli/run-cli.ts";
import { buildWithVite } from "#test/support/vite-app.ts";

const CDN = "https://cdn.example/v2/";
const SIGNAL = "wss://signal.example";
const LARGE = 4 * MIB;

const page = (body: string) => `<!doctype html><title>x</title>${body}`;
const prepare = (folder: string, ...flags: string[]) =>
  runCli(["prepare", folder, "--signal", SIGNAL, ...flags]);
const homeOf = (folder: string) => readFileSync(join(folder, "index.html"), "utf8");

/** @param files the text of each, or the size of a sparse file */
function site(t: TestContext, files: Record<string, string | number>): string {
  const entries = Object.entries(files);
  const folder = plant(t, Object.fromEntries(entries.map(([name, content]) => [name, `${content}`])));
  for (const [name, content] of entries)
    if (typeof content === "number") truncateSync(join(folder, name), content);
  return folder;
}

test("--cdn and --set mirrors= add up to one attribute", () => {
  const cdns = ["https://A.example/my site", "//b.example"];
  assert.equal(
    readTagOptions(SIGNAL, ["mirrors=//b.example/,https://c.example/x"], cdns).get("data-mirrors"),
    "https://a.example/my%20site/ //b.example/ https://c.example/x/",
  );
});

test("--cdn takes the URL of one folder, and its errors quote no secret", () => {
  for (const [text, message] of [
    ["cdn.example", /such as https:\/\/cdn.example\/site\/, not "cdn.example"/],
    ["/static/", /folder's URL/],
    ["ftp://cdn.example/", /folder's URL/],
    ["https://*.example/", /wildcard/],
    ["https://cdn.example/?key=secret", /without a query.*\?…"/],
    ["https://me:secret@cdn.example/", /no user name or password/],
    ["https://a.example/,https://b.example/", /Repeat the flag/],
  ] as const)
    assert.throws(() => readTagOptions(SIGNAL, [], [text]), { code: "bad-option", message }, text);
});

test("a large file on a CDN is promised once that CDN is given", async (t) => {
  const folder = site(t, {
    "index.html": page('<script src="/app.js"></script>'),
    "app.js": 'fetch("levels.json")',
    "levels.json": `["${CDN.replaceAll("/", "\\/")}data\\/game.bin"]`,
    "data/game.bin": LARGE,
  });
  for (const flags of [[], ["--cdn", "https://cdn.example/"]]) {
    const { stdout, stderr } = await prepare(folder, ...flags);
    assert.match(stdout, /Saves +nothing: .* a host that was not given/);
    assert.match(
      stderr,
      /data\/game\.bin.*index\.html\.\n.*--cdn https:\/\/cdn\.example\/v2\/\n.*own host, pass --base/,
    );
    assert.match(homeOf(folder), /data-files="\/data\/game\.bin"/);
  }
  const { stdout, stderr } = await prepare(folder, "--cdn", CDN);
  assert.equal(stderr, "");
  assert.match(stdout, /CDN +https:\/\/cdn\.example\/v2\/\n.*Saves +on a first page.*data\/game\.bin/s);
  assert.match(
    homeOf(folder),
    /rivulet-early\.js" data-files="\/data\/game\.bin"[^>]* data-mirrors="https:\/\/cdn\.example\/v2\/"/,
  );
  assert.match((await prepare(folder, "--set", `mirrors=${CDN}`)).stdout, /is up to date/);
});

test("a video under another path than the folder's is not promised, and --base names the site's own host", async (t) => {
  const folder = site(t, {
    "index.html": page('<video data-rivulet="https://www.example/films/intro.mp4"></video>'),
    "films/intro.mp4": LARGE,
    "moved.html": page('<video src="https://media.example/intro.mp4"></video>'),
  });
  const { stdout, stderr } = await prepare(folder, "--base", "https://www.example/");
  assert.match(stdout, /Saves +on a first page, if a peer has loaded it: films\/intro\.mp4 \(\S+ MB\)\n/);
  assert.match(
    stderr,
    /^\n.*films\/intro\.mp4, named as https:\/\/media\.example\/intro\.mp4 in moved\.html\.\n.*same path.*\n$/,
  );
});

test("a next page saves on a CDN only if that is given, and only with crossorigin", async (t) => {
  const folder = site(t, {
    "index.html": page('<a href="next.html">'),
    "next.html": page(`<img crossorigin src="${CDN}a.jpg"><img src="${CDN}b.jpg">`),
    "a.jpg": 70_000,
    "b.jpg": 20_000,
  });
  const unknown = await prepare(folder);
  assert.match(unknown.stdout, /Saves +nothing/);
  assert.match(unknown.stderr, /a\.jpg, b\.jpg, named under .* in next\.html/);
  const { stdout } = await prepare(folder, "--cdn", CDN);
  assert.match(stdout, /without crossorigin="anonymous": b\.jpg\n.*Saves +up to 70\.0 kB on a next page/s);
});

test("a player on a CDN is shared only with crossorigin or data-rivulet, and on a first page only with that", async (t) => {
  const folder = site(t, {
    "index.html": page(`<video src="${CDN}a.mp4"></video><video crossorigin src="${CDN}b.mp4"></video>
      <video><source data-rivulet="${CDN}c.mp4"></video>`),
    ...{ "a.mp4": LARGE, "b.mp4": LARGE, "c.mp4": LARGE },
  });
  const { stdout, stderr } = await prepare(folder, "--cdn", CDN);
  assert.match(stdout, /without crossorigin="anonymous": a\.mp4\n.*has loaded it: c\.mp4 \(\S+ MB\)\nAfter/s);
  assert.match(stderr, /first page for a\.mp4, b\.mp4, played/);
});

test("metadata, links and a third party's file of the same name cause no note", async (t) => {
  const film = "https://www.example/film.mp4";
  const folder = site(t, {
    "index.html":
      page(`<meta property="og:video" content="${film}"><link rel="canonical" href="https://www.example/index.html">
      <link rel="icon" href="https://www.example/a.jpg"><script type="application/ld+json">{"contentUrl":"${film}"}</script>
      <a href="${film}">x</a><a href="next.html">x</a>
      <video data-rivulet="film.mp4"></video><script src="https://stats.example/js/script.js"></script>`),
    "next.html": page('<script src="script.js"></script><img src="a.jpg">'),
    "script.js": "",
    "a.jpg": 70_000,
    "film.mp4": LARGE,
  });
  const { stdout, stderr } = await prepare(folder);
  assert.equal(stderr, "");
  assert.match(stdout, /film\.mp4.*\n +up to 70\.0 kB/);
});

test("the Vite plugin takes the CDN from base, which the command alone asks for", async (t) => {
  const dist = await buildWithVite(t, {
    "main.js": 'import url from "./model.bin?url"; fetch(url);',
    "model.bin": Buffer.alloc(LARGE),
    "vite.config.js": `import { rivulet } from "@rivulet/sdk/vite";
      export default { base: "//cdn.example/v2/", plugins: [rivulet({ signal: "${SIGNAL}", flags: ["--cdn", "https://b.example"] })] };`,
  });
  const tags = homeOf(dist).match(/<script[^>]*data-rivulet-prepared[^>]*>/g) ?? [];
  assert.equal(tags.length, 2);
  for (const tag of tags)
    assert.match(
      tag,
      /src="\.\/rivulet.*"\.\/rivulet\.json".* data-mirrors="\/\/cdn\.example\/v2\/ https:\/\/b\.example\/"/,
    );
  assert.match(homeOf(dist), /data-files="\.\/assets\/model-[\w-]+\.bin"/);

  const { stdout, stderr } = await prepare(dist);
  assert.match(stdout, /Saves +nothing/);
  assert.match(stderr, /assets\/model-.*assets\/index-.*\n.*--cdn https:\/\/cdn\.example\/v2\//);
});
