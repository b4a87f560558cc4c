import assert from "node:assert/strict";
import { createHash } from "node:crypto";
import { chmodSync, lstatSync, mkdirSync, readFileSync, statSync, symlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { brotliDecompressSync, gunzipSync, gzipSync } from "node:zlib";
import { RETIRING_WORKER } from "#sdk/cli/prepare/retiring-worker.ts";
import { parseManifest } from "#sdk/content/manifest.ts";
import { casesOf, fullTest } from "#test/support/full.ts";
import { filesIn, plant, runCli } from "../../../support/cli/run-cli.ts";

const LINK = '<a href="/docs/b.htm">b</a>';
const PAGE = `<!doctype html><title>x</title><img src="/a.jpg">${LINK}`;
const SITE = { "index.html": PAGE, "docs/b.htm": PAGE, "a.jpg": Buffer.alloc(70_000) };

const prepare = (folder: string, ...more: string[]) =>
  runCli(["prepare", folder, "--signal", "wss://signal.example", ...more]);
const read = (folder: string, name: string) => readFileSync(join(folder, name), "utf8");
const snapshot = (folder: string) =>
  filesIn(folder).map((name) => [name, statSync(join(folder, name), { bigint: true }).ctimeNs]);

test("the manifest lists the edited pages but not the scripts, and a second run touches no file", async (t) => {
  const folder = plant(t, { ...SITE, "rivulet.json.gz": "", "index.html.gz": "", "index.html.br": "" });
  const { status, stdout, stderr } = await prepare(
    folder,
    "--mark",
    "--set",
    "patience-ms=3000",
    "--set",
    "panel",
  );
  assert.deepEqual([status, stderr], [0, ""]);
  assert.match(stdout, /2 pages with the tag, for the URL path \/\n.*2 images, 0 download links/);
  const page = read(folder, "index.html");
  assert.match(
    page,
    /data-worker="\/rivulet-sw.js" data-signal="wss:\/\/signal.example" data-patience-ms="3000" data-panel /,
  );
  for (const name of ["rivulet.js", "rivulet-worker.js", "rivulet-sw.js"])
    assert.ok(filesIn(folder).includes(name), name);
  const { resources } = parseManifest(read(folder, "rivulet.json"));
  assert.deepEqual(
    resources.map(({ path }) => path),
    ["a.jpg", "docs/b.htm", "index.html", "index.html.br", "index.html.gz"],
  );
  assert.deepEqual(Buffer.from(resources[2]?.root ?? []), createHash("sha256").update(page).digest());
  assert.equal(gunzipSync(readFileSync(join(folder, "index.html.gz"))).toString(), page);
  assert.equal(brotliDecompressSync(readFileSync(join(folder, "index.html.br"))).toString(), page);
  assert.equal(
    gunzipSync(readFileSync(join(folder, "rivulet.json.gz"))).toString(),
    read(folder, "rivulet.json"),
  );

  const before = snapshot(folder);
  const again = await prepare(folder, "--mark", "--set", "patience-ms=3000", "--set", "panel");
  assert.match(again.stdout, /is up to date/);
  assert.deepEqual(snapshot(folder), before);
});

test("a Zstandard copy of a page is not left outdated", async (t) => {
  const folder = plant(t, { ...SITE, "index.html.zst": "old" });
  assert.equal((await prepare(folder)).status, 0);
  assert.ok(!filesIn(folder).includes("index.html.zst") || read(folder, "index.html.zst") !== "old");
});

test("--base overrides the detected path, and the next run does not inherit it", async (t) => {
  const folder = plant(t, SITE);
  await prepare(folder, "--base", "https://www.example/sub");
  assert.match(read(folder, "docs/b.htm"), /src="\/sub\/rivulet.js" data-manifest="\/sub\/rivulet.json"/);
  await prepare(folder);
  assert.match(read(folder, "docs/b.htm"), /src="\/rivulet.js"/);
});

test("symlinks and modes survive; nothing outside the folder, excluded or in node_modules is edited", async (t) => {
  const outside = plant(t, { "page.html": PAGE });
  const folder = plant(t, { ...SITE, "draft.html": PAGE, "node_modules/x/index.html": PAGE });
  symlinkSync("index.html", join(folder, "alias.html"));
  symlinkSync(join(outside, "page.html"), join(folder, "outside.html"));
  chmodSync(join(folder, "index.html"), 0o444);
  const { stderr } = await prepare(folder, "--exclude", "draft.html");
  assert.match(stderr, /Skipped 1 symbolic link/);
  assert.equal(read(folder, "alias.html").match(/<script/g)?.length, 1);
  assert.ok(lstatSync(join(folder, "alias.html")).isSymbolicLink());
  assert.equal(statSync(join(folder, "index.html")).mode & 0o777, 0o444);
  for (const name of ["outside.html", "draft.html", "node_modules/x/index.html"])
    assert.equal(read(folder, name), PAGE);
});

test("after an error no file has changed, and none is left over", async (t) => {
  const obstacles = [
    [
      (folder: string) => writeFileSync(join(folder, "rivulet.js"), "mine"),
      /rivulet.js" is not Rivulet's script/,
    ],
    [(folder: string) => writeFileSync(join(folder, "rivulet.json"), "{}"), /is not a manifest/],
    [(folder: string) => mkdirSync(join(folder, "rivulet.js")), /rivulet.js is not a regular file/],
    [(folder: string) => mkdirSync(join(folder, "rivulet.json")), /rivulet.json" is not a regular file/],
  ] as const;
  for (const [obstruct, message] of casesOf(obstacles, 2)) {
    const folder = plant(t, SITE);
    obstruct(folder);
    const before = snapshot(folder);
    const { status, stderr } = await prepare(folder);
    assert.notEqual(status, 0);
    assert.match(stderr, message);
    assert.deepEqual(snapshot(folder), before);
  }
});

test("a site's own Service Worker is noticed, and the tag names it once it imports Rivulet's", async (t) => {
  const sites = [
    ["sw.js", {}],
    [
      "sw.js",
      {
        "index.html": `${PAGE}<script src="/register-service-worker.js"></script>`,
        "register-service-worker.js": 'const url = "/sw.js"; navigator.serviceWorker.register(url)',
      },
    ],
    [
      "index.service.worker.js",
      {
        "index.html": `${PAGE}<script src="a.js"></script><script>start({ worker: "index.service.worker.js" })</script>`,
        "a.js": "navigator.serviceWorker.register(config.worker)",
      },
    ],
    [
      "offline.js",
      { "index.html": `${PAGE}<script>navigator.serviceWorker.register("offline.js?v=2")</script>` },
    ],
    [
      "pwa.js",
      {
        "index.html": `${PAGE}<script src="/app.js"></script>`,
        "app.js": "navigator.serviceWorker?.register(`/pwa.js`)",
      },
    ],
  ] as const;
  for (const [name, files] of casesOf(sites, 2)) {
    const line = 'try { importScripts("/rivulet-sw.js"); } catch (error) { console.warn(error); }';
    const folder = plant(t, { ...SITE, ...files, [name]: `// ${line}` });
    const { stderr } = await prepare(folder);
    assert.ok(stderr.endsWith(`to ${name}, and run this again:\n  ${line}\n`), stderr);
    assert.doesNotMatch(read(folder, "index.html"), /data-worker/);
    writeFileSync(join(folder, name), line);
    assert.equal((await prepare(folder)).stderr, "");
    assert.ok(read(folder, "docs/b.htm").includes(`data-worker="/${name}"`));
  }
});

test("a Service Worker competes only for the pages of its scope", async (t) => {
  const register = (args: string) => `<script>navigator.serviceWorker.register(${args})</script>`;
  const home = PAGE + register('"/sw.js", { scope: "/push/" }') + register('"/docs/offline.js"');
  const folder = plant(t, { ...SITE, "index.html": home, "sw.js": "", "docs/offline.js": "" });
  const { stderr } = await prepare(folder);
  assert.deepEqual(stderr.match(/(?<=line to )[^,]+/g), ["docs/offline.js"]);
  assert.match(read(folder, "index.html"), /data-worker="\/rivulet-sw.js"/);
  assert.doesNotMatch(read(folder, "docs/b.htm"), /data-worker/);
});

/** As Workbox, Angular and Blazor list a page. */
const precachesOf = (page: string) => ({
  "sw.js": `precacheAndRoute([{url:"index.html",revision:"${createHash("md5").update(page).digest("hex")}"}]) // é`,
  "ngsw.json": `{"hashTable":{"/index.html":"${createHash("sha1").update(page).digest("hex")}"}}`,
  "service-worker-assets.js": `[{"hash":"sha256-${createHash("sha256").update(page).digest("base64")}"}]`,
});

test("known precache lists follow the pages, and any other list is reported", async (t) => {
  const other = precachesOf(PAGE)["sw.js"];
  const folder = plant(t, { ...SITE, ...precachesOf(PAGE), "precache-manifest.1f.js": other });
  assert.match(
    (await prepare(folder)).stderr,
    /precache-manifest.1f.js has hashes of pages that have changed/,
  );
  await prepare(folder, "--set", "consent=required");
  for (const [name, text] of Object.entries(precachesOf(read(folder, "index.html"))))
    assert.equal(read(folder, name), text);
  assert.equal(read(folder, "precache-manifest.1f.js"), other);

  // Relative tags make equal pages differ.
  const twins = plant(t, { "index.html": "<head>", "a/index.html": "<head>", ...precachesOf("<head>") });
  assert.match((await prepare(twins)).stderr, /ngsw.json has hashes/);
});

test("--remove gives back the build byte for byte, but for a Service Worker that retires itself", async (t) => {
  const folder = plant(t, {
    ...SITE,
    ...precachesOf(PAGE),
    "get.html": "<title>x</title><a href=a.zip>",
    "a.zip": "zip",
    "index.html.gz": gzipSync(PAGE, { level: 1 }),
    "index.html.zst": "of another compressor",
    "docs/b.htm.gz": gzipSync(PAGE, { level: 9 }),
  });
  const contents = () => new Map(filesIn(folder).map((name) => [name, readFileSync(join(folder, name))]));
  const expected = contents().set("rivulet-sw.js", Buffer.from(RETIRING_WORKER));
  for (const flags of [["--mark", "--mark-bytes", "1", "--split"], ["--remove"], []]) {
    assert.equal((await prepare(folder, ...flags)).status, 0);
    assert.match((await runCli(["prepare", folder, "--remove"])).stdout, /^Removed Rivulet/);
    assert.deepEqual(contents(), expected);
  }
});

test("--remove changes nothing while a page needs the scripts", async (t) => {
  for (const html of casesOf([
    '<script src="/rivulet.js"></script>',
    '<script src="rivulet-hls.js?v=2"></script>',
    '<img data-rivulet="/a.jpg">',
  ])) {
    const folder = plant(t, { ...SITE, "own.html": PAGE + html });
    await prepare(folder);
    const before = snapshot(folder);
    assert.match((await prepare(folder, "--remove")).stderr, /"own.html" has .* and run this again/);
    assert.deepEqual(snapshot(folder), before);
  }
});

test("the summary says what a next page can save, or why that is nothing", async (t) => {
  const site = { ...SITE, "index.html": `<title>x</title>${LINK}` };
  assert.match((await prepare(plant(t, site))).stdout, /Saves +up to 70.0 kB on a next page/);
  assert.match((await prepare(plant(t, SITE))).stdout, /Saves +nothing on a next page/);
  assert.match(
    (await prepare(plant(t, { ...site, "sw.js": "" }))).stdout,
    /Saves +nothing.*Service Worker is off/,
  );
});

test("a data: URL is not searched for the paths of files", async (t) => {
  const site = { ...SITE, "index.html": `<head>${LINK}`, "docs/b.htm": '<head><img src="data:,/a.jpg">' };
  assert.match((await prepare(plant(t, site))).stdout, /Saves +nothing on a next page/);
});

fullTest("a site of thousands of files gets a split manifest, unless it asks for one file", async (t) => {
  const folder = plant(
    t,
    Object.fromEntries(Array.from({ length: 3001 }, (_, index) => [`${index}.png`, ""])),
  );
  assert.match((await prepare(folder, "--list-unnamed")).stderr, /no HTML pages/);
  assert.ok((parseManifest(read(folder, "rivulet.json")).parts?.length ?? 0) > 1);
  await prepare(folder, "--list-unnamed", "--no-split");
  assert.equal(parseManifest(read(folder, "rivulet.json")).resources.length, 3001);
});

test("wrong arguments are refused before anything is written", async (t) => {
  const folder = plant(t, SITE);
  const cases = [
    [["--set", "patience=1"], /Did you mean patience-ms\?/],
    [["--set", "patience-ms=soon"], /--set patience-ms must be an integer/],
    [["--set", "consent=maybe"], /--set consent must be "required"/],
    [["--set", 'x"><script>=1'], /there is no option/],
    [["--set", "manifest=/m.json"], /cannot set manifest/],
    [["--signal", "https://signal.example"], /ws: or wss:/],
    [["--base", "docs"], /--base must be/],
    [["--mark-bytes", "1"], /for --mark only/],
    [["--mark", "--mark-bytes", "0"], /positive integer/],
    [["--split", "--no-split"], /either/],
    [["more"], /only one folder/],
  ] as const;
  for (const [args, message] of cases) {
    const { status, stderr } = await prepare(folder, ...args);
    assert.equal(status, 2, stderr);
    assert.match(stderr, message);
  }
  assert.match((await runCli(["prepare", folder])).stderr, /Missing signaling server/);
  assert.deepEqual(filesIn(folder), Object.keys(SITE).sort());
});
