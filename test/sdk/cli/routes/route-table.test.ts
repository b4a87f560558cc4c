import assert from "node:assert/strict";
import { readdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { type TestContext, test } from "node:test";
import { buildManifest } from "#sdk/cli/manifest-builder.ts";
import { omissions } from "#sdk/cli/manifest-report.ts";
import { parseManifest } from "#sdk/content/manifest.ts";
import { routeFinder } from "#sdk/content/routes.ts";
import { choosePaths } from "#sdk/content/srcset.ts";
import { plant, runCli } from "#test/support/cli/run-cli.ts";
import { fullTest } from "#test/support/full.ts";

const viewport = { width: 800, pixelRatio: 2, matches: (query: string) => query === "(min-width: 600px)" };

/** Builds a site of these texts and other files. `at`: what a path leads to, with a `?` before each guess. */
async function build(t: TestContext, texts: Record<string, string>, others = "", options = {}) {
  const files = Object.fromEntries(
    others
      .split(" ")
      .filter(Boolean)
      .map((name) => [name, "0123456789"]),
  );
  const directory = plant(t, { ...files, ...texts });
  const built = await buildManifest({ directory, base: "https://site.example/", ...options });
  const find = routeFinder(parseManifest(built.text).routes, async ({ id }) =>
    JSON.parse(String(built.routeParts.find((part) => part.id === id)?.bytes)),
  );
  const at = async (path: string) => {
    const { files = [], guesses = [] } = (await find(path)) ?? {};
    return [...choosePaths(files, viewport), ...choosePaths(guesses, viewport).map((one) => `?${one}`)].join(
      " ",
    );
  };
  return { ...built, at };
}

async function ofPage(t: TestContext, html: string, others: string, texts = {}): Promise<string> {
  return (await build(t, { "p.html": html, ...texts }, others)).at("p");
}

test("a page leads to what its elements load, lazy images last", async (t) => {
  const html = `<img loading=lazy src=lazy.png><LINK REL='stylesheet' HREF='a.css'><img alt="a > b" src="a&amp;b.png">
    <img src=placeholder.png data-rivulet=marked.png><video poster=poster.png src=v.mp4></video>
    <model-viewer src="/m.glb"></model-viewer><p style="background: url(&quot;bg.png&quot;)" data-model="/data.glb">`;
  const expected = "a.css a&b.png marked.png poster.png m.glb bg.png lazy.png data.glb";
  assert.equal(await ofPage(t, html, `${expected} placeholder.png v.mp4`), expected);
});

test("what a browser would not load is left out", async (t) => {
  const html = `<!-- <img src=x.png> --><noscript><img src=x.png></noscript><template><img src=x.png></template>
    <textarea><img src=x.png></textarea><script nomodule src=x.js></script><link rel=alternate href=x.png>
    <a href=x.png></a><audio src=x.mp3></audio><iframe src=x.html></iframe><img src="https://other.example/x.png">
    <script>open("x.zip"); play("x.mp3"); go("x.html")</script>`;
  assert.equal(await ofPage(t, html, "x.png x.js x.mp3 x.html x.zip"), "");
});

test("of a responsive image only the candidate for this screen is taken", async (t) => {
  const files = "1.png 2.png 3.png a,b.png";
  for (const [html, expected] of Object.entries({
    '<img src=1.png srcset="2.png 2x, 3.png 3x">': "2.png",
    '<img src=1.png srcset="1.png 800w,2.png 1600w,3.png 2400w">': "2.png",
    '<img srcset="1.png 800w, 2.png 1600w" sizes="(min-width: 900px) 900px, (min-width: 600px) 50vw">':
      "1.png",
    '<img srcset="1.png, a,b.png 1.5x">': "a,b.png",
    '<picture><source media=print srcset=1.png><source srcset=2.png><img src=3.png></picture><img src="a,b.png">':
      "2.png a,b.png",
  }))
    assert.equal(await ofPage(t, html, files), expected, html);
});

test("style sheets are followed from their own folder, and the page's URLs from its base", async (t) => {
  const texts = {
    "s/a.css": '@import "b.css"; p { background: url( ../i.png ) }',
    "s/b.css": "a{src:url('f.woff2#x')}",
  };
  const html = '<base href="/s/"><link rel=stylesheet href=a.css>';
  assert.equal(await ofPage(t, html, "i.png s/f.woff2", texts), "s/a.css s/b.css i.png s/f.woff2");
});

test("a three.js page leads through its import map to its decoders and its model", async (t) => {
  const html = `<script type=importmap>{"imports":{"three":"./lib/three.js","three/addons/":"./lib/jsm/"}}</script>
    <script type=module>import * as THREE from "three"; import { L } from 'three/addons/L.js';
    draco.setDecoderPath("lib/draco/"); new L().setPath('models/').load("rock.gltf"); load(\`sky/\${side}.jpg\`)</script>`;
  const texts = {
    "lib/three.js": 'export*from"./core.js"',
    "models/rock.gltf": '{"buffers":[{"uri":"rock.bin"}]}',
  };
  const others =
    "lib/core.js lib/jsm/L.js lib/jsm/M.js lib/draco/d.wasm lib/draco/README.md models/rock.bin models/no.glb sky/1.jpg";
  assert.equal(
    await ofPage(t, html, others, texts),
    "lib/three.js lib/jsm/L.js models/rock.gltf lib/core.js models/rock.bin ?lib/draco/d.wasm ?sky/1.jpg",
  );
});

test("a route's chunk that the page prefetches leads to the images in its markup", async (t) => {
  const texts = {
    "assets/b.js": `const a="/assets/1.jpg",h='<img src="/assets/2.jpg">',i="<img src=\\"/assets/3.jpg\\">"`,
  };
  const images = "assets/1.jpg assets/2.jpg assets/3.jpg";
  assert.equal(await (await build(t, texts, images)).at("assets/b.js"), images);
});

test("a large folder, a cycle and a long chain of imports are bounded", async (t) => {
  const tiles = Array.from({ length: 40 }, (_, n) => `tiles/${n}.png`);
  assert.equal(
    await ofPage(t, '<script>base = "tiles/"; root = "/"</script>', `${tiles.join(" ")} x.png`),
    "",
  );
  const chain = Object.fromEntries(
    tiles.map((_, n) => [`${n}.js`, `import "./0.js"; import("./${n + 1}.js")`]),
  );
  assert.equal(
    await ofPage(t, "<script src=0.js></script>", "", chain),
    "0.js ?1.js ?2.js ?3.js ?4.js ?5.js",
  );
});

test("broken and repetitive markup ends, and what precedes it counts", async (t) => {
  for (const piece of [
    "<",
    "<!--",
    '<a b="',
    "<a b=c ",
    "<script>",
    "url(",
    '"',
    "<script type=importmap>{</script>",
  ])
    assert.equal(
      await ofPage(t, `<img src=a.png><style></style>${piece.repeat(2000)}`, "a.png"),
      "a.png",
      piece,
    );
});

test("a page is found at each path that static hosts serve it at", async (t) => {
  const page = (name: string) => `<a href=/>home</a><img src="/${name}.png">`;
  const { at } = await build(
    t,
    { "index.html": page("i"), "a/index.html": page("a"), "é b.html": page("b") },
    "i.png a.png b.png",
  );
  const paths = ["", "index.html", "a", "a/?x=1.5", "%C3%A9%20b", "%C3%A9%20b.html", "missing"];
  assert.deepEqual(await Promise.all(paths.map(at)), [
    "i.png",
    "i.png",
    "a.png",
    "a.png",
    "b.png",
    "b.png",
    "",
  ]);
});

test("without a base, URLs under any path or host name their files, and keep their query", async (t) => {
  const html =
    '<img src=/docs/i/a.png><img src=https://www.example/docs/b.png><link rel=stylesheet href="s.css?v=2"><img src=no/a.png>';
  const { at } = await build(t, { "p.html": html, "s.css": "url(c.png)" }, "i/a.png a.png b.png c.png", {
    base: undefined,
  });
  assert.equal(await at("p"), "i/a.png b.png s.css?v=2 c.png");
});

test("a shared script's relative path names the file beside each page", async (t) => {
  const html = "<script src=/js/app.js></script>";
  const { at } = await build(
    t,
    { "a/index.html": html, "z/index.html": html, "js/app.js": 'load("m.glb")' },
    "m.glb a/m.glb z/m.glb",
  );
  assert.deepEqual([await at("a"), await at("z")], ["js/app.js a/m.glb", "js/app.js z/m.glb"]);
});

test("hydration data adds no further candidate of a responsive image", async (t) => {
  assert.equal(
    await ofPage(t, '<img src=1.png srcset="2.png 2x"><script>push("1.png")</script>', "1.png 2.png"),
    "2.png",
  );
});

test("a route without HTML leads to the lazy chunks of the app shell", async (t) => {
  const texts = {
    "index.html": "<script src=main.js></script>",
    "main.js": 'import("./lazy.js")',
    "lazy.js": '"a.png"',
  };
  const { at, nextPageBytes } = await build(t, texts, "a.png");
  assert.deepEqual(
    [await at("trips/7"), await at("x.zip"), nextPageBytes],
    ["main.js ?lazy.js ?a.png", "", [17]],
  );
});

test("a prerendered page does not lead to the chunks of all other routes", async (t) => {
  const chunks = Array.from({ length: 40 }, (_, n) => `${n}.js`);
  const html = "<script src=main.js></script>";
  const texts = {
    "200.html": html,
    "p.html": html,
    "main.js": chunks.map((name) => `import("./${name}")`).join(),
  };
  const { at } = await build(t, texts, chunks.join(" "));
  assert.deepEqual([await at("p"), await at("other")], ["main.js", ["main.js", ...chunks].join(" ?")]);
});

test("what the home page loads is no saving of the next page", async (t) => {
  const home = "<a href=a>a</a><img src=logo.png>";
  const built = await build(
    t,
    { "index.html": home, "a.html": `${home}<img src=a.png>`, "b.html": home },
    "logo.png a.png",
  );
  assert.deepEqual(built.nextPageBytes, [0, 10]);
});

fullTest("a large table is split, and is never put into the manifest", async (t) => {
  const image = (n: number) => `a.png?${String(n).padStart(1300, "0")}`;
  const pages = Object.fromEntries(
    Array.from({ length: 201 }, (_, n) => [`${n}.html`, `<img src=${image(n)}>`]),
  );
  const { at, routeParts } = await build(t, pages, "a.png", { hasPartsFolder: true });
  assert.equal(routeParts.length, 2);
  for (const n of [0, 98, 99, 200]) assert.equal(await at(String(n)), image(n));
  assert.match(
    String(omissions(await build(t, pages, "a.png"), "dist")),
    /route table is too large.*--split/,
  );
});

test("a repeated build notices a changed page and a new file", async (t) => {
  const options = {
    directory: plant(t, { "p.html": '<script>"a.png"</script>', "q.html": "" }),
    scans: new Map(),
  };
  await buildManifest(options);
  for (const name of ["a.png", "q.html"]) writeFileSync(join(options.directory, name), "<img src=a.png>");
  assert.match((await buildManifest(options)).text, /"rows":\[\["p",\[0\],\[\]\],\["q",\[0\]/);
});

test("rivulet manifest puts the table beside a manifest in the folder, and into one that is printed", async (t) => {
  const folder = plant(t, { "p.html": "<img src=a.png>", "a.png": "a" });
  assert.match((await runCli(["manifest", folder])).stdout, /"routes": \{"files":\["a.png"\]/);
  const out = join(folder, "rivulet.json");
  await runCli(["manifest", folder, "--out", out]);
  const [name = ""] = readdirSync(join(folder, "rivulet-parts"));
  assert.deepEqual(parseManifest(readFileSync(out, "utf8")).routes, [
    { from: "p", id: name.replace(".json", "") },
  ]);
});

test("a page leads to at most 200 files", async (t) => {
  const images = Array.from({ length: 201 }, (_, at) => `${at}.png`);
  const pageOf = (count: number) =>
    images
      .slice(0, count)
      .map((name) => `<img src=${name}>`)
      .join("");
  const { at } = await build(t, { "a.html": pageOf(200), "b.html": pageOf(201) }, images.join(" "));
  for (const page of ["a", "b"]) assert.equal(await at(page), images.slice(0, 200).join(" "), page);
});
