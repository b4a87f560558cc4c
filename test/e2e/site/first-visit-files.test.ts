import assert from "node:assert/strict";
import { createHash } from "node:crypto";
import { statSync, utimesSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { type TestContext, test } from "node:test";
import { brotliCompressSync, constants, gzipSync } from "node:zlib";
import type { Page } from "puppeteer-core";
import { MIB } from "#sdk/base/bytes.ts";
import { bytesOf } from "#test/support/client/sample.ts";
import { casesOf, fullTest } from "#test/support/full.ts";
import { waitForStats } from "#test/support/pages/visit.ts";
import { waitFor } from "#test/support/wait-for.ts";
import {
  type BrowserName,
  HEAD,
  LARGE_BYTES,
  openPreparedSite,
  STALL_BYTES,
  sharedFirefox,
  wasmOf,
} from "./support/first-visit.ts";
import { LOADERS } from "./support/loaders.ts";

const BROWSERS: readonly BrowserName[] = ["Chromium", "Firefox"];
const firefox = sharedFirefox();
const DATA = bytesOf(LARGE_BYTES);
/** Text, which compresses to a little more than half. */
const textOf = (length: number) => Buffer.from(Buffer.from(DATA.subarray(0, length / 2)).toString("hex"));

/** A page that runs each loader as it opens. `window.seen` gets what they saw. */
function pageOf(...calls: readonly string[]): string {
  return `${HEAD}<script src="loaders.js"></script><script>Promise.all([${calls}]).then((all) => (window.seen = all))</script>`;
}

async function seenBy(visiting: Promise<Page> | Page): Promise<Record<string, unknown>[]> {
  const page = await visiting;
  return (await waitFor(() => page.evaluate("window.seen"), { seconds: 90 })) as Record<string, unknown>[];
}

async function openSite(
  t: TestContext,
  browser: BrowserName,
  files: Record<string, string | Uint8Array>,
  options = {},
) {
  return openPreparedSite(
    t,
    { "loaders.js": LOADERS, "empty.html": HEAD, ...files },
    { browser: browser === "Firefox" ? await firefox() : undefined, ...options },
  );
}

const sha256 = (bytes: Uint8Array) => createHash("sha256").update(bytes).digest("hex");

const HOSTS = [
  ["Chromium", "CDN/"],
  ["Chromium", ""],
  ["Firefox", "CDN/"],
] as const;

for (const [browser, host] of casesOf(HOSTS))
  test(`${browser}: what a page loads from ${host ? "a CDN" : "its host"} as it opens comes from a peer, unseen, and is not downloaded again`, async (t) => {
    const loads = casesOf([
      ["a.data", DATA, `byFetch("${host}a.data")`],
      ["c.wasm", wasmOf(LARGE_BYTES), `byWasm("${host}c.wasm")`],
    ] as const);
    const files = Object.fromEntries(loads.map(([name, bytes]) => [name, bytes]));
    const calls = loads.map(([, , call]) => call);
    const paths = Object.keys(files).map((name) => `/${name}`);
    const site = await openSite(
      t,
      browser,
      { ...files, "index.html": pageOf(...calls) },
      { hasCdn: host !== "" },
    );
    const plain = await seenBy(site.visit("/index.plain.html"));
    await site.holder(paths);
    site.stall(paths);
    const page = await site.visit("/index.html");
    assert.deepEqual(await seenBy(page), plain);
    for (const path of paths) assert.ok(site.origin.log.bytes(path) <= STALL_BYTES + 1, path);
    // The piece in which the origin stopped counts for both.
    await waitForStats(
      { page },
      ({ originBytes, peerBytes }) =>
        Math.abs((originBytes + peerBytes) / paths.length - LARGE_BYTES) < STALL_BYTES / 2,
    );

    await waitFor(() => page.evaluate("navigator.serviceWorker.controller !== null"));
    await page.goto("about:blank");
    site.origin.log.reset();
    const again = await seenBy(site.visit("/index.html", page.browserContext()));
    assert.deepEqual(
      again.map(({ sha256 }) => sha256),
      plain.map(({ sha256 }) => sha256),
    );
    // The origin confirms each file with one byte.
    for (const path of paths) assert.ok(site.origin.log.bytes(path) <= 1, path);
    assert.deepEqual(site.complaints(), []);
  });

for (const browser of BROWSERS)
  fullTest(
    `${browser}: a lone visitor's page sees its requests end as without Rivulet, and sends the same ones`,
    async (t) => {
      const calls = ["data", "cut", "missing", "down"].map((name) => `byFetch("${name}.data")`);
      const others = [
        'byFetch("stalled.data", "abort")',
        'byFetch("data.data?byob", "byob")',
        'byWasm("c.wasm", "stack")',
        'byXhr("data.data?xhr")',
      ];
      const files = Object.fromEntries(
        ["data", "cut", "missing", "down", "stalled"].map((name) => [`${name}.data`, DATA]),
      );
      const site = await openSite(t, browser, {
        ...files,
        "c.wasm": wasmOf(LARGE_BYTES),
        "index.html": pageOf(...calls, ...others),
      });
      site.origin.faults
        .set("/cut.data", { cutAfterBytes: 2 * MIB })
        .set("/missing.data", { status: 404 })
        .set("/down.data", { down: true })
        .set("/stalled.data", { stallAfterBytes: 2 * MIB });
      const visit = async (path: string) => {
        site.origin.log.reset();
        const seen = await seenBy(site.visit(path));
        // Browsers repeat a request whose connection was dropped, as often as they have connections.
        const requests = site.origin.log.requests().filter((one) => /(?<!down)\.(data|wasm)$/.test(one.path));
        const sent = requests.map(({ path, headers }) =>
          JSON.stringify([path, { ...headers, referer: Boolean(headers.referer) }], sortedKeys),
        );
        return { seen, sent: sent.sort() };
      };
      assert.deepEqual(await visit("/index.html"), await visit("/index.plain.html"));
    },
  );

function sortedKeys(_: string, value: unknown): unknown {
  return value?.constructor === Object ? Object.fromEntries(Object.entries(value).sort()) : value;
}

for (const host of ["", "CDN/"])
  fullTest(
    `${host}game.data.br with a Content-Encoding comes from a peer, and is not downloaded again`,
    async (t) => {
      const name = "game.data.br";
      const path = `/${name}`;
      const site = await openSite(
        t,
        "Chromium",
        {
          [name]: brotliCompressSync(textOf(2 * LARGE_BYTES), {
            params: { [constants.BROTLI_PARAM_QUALITY]: 1 },
          }),
          "index.html": pageOf(`byFetch("${host}${name}")`),
        },
        { hasCdn: host !== "" },
      );
      site.origin.faults.set(path, {
        headers: { "Content-Encoding": "br" },
      });
      const plain = await seenBy(site.visit("/index.plain.html"));
      await site.holder([`${site.origin.url}${path}/.decoded`]);
      site.stall([path]);
      const page = await site.visit("/index.html");
      assert.deepEqual(await seenBy(page), plain);
      assert.ok(site.origin.log.bytes(path) <= STALL_BYTES + 1);
      await page.goto("about:blank");
      site.origin.log.reset();
      // The Service Worker cannot make a response of the type `cors`.
      const again = plain.map((seen) => ({ ...seen, type: "basic" }));
      assert.deepEqual(await seenBy(site.visit("/index.html", page.browserContext())), again);
      assert.equal(site.origin.log.bytes(path), 0);
      assert.deepEqual(site.complaints(), []);
    },
  );

fullTest("a .gz that a CDN sends as it is comes from a peer, although CORS hides that", async (t) => {
  const files = {
    "a.gz": gzipSync(textOf(2 * LARGE_BYTES), { level: 1 }),
    "index.html": pageOf('byFetch("CDN/a.gz")'),
  };
  const site = await openSite(t, "Chromium", files, { hasCdn: true });
  const plain = await seenBy(site.visit("/index.plain.html"));
  await site.holder(["/a.gz"]);
  site.stall(["/a.gz"]);
  assert.deepEqual(await seenBy(site.visit("/index.html")), plain);
});

fullTest("a .gz that the origin sends as it is comes from a peer too, at the start and later", async (t) => {
  const site = await openSite(t, "Chromium", {
    "a.gz": gzipSync(textOf(2 * LARGE_BYTES), { level: 1 }),
    "index.html": pageOf('byFetch("a.gz")'),
  });
  const plain = await seenBy(site.visit("/index.plain.html"));
  await site.holder(["/a.gz"]);
  site.stall(["/a.gz"]);
  assert.deepEqual(await seenBy(site.visit("/index.html")), plain);
  const late = await site.visit("/empty.html");
  await waitFor(() => late.evaluate("window.Rivulet?.current?.stats.peers.length > 0 && Rivulet.controlled"));
  await late.evaluate(LOADERS);
  assert.deepEqual([await late.evaluate('byFetch("a.gz")')], plain);
  assert.ok(site.origin.log.bytes("/a.gz") <= STALL_BYTES + 2);
});

for (const [kind, options] of Object.entries({
  "compresses it": { compress: true },
  "has no ranges": { ranges: false },
  "is a CDN that compresses it": { compress: true, hasCdn: true },
}))
  fullTest(`a file comes from a peer, without a second download, if the origin ${kind}`, async (t) => {
    const site = await openSite(
      t,
      "Chromium",
      {
        "a.txt": textOf(LARGE_BYTES),
        "index.html": pageOf(`byFetch("${"hasCdn" in options ? "CDN/" : ""}a.txt")`),
      },
      options,
    );
    const plain = await seenBy(site.visit("/index.plain.html"));
    await site.holder(["/a.txt"]);
    site.stall(["/a.txt"]);
    assert.deepEqual(await seenBy(site.visit("/index.html")), plain);
    // The holder checks the file, or on a CDN the visitor probes it: CORS hides Content-Encoding.
    assert.equal(site.origin.log.requests("/a.txt").length, 2);
    assert.ok(site.origin.log.bytes("/a.txt") <= STALL_BYTES + 1);
  });

for (const [where, at, isDated] of [
  ["start", 1000, false],
  ["end", LARGE_BYTES - 1000, true],
] as const)
  fullTest(
    `a file that was edited at its ${where} since the manifest comes from the origin alone`,
    async (t) => {
      const site = await openSite(t, "Chromium", {
        "a.data": DATA,
        "index.html": pageOf('byFetch("a.data")'),
      });
      await site.holder(["/a.data"]);
      const [file, edited] = [
        join(site.folder, "a.data"),
        DATA.map((byte, index) => (index === at ? byte ^ 1 : byte)),
      ];
      const { mtime } = statSync(file);
      writeFileSync(file, edited);
      const modified = isDated ? new Date(Date.now() + 5000) : mtime;
      utimesSync(file, modified, modified);
      site.slowDown(["/a.data"], 8);
      assert.equal((await seenBy(site.visit("/index.html")))[0]?.sha256, sha256(edited));
      assert.equal(site.origin.log.requests("/a.data").length, 1);
    },
  );

for (const isReplaced of [false, true])
  fullTest(
    `if the engine ends after a takeover, the origin continues ${isReplaced ? "no other version" : "the file"}`,
    async (t) => {
      const flags = ["--set", "upload-bytes-per-second=100000"];
      const site = await openSite(
        t,
        "Chromium",
        { "a.data": DATA, "index.html": pageOf('byFetch("a.data")') },
        { flags },
      );
      await site.holder(["/a.data"]);
      site.slowDown(["/a.data"], 90);
      const page = await site.visit("/index.html");
      await waitFor(
        async () => (await page.evaluate("window.Rivulet?.current?.stats.peerBytes ?? 0")) !== 0,
        { seconds: 60 },
      );
      if (isReplaced) writeFileSync(join(site.folder, "a.data"), bytesOf(LARGE_BYTES, 9));
      site.slowDown(["/a.data"], 0.5);
      await page.evaluate("Rivulet.current.destroy()");
      const [seen] = await seenBy(page);
      assert.deepEqual(
        [seen?.sha256, seen?.error],
        isReplaced ? [undefined, "TypeError"] : [sha256(DATA), undefined],
      );
    },
  );

fullTest(
  "with patience-ms, a page's first request waits for a peer although the origin is fast",
  async (t) => {
    const flags = ["--set", "patience-ms=60000"];
    const site = await openSite(
      t,
      "Chromium",
      { "a.data": DATA, "index.html": pageOf('byFetch("a.data")') },
      { flags },
    );
    await site.holder(["/a.data"]);
    site.origin.log.reset();
    assert.equal((await seenBy(site.visit("/index.html")))[0]?.sha256, sha256(DATA));
    assert.ok(site.origin.log.copies("/a.data") < 0.15);
  },
);
