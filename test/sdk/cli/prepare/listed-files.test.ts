import assert from "node:assert/strict";
import { readFileSync, truncateSync } from "node:fs";
import { join } from "node:path";
import { type TestContext, test } from "node:test";
import { brotliCompressSync, gzipSync, zstdCompressSync } from "node:zlib";
import { MIB } from "#sdk/base/bytes.ts";
import { listSite } from "#sdk/cli/prepare/listed-files.ts";
import { parseManifest } from "#sdk/content/manifest.ts";
import { fileUnlisted } from "#sdk/protocol/advice/player-advice.ts";
import { filesIn, plant, runCli } from "#test/support/cli/run-cli.ts";

type Files = Record<string, string | Uint8Array>;

const TOKEN = "7f3c9a1e5b2d48c6a0e4";
const empty = (...names: string[]): Files => Object.fromEntries(names.map((name) => [name, ""]));

async function assertListed(t: TestContext, listed: Files, others: Files = {}, globs = {}) {
  const directory = plant(t, { ...listed, ...others });
  const listing = await listSite({ directory, omit: [], listsUnnamed: false, ...globs });
  assert.deepEqual(listing.listed.map(({ name }) => name).sort(), Object.keys(listed).sort());
}

test("names count in pages, scripts, style sheets, JSON and the formats that those lead to", (t) => {
  const json = Buffer.from('{"images":[{"uri":"skin.png"}]}');
  const header = Buffer.from("glTF............JSON");
  header.writeUInt32LE(json.length, 12);
  return assertListed(
    t,
    {
      "index.html": `<script src=app.js></script><link href="/docs/style.css?v=2"><img srcset="a.png 1x,b.png 2x">
        <link href="site.webmanifest"><a href="about">About</a><a href="/blog/">Blog</a> Get notes.pdf.`,
      "app.js":
        'load("levels.json", "models/ship.gltf", "models/car.glb", host + "/video/main.m3u8", "weights")',
      "levels.json": '["one.bin"]',
      "style.css": "a { background: url(icons.svg#home) }",
      "icons.svg": '<image href="c.png"/>',
      "site.webmanifest": '{"src":"d.png"}',
      "models/ship.gltf": '{"uri":"ship.bin"}',
      "models/car.glb": Buffer.concat([header, json, Buffer.from(" unused.png ")]),
      "video/main.m3u8": "#EXTM3U\r\nhd/index.m3u8\r\n",
      "video/hd/index.m3u8": '#EXT-X-MAP:URI="init.mp4"\n0.m4s',
      "blog/index.html": '<img src="../e.png">',
      ...empty("a.png", "b.png", "c.png", "d.png", "e.png", "one.bin", "notes.pdf", "about.html", "weights"),
      ...empty("models/ship.bin", "models/skin.png", "video/hd/init.mp4", "video/hd/0.m4s"),
    },
    {
      ...empty("unused.png", "video/hd/1.m4s", "blog/e.png", "script.html", "Get"),
      "robots.txt": "unused.png",
    },
  );
});

test("a name counts in any escaping, and in NFC or NFD", (t) =>
  assertListed(t, {
    "index.html": `<a href="my%20film%20(1).mp4"></a><a href="R&amp;D.pdf"></a><a href="caf&eacute;.png"></a>
      <a href="%E5%9C%B0%E5%9B%B3.png"></a><img src="/image?url=%2F${TOKEN}%2Fa.png&w=1"><a href="100%25.png"></a>
      <a href="u\u0308ber.png"></a><a href="Photos (2020)/it's.png"></a><link href="a.css"><script src="a.js"></script>`,
    "a.js": String.raw`["\/${TOKEN}\/b.png", "\u00e4.png", "{\"src\":\"${TOKEN}\\\/c.png\"}", "\xf6.png", "a\nd.png"]`,
    "a.css": String.raw`a { background: url(a\ b.png), url("\e5 .png") }`,
    ...empty(
      "my film (1).mp4",
      "R&D.pdf",
      "cafe\u0301.png",
      "地図.png",
      "100%.png",
      "über.png",
      "Photos (2020)/it's.png",
    ),
    ...empty(
      `${TOKEN}/a.png`,
      `${TOKEN}/b.png`,
      `${TOKEN}/c.png`,
      "ä.png",
      "ö.png",
      "d.png",
      "a b.png",
      "å.png",
    ),
  }));

test("a file is read in its encoding, also if it is stored compressed", (t) =>
  assertListed(t, {
    "index.html": Buffer.from("\ufeffä.png latin.html japan.html a.js b.js.br c.json d.js", "utf16le"),
    "latin.html": Buffer.from("<img src=é.png>", "latin1"),
    "japan.html": Buffer.from('<meta charset="shift_jis"><img src=\x92\x6e.png>', "latin1"),
    "a.js.gz": gzipSync("a.png"),
    "b.js.br": brotliCompressSync("b.png"),
    "c.json": gzipSync("c.png"),
    "d.js.zst": zstdCompressSync("d.png"),
    ...empty("ä.png", "é.png", "地.png", "a.png", "a.png.gz", "b.png", "c.png", "d.png"),
  }));

test("a script may have megabytes of inlined data", (t) =>
  assertListed(t, { "index.html": `地 ${"A".repeat(12 * MIB)} a.png`, "a.png": "" }));

test("only a whole name counts", (t) =>
  assertListed(
    t,
    { "index.html": "old-a.pdf b.pdf.sig éc.pdf d.pdfs 'my e.pdf' f", "my e.pdf": "" },
    empty("a.pdf", "b.pdf", "c.pdf", "d.pdf", "e.pdf", "f.pdf"),
  ));

test("a name reveals no other folder that has a file of that name", (t) =>
  assertListed(
    t,
    {
      "index.html":
        '<a href="docs/handbook.pdf">handbook.pdf</a> <a href="d/">index.html</a> invoice.pdf key.zip',
      "docs/handbook.pdf": "",
    },
    empty(
      ...[`d/${TOKEN}/handbook.pdf`, `d/${TOKEN}/index.html`, `d/${TOKEN}/key.zip`, "members/handbook.pdf"],
      ...["clients/acme/invoice.pdf", "clients/1042/invoice.pdf"],
    ),
  ));

test("a script may name a file and its folder apart, and a chunk by its hash", (t) =>
  assertListed(
    t,
    {
      "index.html": '<script src="/js/app.js"></script>',
      "js/app.js": `load("${TOKEN}" + "/game.data", base + "sound.ogg", \`levels/\${n}/map.bin\`);
        import("js/" + id + "." + { 12: "0b1c2d3e" }[id] + ".js")`,
      "js/12.0b1c2d3e.js": 'fetch("9a8b7c6d5e4f" + ".module.wasm")',
      ...empty(
        `${TOKEN}/game.data`,
        "audio/sound.ogg",
        "levels/1/map.bin",
        "levels/2/map.bin",
        "9a8b7c6d5e4f.module.wasm",
      ),
    },
    empty("js/12.99887766.js", "old/game.data", "0b1c2d3e.zip"),
  ));

test("a script may name a file's stem and its extension apart, as tesseract.js and Godot do", (t) =>
  assertListed(
    t,
    {
      "index.html": '<script>start("eng", "handbook", "/data/", "worker.js")</script>',
      "worker.js": 'fetch(folder + language + ".traineddata")',
      "data/eng.traineddata.gz": "",
    },
    empty("data/deu.traineddata.gz", "old/eng.traineddata.gz", "handbook.pdf"),
  ));

test("an MPD names the segments that its templates match", (t) =>
  assertListed(
    t,
    {
      "index.html": "film/main.mpd",
      "film/main.mpd": `<BaseURL>dash/</BaseURL><Representation bandwidth="1" id="hd"/>
        <SegmentTemplate initialization="$RepresentationID$/init.mp4" media="$RepresentationID$/s-$Number%05d$.m4s"/>`,
      ...empty("film/dash/hd/init.mp4", "film/dash/hd/s-00001.m4s", "film/dash/hd/s-00002.m4s"),
    },
    empty("film/dash/uhd/s-00001.m4s", "film/dash/hd/s-extra.m4s", "other/dash/hd/s-00001.m4s"),
  ));

test("a file that nothing names counts as a source only at a guessable URL, and is not listed itself", (t) =>
  assertListed(t, empty("games/chess/game.data", "a.png"), {
    "games/chess/index.html": "game.data",
    "app.min.js": "a.png",
    [`d/${TOKEN}/index.html`]: "handbook.pdf",
    "preview-k3x9q2.html": '<script src="preview.js"></script>',
    "preview.js": "cut.mp4",
    "thanks.html": '<meta content="noindex" name="robots">book.pdf',
    "node_modules/x/package.json": "b.png",
    ...empty(`d/${TOKEN}/handbook.pdf`, "cut.mp4", "book.pdf", "b.png"),
  }));

test("a denied file is not listed, and names nothing", (t) =>
  assertListed(
    t,
    { "index.html": '<a href="members/">Log in</a> members/a.png' },
    {
      "members/.htaccess": "Require valid-user",
      "members/index.html": "/player.js /b.mp4",
      "player.js": "c.mp4",
      ...empty("members/a.png", "b.mp4", "c.mp4"),
    },
  ));

test("an included file names others, and so does an excluded one that the site names", (t) =>
  assertListed(
    t,
    { "index.html": "main.m3u8", [`${TOKEN}.html`]: "a.png", ...empty("a.png", "0.ts") },
    { "main.m3u8": "0.ts", "draft.html": "b.png", "b.png": "" },
    { include: [`${TOKEN}.html`], exclude: ["*.m3u8", "draft.html"] },
  ));

test("no public file has a name that was left out, whatever earlier runs wrote, and the summary's flag adds it", async (t) => {
  const large = ["game.data", `d/${TOKEN}/game.data`, "my level.bin", "members/exam.bin"];
  const folder = plant(t, {
    "index.html": '<!doctype html><script>fetch("game.data"); fetch(location.hash)</script>',
    "members/.htaccess": "Require valid-user",
    ...empty(...large),
  });
  for (const name of large) truncateSync(join(folder, name), 4 * MIB);
  const prepare = (...flags: string[]) =>
    runCli(["prepare", folder, "--signal", "wss://signal.example", ...flags]);
  const listed = () =>
    parseManifest(readFileSync(join(folder, "rivulet.json"), "utf8")).resources.map(({ path }) => path);
  await prepare("--list-unnamed", "--no-htaccess");
  assert.equal(listed().length, 5);
  await runCli(["manifest", folder, "--out", join(folder, "files.json")]);

  const { stdout, stderr } = await prepare();
  assert.deepEqual(listed(), ["game.data", "index.html"]);
  for (const name of filesIn(folder).filter((one) => /^(index|rivulet(\.json|-parts))/.test(one)))
    assert.doesNotMatch(readFileSync(join(folder, name), "utf8"), /7f3c|level|members/, name);
  assert.match(
    stdout,
    /Left out +3 files.*\n +--include d\/7f3c\w+\/game\.data .*\n +--include .\.\/my level\.bin. /,
  );
  assert.match(stderr, /denies access: members\/exam\.bin; --no-htaccess/);

  assert.match(fileUnlisted("/my%20level.bin", "my level.bin").fix, /`--include "\.\/my level\.bin"`/);
  await prepare("--include", "./my level.bin");
  assert.deepEqual(listed(), ["game.data", "index.html", "my%20level.bin"]);
});
