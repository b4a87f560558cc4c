import assert from "node:assert/strict";
import { readFileSync, truncateSync } from "node:fs";
import { join } from "node:path";
import { type TestContext, test } from "node:test";
import { MIB } from "#sdk/base/bytes.ts";
import { plant, runCli } from "#test/support/cli/run-cli.ts";
import { casesOf, fullTest } from "#test/support/full.ts";

const LARGE = 4 * MIB;
const EARLY = /<script src="[^"]*rivulet-early\.js"[^>]*><\/script>/;
const page = (head: string, body = "") =>
  `<!doctype html><html><head><meta charset="utf-8">${head}</head><body>${body}</body>`;

/**
 * Also checks that a second run changes nothing, and that `--remove` restores each page.
 * @param files the text of each, or the size of a sparse file
 */
async function prepared(t: TestContext, files: Record<string, string | number>, ...flags: string[]) {
  const entries = Object.entries(files);
  const folder = plant(t, Object.fromEntries(entries.map(([name, content]) => [name, `${content}`])));
  for (const [name, content] of entries)
    if (typeof content === "number") truncateSync(join(folder, name), content);
  const prepare = () =>
    runCli(["prepare", folder, "--signal", "wss://signal.example", "--base", "/", ...flags]);
  const names = Object.keys(files).filter((name) => name.endsWith(".html"));
  const read = () =>
    Object.fromEntries(names.map((name) => [name, readFileSync(join(folder, name), "utf8")]));
  const { stdout, stderr } = await prepare();
  const pages = read();
  assert.match((await prepare()).stdout, /is up to date/);
  await runCli(["prepare", folder, "--remove"]);
  // A page with a marked element needs its tags.
  const restored = (name: string) => (`${files[name]}`.includes("data-rivulet=") ? pages[name] : files[name]);
  assert.deepEqual(read(), Object.fromEntries(names.map((name) => [name, restored(name)])));
  const tagOf = (name = "index.html") => EARLY.exec(pages[name] ?? "")?.[0];
  const filesOf = (name?: string) => /data-files="([^"]*)"/.exec(tagOf(name) ?? "")?.[1];
  return { stdout, stderr, pages, tagOf, filesOf };
}

test("a loader's files are found by their names, and the tag runs before all scripts", async (t) => {
  const loader =
    '<script>const build = "Build"; load(build + "/game.loader.js", build + "/game.data.br")</script>';
  const { stdout, pages, tagOf, filesOf } = await prepared(t, {
    "index.html": page(`<script>theme()</script>${loader}`),
    "about.html": page(
      "<script>theme()</script>",
      '<a href="Build/game.data.br">Data</a><img src="photo.jpg">',
    ),
    "Build/game.loader.js": 'import("./framework.js")',
    "Build/framework.js": 'fetch(folder + "game.wasm")',
    "Build/game.data.br": LARGE,
    "Build/game.wasm": 5 * MIB,
    "Build/game.wasm.gz": LARGE,
    "photo.jpg": LARGE,
  });
  assert.equal(filesOf(), "/Build/game.wasm /Build/game.data.br");
  assert.ok(pages["index.html"]?.includes(`${tagOf()}<script>theme()</script>${loader}`));
  assert.doesNotMatch(tagOf() ?? "", /defer|async|data-worker/);
  assert.equal(tagOf("about.html"), undefined);
  assert.match(stdout, /Saves +on a first page, .* uses fetch: Build\/game\.wasm \(5.*\n +A Web Worker, /);
  assert.match(
    stdout,
    /new Audio\(\) must wait.*\n +By default not if its URL has a query, or .* in about 3 s/,
  );
});

test("the tag is deferred if only modules load the file", async (t) => {
  const module = '<script type="module" src="/app.js"></script>';
  const files = {
    "index.html": page(`<script>theme()</script>${module}`),
    "app.js": 'load("/ship.glb")',
    "ship.glb": LARGE,
  };
  const { pages, tagOf } = await prepared(t, files);
  assert.match(tagOf() ?? "", / defer>/);
  assert.ok(pages["index.html"]?.includes(`${tagOf()}${module}`));
});

fullTest(
  "included data that nothing names belongs to the pages above it, and many files become their folder",
  async (t) => {
    const models = Array.from({ length: 9 }, (_, at) => [`viewer/models/${at}.glb`, LARGE]);
    const script = "<script>load(location.hash)</script>";
    const { filesOf } = await prepared(
      t,
      {
        ...Object.fromEntries(models),
        "viewer/index.html": page(script),
        "viewer/setup.zip": LARGE,
        "viewer/text.html": page(""),
        "blog/index.html": page(script),
      },
      "--include",
      "viewer/",
    );
    assert.deepEqual(["viewer/index.html", "viewer/text.html", "blog/index.html"].map(filesOf), [
      "/viewer/models/",
      undefined,
      undefined,
    ]);
  },
);

test("the file of a plain player or a preload is not promised, and the change is shown", async (t) => {
  const { stdout, stderr } = await prepared(t, {
    "index.html": page("", '<video><source src="film.mp4"></video><script>track("film.mp4")</script>'),
    "game.html": page('<link rel="preload" as="fetch" href="game.data"><script>fetch("game.data")</script>'),
    "film.mp4": LARGE,
    "game.data": LARGE,
  });
  assert.match(stdout, /Saves +nothing on a first page/);
  assert.match(stderr, /film\.mp4, played in index\.html\.\n.*<source data-rivulet="film\.mp4">/);
  assert.match(stderr, /game\.data, preloaded in game\.html\.\n +Remove/);
});

test("a player that preloads nothing is not too early", async (t) => {
  const player = '<video preload="none"><source src="film.mp4"></video>';
  const { stderr } = await prepared(t, { "index.html": page("", player), "film.mp4": LARGE });
  assert.doesNotMatch(stderr, /played in/);
});

test("of files with one name, a page gets that in its own folder", async (t) => {
  const game = page('<script>fetch("game.data")</script>');
  const { filesOf } = await prepared(t, {
    "a/index.html": game,
    "a/game.data": LARGE,
    "b/index.html": game,
    "b/game.data": LARGE,
  });
  assert.deepEqual(["a/index.html", "b/index.html"].map(filesOf), ["/a/game.data", "/b/game.data"]);
});

const PLAYER = '<video><source data-rivulet="my film.mp4"></video>';
const FILM = { "index.html": page("", PLAYER), "my film.mp4": LARGE };

test("a page with a marked player may register the Service Worker early, and its element stays as it is", async (t) => {
  const { pages, tagOf } = await prepared(t, FILM, "--set", "min-bytes-per-second=500000");
  assert.match(
    tagOf() ?? "",
    /data-files="\/my%20film.mp4" data-worker="\/rivulet-sw.js" data-patience-ms="2500"/,
  );
  assert.ok(pages["index.html"]?.includes(PLAYER));
});

for (const setting of casesOf([
  "consent=required",
  "store=memory",
  "worker=off",
  "worker=/sw.js",
  "auth-headers=authorization",
]))
  test(`with ${setting}, nothing registers the Service Worker early`, async (t) => {
    assert.equal((await prepared(t, FILM, "--set", setting, "--set", "token=t")).tagOf(), undefined);
  });
