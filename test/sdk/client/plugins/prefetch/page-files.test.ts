import assert from "node:assert/strict";
import { test } from "node:test";
import { type Wish, withNamed } from "#sdk/client/next-page/wishes.ts";
import { PageFiles, scan } from "#sdk/client/plugins/prefetch/page-files.ts";

const SITE = "https://site.example/";
const viewport = { width: 800, pixelRatio: 2, matches: (query: string) => query === "(min-width: 600px)" };

/** The paths that a wish leads to, on a site with these texts and these other files. */
function found([kind, path]: Wish, texts: Readonly<Record<string, string>>, others: string | string[] = []) {
  const urls = [...Object.keys(texts), ...(typeof others === "string" ? others.split(" ") : others)].map(
    (one) => SITE + one,
  );
  const folders = new Map<string, string[]>();
  for (const url of urls) {
    const folder = new URL(".", url).href;
    folders.set(folder, [...(folders.get(folder) ?? []), url]);
  }
  const listing = { lists: (url: string) => urls.includes(url.replace(/#.*/, "")), folders: () => folders };
  const [wish = assert.fail()] =
    kind === "named" ? withNamed([], path, SITE) : [[kind, SITE + path] as const];
  const files = new PageFiles(wish, SITE, listing);
  files.follow((url) => {
    const text = texts[url.slice(SITE.length)];
    return text === undefined ? undefined : scan(url, text, viewport);
  });
  return [...files.urls, ...files.guesses].map((url) => url.slice(SITE.length)).join(" ");
}

/** What a page with this HTML leads to, without the page itself. */
function ofPage(html: string, others: string | string[], texts = {}): string {
  return found(["link", "p.html"], { "p.html": html, ...texts }, others).replace(/^p\.html ?/, "");
}

test("a link leads to the HTML that a static host serves for it, and never to a download", () => {
  const files = "index.html a/index.html b.html big.bin";
  const links = {
    "": "index.html",
    "a/": "a/index.html",
    a: "a/index.html",
    b: "b.html",
    "b.html?x=1": "b.html",
  };
  for (const [link, html] of Object.entries({ ...links, "big.bin": "", "b/": "", missing: "" }))
    assert.equal(found(["link", link], {}, files), html, link);
});

test("the owner names files, folders and globs, also media", () => {
  const files = "m/a.glb m/deep/b.glb m/c.mp4 d.glb";
  for (const [name, expected] of Object.entries({
    "m/c.mp4": "m/c.mp4",
    "m/": "m/a.glb m/c.mp4 m/deep/b.glb",
    "/m/*.glb": "m/a.glb",
    "*.glb": "m/a.glb m/deep/b.glb d.glb",
    "https://other.example/**": "",
  }))
    assert.equal(found(["named", name], {}, files), expected, name);
});

test("anything but a URL or a glob is refused", () => {
  for (const bad of [undefined, 5, "", [null], ["https://"], {}])
    assert.throws(() => withNamed([], bad as string, SITE), { code: "bad-option" });
});

test("a page leads to what its elements load, lazy images last", () => {
  const html = `<img loading=lazy src=lazy.png><LINK REL='stylesheet' HREF='a.css'><img alt="a > b" src="a&amp;b.png">
    <img src=placeholder.png data-rivulet=marked.png><video poster=poster.png src=v.mp4></video>
    <model-viewer src="/m.glb"></model-viewer><p style="background: url(&quot;bg.png&quot;)" data-model="/data.glb">`;
  const expected = "a.css a&b.png marked.png poster.png m.glb bg.png lazy.png data.glb";
  assert.equal(ofPage(html, `${expected} placeholder.png v.mp4`), expected);
});

test("what a browser would not load is left out", () => {
  const html = `<!-- <img src=x.png> --><noscript><img src=x.png></noscript><template><img src=x.png></template>
    <textarea><img src=x.png></textarea><script nomodule src=x.js></script><link rel=alternate href=x.png>
    <a href=x.png></a><audio src=x.mp3></audio><iframe src=x.html></iframe><img src="https://other.example/x.png">
    <script>open("x.zip"); play("x.mp3"); go("x.html")</script>`;
  assert.equal(ofPage(html, "x.png x.js x.mp3 x.html x.zip"), "");
});

test("of a responsive image only the candidate for this screen is taken", () => {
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
    assert.equal(ofPage(html, files), expected, html);
});

test("style sheets are followed from their own folder, and the page's URLs from its base", () => {
  const texts = {
    "s/a.css": '@import "b.css"; p { background: url( ../i.png ) }',
    "s/b.css": "a{src:url('f.woff2#x')}",
  };
  const html = '<base href="/s/"><link rel=stylesheet href=a.css>';
  assert.equal(ofPage(html, "i.png s/f.woff2", texts), "s/a.css s/b.css i.png s/f.woff2");
});

test("a three.js page leads through its import map to its decoders and its model", () => {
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
    ofPage(html, others, texts),
    "lib/three.js lib/jsm/L.js models/rock.gltf lib/core.js models/rock.bin lib/draco/d.wasm sky/1.jpg",
  );
});

test("a route's chunk that the page prefetches leads to the images in its markup", () => {
  const texts = {
    "assets/b.js": `const a="/assets/1.jpg",h='<img src="/assets/2.jpg">',i="<img src=\\"/assets/3.jpg\\">"`,
  };
  const images = "assets/1.jpg assets/2.jpg assets/3.jpg";
  assert.equal(found(["hint", "assets/b.js"], texts, images), `assets/b.js ${images}`);
});

test("a large folder, a cycle and a long chain of imports are bounded", () => {
  const tiles = Array.from({ length: 40 }, (_, n) => `tiles/${n}.png`);
  assert.equal(ofPage('<script>base = "tiles/"; root = "/"</script>', [...tiles, "x.png"]), "");
  const chain = Object.fromEntries(
    tiles.map((_, n) => [`${n}.js`, `import "./0.js"; import("./${n + 1}.js")`]),
  );
  assert.equal(ofPage("<script src=0.js></script>", [], chain), "0.js 1.js 2.js 3.js 4.js 5.js");
});

test("broken and repetitive markup ends, and what precedes it counts", () => {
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
    assert.equal(ofPage(`<img src=a.png><style></style>${piece.repeat(20_000)}`, "a.png"), "a.png", piece);
});
