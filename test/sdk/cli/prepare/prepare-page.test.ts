import assert from "node:assert/strict";
import { test } from "node:test";
import { brotliCompressSync, gzipSync } from "node:zlib";
import { HtmlPage } from "#sdk/cli/prepare/html-page.ts";
import { detectRoot } from "#sdk/cli/prepare/page-urls.ts";
import { preparePage, restorePage, type SiteSetup } from "#sdk/cli/prepare/prepare-page.ts";
import { fc } from "#test/support/fast-check.ts";
import { isFull } from "#test/support/full.ts";
import { SEED } from "#test/support/seeds.ts";

const SETUP: SiteSetup = {
  root: "/",
  attributes: new Map([["data-signal", "wss://signal.example"]]),
  ownWorkers: [],
  isListed: (path) => SETUP.sizes.has(path) || path.endsWith(".html"),
  minImageBytes: 100,
  minLinkBytes: 100,
  sizes: new Map(
    Object.entries({ "a.jpg": 100, "small.jpg": 99, "gr%C3%BCn%20&.jpg": 100, "a.zip": 100, "a.pdf": 100 }),
  ),
};
const UNMARKED = {
  ...SETUP,
  minImageBytes: Number.POSITIVE_INFINITY,
  minLinkBytes: Number.POSITIVE_INFINITY,
};
const TAG =
  '<script src="/rivulet.js" data-manifest="/rivulet.json" data-worker="/rivulet-sw.js" data-signal="wss://signal.example" data-rivulet-prepared async></script>';
/** What `--mark` of 6bb4ea7 added. */
const INLINE = "<script data-rivulet-prepared>{const d=document}</script>";
const HELD = ' data-rivulet-auto="loading" loading="lazy"';

function prepare(source: string | Buffer, setup = SETUP, path = "index.html") {
  const page = new HtmlPage(Buffer.from(source));
  const result = preparePage(page, path, setup);
  return { ...result, bytes: page.bytes(), text: page.bytes().toString() };
}

function restore(source: Buffer) {
  const page = new HtmlPage(source);
  restorePage(page, "index.html");
  return page.bytes();
}

/** ① is the place of the inline script, ② that of the tag, and ③ that of a mark. What is in ⟨⟩ is added too. */
const PAGES = {
  "a usual page":
    '<!doctype html>\n<html>\n<head>\n  <meta charset="utf-8">①\n  <title>é</title>⟨\n  ⟩②\n</head>\n<img③ src="a.jpg">',
  "CRLF and tabs":
    "<!DOCTYPE html>\r\n<head>①\r\n\t<title>a\r\nb</title>⟨\r\n\t⟩②\r\n</head>\r\n<img③\r\nsrc=a.jpg>\r\n",
  "upper case": "<HTML><HEAD>①<TITLE>x</TITLE>②</HEAD><BODY><IMG③ SRC='a.jpg'></BODY></HTML>",
  "no head": "<!doctype html>①②<p>é<img③/src=a.jpg>",
  "only html and body": '<html lang="en">①②<body><image③ src=a.jpg>',
  "no structure at all": "①②<h1>é</h1><img③ src=a.jpg />",
  "markup in comments and scripts":
    '<!-- <head><script src="rivulet.js"></script> --><head>①<script>"</head><img src=a.jpg>"</script>②</head><textarea><img src=a.jpg></textarea><img③ src=a.jpg>',
  "templates, noscript and SVG":
    "<head>①②</head><img③ src=a.jpg><template><img src=a.jpg></template><noscript><img src=a.jpg></noscript><svg><a href=a.zip></a></svg>",
  "a late charset":
    '<head><link rel=stylesheet href=a.css><meta http-equiv="Content-Type" content="text/html">①②</head><img③ src=a.jpg>',
  "a charset in the body": "<html><p>é</p><meta charset=utf-8>①②<img③ src=a.jpg>",
  "picture and srcset":
    '<head>①②</head><picture><source srcset="small.jpg 1x,a.jpg 2x"><img③ src=small.jpg></picture>',
};

const utf16 = (text: string) => Buffer.from(`\ufeff${text}`, "utf16le");
const ENCODINGS: Record<string, (text: string) => Buffer> = {
  "UTF-8": (text) => Buffer.from(text.replaceAll("é", "🎈")),
  "UTF-8 with a BOM": (text) => Buffer.from(`\ufeff${text}`),
  "Latin-1": (text) => Buffer.from(text, "latin1"),
  "Shift JIS": (text) => Buffer.from(text.replaceAll("é", "\x83\x5c\x85"), "latin1"),
  "UTF-16LE": utf16,
  "UTF-16BE": (text) => utf16(text).swap16(),
};

for (const [name, pattern] of Object.entries(PAGES))
  test(`a page with ${name} keeps all its bytes, in any encoding and after any earlier run`, () => {
    const original = pattern.replace(/[①②③]|⟨.*?⟩/gs, "");
    const tagged = pattern.replace(/[⟨⟩]/g, "");
    const other = { ...SETUP, root: "/x/", attributes: new Map([["data-debug", "é"]]) };
    for (const [encoding, encode] of Object.entries(ENCODINGS)) {
      const tag = encoding.startsWith("UTF-16") ? TAG.replace("async", 'async charset="utf-8"') : TAG;
      const plain = tagged.replace(/[①③]/g, "");
      const marked = encode(plain.replace("②", tag.replace(">", ' data-prefetch="/index.html">')));
      const released = encode(tagged.replace("①", INLINE).replace("②", TAG).replace("③", HELD));
      for (const earlier of [encode(original), marked, released, prepare(marked, other).bytes]) {
        assert.deepEqual(prepare(earlier).bytes, marked, encoding);
        assert.deepEqual(prepare(earlier, UNMARKED).bytes, encode(plain.replace("②", tag)), encoding);
        assert.deepEqual(restore(earlier), encode(original), encoding);
      }
    }
  });

const MARKUP = [
  ..."<!doctype html>|<html>|<head>|</head>|<body>|</body>|<title>é</title>|<title>|<meta charset=utf-8>".split(
    "|",
  ),
  ..."<link href=a.css>|<base href=/x/>|<script defer src=a.js></script>|<script>|</script>|<template>".split(
    "|",
  ),
  ..."<!--|-->|<table>|<td>|<svg>|</svg>|<select>|<frameset>|<noscript>|</noscript>|<p>|é|<|<img src=a.jpg>".split(
    "|",
  ),
  ..."<a href=a.zip>|<A/download\nhref='a.pdf'>|</a>|\n|\r\n|\n  |\t| ".split("|"),
  '<meta http-equiv="Content-Security-Policy" content="img-src *">',
];

test(`any markup, after any runs, is restored byte for byte (seed ${SEED})`, async () => {
  const patient = { ...SETUP, root: undefined, attributes: new Map([["data-patience-ms", "900"]]) };
  const property = fc.property(
    fc.array(fc.constantFrom(...MARKUP), { maxLength: 16, size: "max" }),
    fc.constantFrom(...Object.values(ENCODINGS)),
    fc.array(fc.constantFrom(SETUP, UNMARKED, patient), { minLength: 1, maxLength: 3 }),
    (markup, encode, setups) => {
      const built = encode(markup.join(""));
      assert.deepEqual(restore(setups.reduce((bytes, setup) => prepare(bytes, setup).bytes, built)), built);
    },
  );
  await fc.assert(property, { numRuns: isFull ? 300 : 60 });
});

test("a page that is compressed, or in an unknown encoding, is left alone and reported", () => {
  for (const html of Object.values(PAGES))
    for (const bytes of [gzipSync(html), brotliCompressSync(html), Buffer.from(html, "utf16le")]) {
      assert.deepEqual(prepare(bytes).bytes, bytes);
      assert.match(prepare(bytes).notes.join(), /before you compress/);
    }
});

test("the tag is not put inside an element that is never closed", () => {
  for (const open of ["<title>x", "<script>x", "<template>", "<style>"])
    assert.equal(prepare(`<head>${open}`).text, `<head>${TAG}${open}`);
});

test("large listed images are marked in the tag, and their elements stay as they are", () => {
  const marked = [
    "<img src=/a.jpg#x>",
    '<img src=" grün &amp;.jpg ">',
    "<img src=a.jpg loading=LAZY>",
    "<base href=/x/><img src=../a.jpg>",
  ];
  const left = [
    ...["small.jpg", "missing.jpg", "a.jpg?v=1", "//cdn.example/a.jpg", "http://["].map(
      (url) => `<img src="${url}">`,
    ),
    "<base href=/x/><img src=a.jpg>",
  ];
  for (const html of marked) assert.equal(prepare(html).images, 1, html);
  for (const html of [...marked, ...left])
    assert.equal(prepare(html).text.replace(/<script.*script>/, ""), html);
  for (const html of left) assert.doesNotMatch(prepare(html).text, /data-prefetch/, html);
  const full = '<img src="https://www.example/x/a.jpg"><img src="/x/a.jpg"><img src="//cdn.example/x/a.jpg">';
  assert.equal(prepare(full, { ...SETUP, root: "https://www.example/x/" }).images, 2);
});

test("links to archives and links with download are marked, and links that open a file are not", () => {
  const html =
    '<a href=a.zip>1</a><a download="x" href=a.pdf>2</a><a href=a.pdf>3</a><a data-rivulet download href=a.zip>4</a><p><a href=a.zip>5<p>6';
  const { text, links } = prepare(html);
  assert.equal(links, 3);
  assert.match(
    text,
    /<a data-rivulet-auto="download" data-rivulet download href=a.zip>1<\/a><a data-rivulet-auto data-rivulet download="x"/,
  );
  assert.equal(prepare(text).text, text);
  assert.equal(prepare(text, UNMARKED).text, TAG + html);
});

test("a tag that was written by hand stays the only one", () => {
  const own = '<script src="/js/p2p.js" data-signal="wss://signal.example" data-manifest="/m.json"></script>';
  assert.deepEqual([prepare(own).text, prepare(own).notes], [own, []]);
  assert.equal(prepare(prepare("<head>").text + own).text, `<head>${own}`);
  const other = '<script src="https://cdn.example/rivulet.js?v=1"></script><img src=a.jpg>';
  assert.equal(prepare(other).text, other);
  assert.match(prepare(other).notes.join(), /kept, although it lacks data-signal="wss:\/\/signal.example"/);
});

test("fragments and AMP pages get no tag", () => {
  for (const html of [
    "<li><img src=a.jpg></li>",
    "google-site-verification: google1.html",
    "",
    "<html amp><head>",
  ])
    assert.equal(prepare(html, SETUP, "other.html").text, html);
});

test("a CSP stays as it is and covers the scripts; what it lacks is reported", () => {
  const under = (policy: string, more = "") =>
    prepare(
      `<head><meta http-equiv="Content-Security-Policy" content="${policy}">${more}</head><img src=a.jpg>`,
      UNMARKED,
    );
  const strict = under("default-src 'self'");
  assert.ok(strict.text.endsWith(`'self'">${TAG}</head><img src=a.jpg>`));
  assert.match(strict.notes.join(), /add wss:\/\/signal.example to connect-src/);
  for (const policy of [
    "img-src 'self'",
    "script-src 'self' 'unsafe-inline'; connect-src wss:",
    `script-src 'self'; connect-src wss://*.example`,
  ]) {
    assert.deepEqual(under(policy).notes, [], policy);
    assert.ok(under(policy).text.includes(`${policy}">${TAG}`), policy);
  }
  assert.match(
    under("script-src 'strict-dynamic' 'self' 'unsafe-inline' 'sha256-x'").notes.join(),
    /Rivulet is blocked/,
  );
  const nonced = under("script-src 'nonce-N'", '<script nonce="N"></script>');
  assert.deepEqual([nonced.notes, nonced.text.match(/nonce="N"/g)?.length], [[], 2]);
});

test("the site's URL path is detected from the URLs of its own files", () => {
  const cases = [
    ['<script src="/assets/app.js"></script>', "/"],
    ['<img data-rivulet="/docs/logo.png">', "/docs/"],
    ['<link href="/my docs/v2/assets/app.js?v=1">', "/my%20docs/v2/"],
    ['<base href="/app/"><script src="assets/app.js"></script>', "/app/"],
    ['<img src="/other/logo.png"><img src="/logo.png"><img src="/assets/app.js">', "/"],
    [
      '<img src="logo.png"><img src="https://cdn.example/x/logo.png"><a href="/blog/index.html"></a>',
      undefined,
    ],
  ] as const;
  const isFile = (path: string) => ["assets/app.js", "logo.png", "index.html"].includes(path);
  for (const [html, root] of cases)
    assert.equal(detectRoot(new Map([["index.html", new HtmlPage(Buffer.from(html))]]), isFile), root, html);
});

test("without a URL path, the tag is relative to the page or its base", () => {
  const sourceIn = (html: string, path: string) =>
    /src="(.*?)"/.exec(prepare(html, { ...SETUP, root: undefined }, path).text)?.[1];
  assert.equal(sourceIn("<head>", "index.html"), "./rivulet.js");
  assert.equal(sourceIn("<head>", "a/b/c.html"), "../../rivulet.js");
  assert.equal(sourceIn('<base href="../">', "a/b/c.html"), "../rivulet.js");
  assert.equal(sourceIn('<base href="/">', "a/b/c.html"), "/rivulet.js");
});

test("with patience-ms the tag is deferred, and runs before the page's modules", () => {
  const setup = { ...UNMARKED, attributes: new Map([...SETUP.attributes, ["data-patience-ms", "3000"]]) };
  const tag = TAG.replace(
    "data-rivulet-prepared async",
    'data-patience-ms="3000" data-rivulet-prepared defer',
  );
  for (const page of [
    '<head>\n  <title>a</title>\n  ②⟨\n  ⟩<script type="module" src="a.js"></script>\n  <link href="a.css">\n</head>',
    '<head><title>a</title>②<script defer src="a.js"></script></head>',
    '<head><title>a</title>②</head><body><script type="module" src="a.js"></script>',
  ]) {
    const expected = page.replace("②", tag).replace(/[⟨⟩]/g, "");
    assert.equal(prepare(page.replace(/②(⟨[^⟩]*⟩)?/, ""), setup).text, expected);
    assert.equal(prepare(expected, setup).text, expected);
  }
});

test("a CSP source allows the WebSocket only with its scheme, port and path", () => {
  for (const [source, signal, isAllowed] of [
    ["wss://signal.example:8443", "wss://signal.example:8443", true],
    ["wss://signal.example:*", "wss://signal.example:9000", true],
    ["wss://signal.example:8443", "wss://signal.example:9000", false],
    ["wss://signal.example:8443", "wss://signal.example", false],
    ["wss://signal.example", "wss://signal.example:8443", false],
    ["wss://signal.example/chat", "wss://signal.example/rivulet", false],
    ["signal.example", "wss://signal.example", false],
  ] as const) {
    const html = `<head><meta http-equiv="Content-Security-Policy" content="connect-src ${source}">`;
    const { notes } = prepare(html, { ...SETUP, attributes: new Map([["data-signal", signal]]) });
    assert.equal(/Peers are blocked/.test(notes.join()), !isAllowed, `${source} for ${signal}`);
  }
});

test("the tag's attributes are read as the page reads them", () => {
  const withSet = (name: string, value: string) =>
    prepare("<title>a</title>", { ...SETUP, attributes: new Map([...SETUP.attributes, [name, value]]) });
  assert.equal(withSet("data-worker", "False").hasWorker, false);
  assert.equal(
    prepare('<script src="/rivulet.js" data-signal="wss://a" data-worker="0"></script>').hasWorker,
    false,
  );
  assert.match(withSet("data-patience-ms", "3_000").text, / defer>/);
});

const CDN = "https://cdn.example/x/";
const WITH_CDN = { ...SETUP, attributes: new Map([...SETUP.attributes, ["data-mirrors", CDN]]) };

test("on a CDN, only images with CORS are prefetched, and no download link is marked", () => {
  const images = ["", "crossorigin", "crossorigin=use-credentials"].map(
    (how) => `<img ${how} src="${CDN}a.jpg">`,
  );
  const { images: counted, links } = prepare(`${images.join("")}<a href="${CDN}a.zip">`, WITH_CDN);
  assert.deepEqual([counted, links], [1, 0]);
});

test("a CSP that blocks the CDN is reported", () => {
  const notesUnder = (sources: string) =>
    prepare(
      `<head><meta http-equiv="Content-Security-Policy" content="connect-src wss: ${sources}">`,
      WITH_CDN,
    ).notes;
  assert.match(notesUnder("'self'").join(), /add https:\/\/cdn.example to connect-src/);
  assert.deepEqual(notesUnder("*.example"), []);
});

test("a mirror's path is not taken for the site's", () => {
  for (const html of [`<base href="${CDN}"><img src="a.jpg">`, '<img src="/static/a.jpg">']) {
    const pages = new Map([["index.html", new HtmlPage(Buffer.from(html))]]);
    assert.equal(detectRoot(pages, SETUP.isListed, [CDN, "/static/"]), undefined, html);
  }
});

test("under a <base> on the CDN, the tag needs the site's own host", () => {
  const html = `<base href="${CDN}">`;
  const { text } = prepare(html, { ...WITH_CDN, root: "https://www.example/" });
  assert.match(text, /data-worker="https:\/\/www.example\/rivulet-sw.js"/);
  const { hasWorker, notes } = prepare(html, WITH_CDN);
  assert.equal(hasWorker, false);
  assert.match(notes.join(), /--base/);
});
