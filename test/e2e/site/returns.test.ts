import assert from "node:assert/strict";
import { createHash } from "node:crypto";
import { utimesSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { type TestContext, test } from "node:test";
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
import { RESPONSE_USES } from "./support/response-uses.ts";
import { damageWholeFile, storedKeys, waitUntilJoined } from "./support/whole-files.ts";

const firefox = sharedFirefox();
const DATA = bytesOf(LARGE_BYTES);
const sha256 = (bytes: Uint8Array) => createHash("sha256").update(bytes).digest("hex");
/** `wasTakenOver`: whether the page reads the record of a response itself. */
const PAGE = `${HEAD}<script src="loaders.js"></script><script>
  const wasTakenOver = (url) => fetch(url).then(async (response) => (await response.blob()) && Object.hasOwn(response, "url"));
  const named = "a.data";
</script>`;

/** A lone visitor whose store has these files, each as one record, and whose HTTP cache has none. */
async function returned(
  t: TestContext,
  browser: BrowserName,
  {
    files = { "a.data": DATA },
    records = 1,
    ...options
  }: Omit<Parameters<typeof openPreparedSite>[2] & object, "files"> & {
    files?: Record<string, Uint8Array>;
    records?: number;
  } = {},
) {
  const site = await openPreparedSite(
    t,
    {
      ...files,
      "loaders.js": LOADERS,
      "empty.html": HEAD,
      "index.html": `${PAGE}<script>[${Object.keys(files).map((name) => `"${name}"`)}]</script>`,
    },
    { browser: browser === "Firefox" ? await firefox() : undefined, ...options },
  );
  const holder = await site.holder(Object.keys(files));
  const page = await site.visit("/empty.html");
  await waitFor(() => page.evaluate("window.Rivulet?.current?.stats.peers.length > 0 && Rivulet.controlled"));
  for (const name of Object.keys(files))
    await page.evaluate(
      `fetch("${options.hasCdn ? `${site.origin.url}/` : ""}${name}").then((response) => response.blob()).then(() => {})`,
    );
  await waitUntilJoined(page, records);
  await holder.close();
  await page.goto(page.url().replace("empty", "index"));
  site.origin.log.reset();
  return { site, page };
}

const hashBy = async (page: Page, call: string) => Object(await page.evaluate(call)).sha256;

for (const [browser, hasCdn] of casesOf([
  ["Chromium", false],
  ["Chromium", true],
  ["Firefox", false],
  ["Firefox", true],
] as const))
  test(`${browser}: a return reads a file of ${hasCdn ? "a CDN" : "its host"} from one record`, async (t) => {
    const { site, page } = await returned(t, browser, { hasCdn });
    const url = `${site.origin.url}/a.data`;

    await t.test("the page sees what the origin would send, and the origin sees no request", async () => {
      assert.equal((await storedKeys(page)).length, 1);
      assert.equal(await page.evaluate(`wasTakenOver("${url}")`), true);
      const seen = [
        await page.evaluate(`byFetch("${url}")`),
        await page.evaluate(`byFetch("${url}", "byob")`),
      ];
      assert.equal(await hashBy(page, `byXhr("${url}")`), sha256(DATA));
      assert.deepEqual(site.origin.log.requests("/a.data"), []);
      const plain = await (await site.visit("/index.plain.html")).evaluate(`byFetch("${url}")`);
      // The Service Worker cannot make a response of the type `cors`.
      const expected = { ...Object(plain), type: "basic" };
      assert.deepEqual(seen, [expected, expected]);
      assert.deepEqual(site.complaints(), []);
    });

    // For a while the Service Worker can still give this page the intact record.
    await page.reload();
    for (const call of [`byFetch("${url}")`, `byFetch("${url}", "byob")`, `byXhr("${url}")`])
      await t.test(`a flipped bit in the record does not reach ${call.replace(url, "…")}`, async () => {
        await damageWholeFile(page, 3 * MIB);
        site.origin.log.reset();
        assert.equal(await hashBy(page, call), sha256(DATA));
        assert.ok(site.origin.log.bytes("/a.data") >= LARGE_BYTES - 3 * MIB);
        assert.deepEqual(await storedKeys(page), []);
      });
  });

fullTest("a stored file is revalidated as the HTTP cache would, and its ranges are exact", async (t) => {
  const { site, page } = await returned(t, "Chromium", { cacheControl: "no-cache" });
  assert.equal(await page.evaluate('wasTakenOver("a.data")'), true);
  assert.deepEqual(
    site.origin.log.requests("/a.data").map(({ status }) => status),
    [304],
  );
  const range = `fetch("a.data", { headers: { range: "bytes=70000-3000000" } }).then(async (response) =>
    [response.status, response.headers.get("content-range"), await sha256Of(await response.arrayBuffer())])`;
  assert.deepEqual(await page.evaluate(range), [
    206,
    `bytes 70000-3000000/${LARGE_BYTES}`,
    sha256(DATA.subarray(70_000, 3_000_001)),
  ]);

  const [file, edited, later] = [
    join(site.folder, "a.data"),
    bytesOf(LARGE_BYTES, 9),
    new Date(Date.now() + 5000),
  ];
  writeFileSync(file, edited);
  utimesSync(file, later, later);
  assert.equal(await hashBy(page, 'byFetch("a.data")'), sha256(edited));
});

test("a returning visitor counts the record as stored bytes, and seeds it", async (t) => {
  const { site, page } = await returned(t, "Chromium");
  assert.equal(await hashBy(page, 'byFetch("a.data")'), sha256(DATA));
  site.stall(["/a.data"]);
  const next = await site.visit("/index.html");
  await waitFor(() => next.evaluate("window.byFetch !== undefined"));
  assert.equal(await hashBy(next, 'byFetch("a.data")'), sha256(DATA));
  assert.ok(site.origin.log.bytes("/a.data") <= STALL_BYTES + 1);
  await waitForStats({ page }, ({ storeBytes }) => storeBytes === LARGE_BYTES);
});

test("a return whose `load` never comes uses peers for a download that only the Service Worker sees", async (t) => {
  const never = `${PAGE}<img src="/never.png">`;
  const files = {
    "a.data": DATA,
    "never.png": DATA,
    "loaders.js": LOADERS,
    "empty.html": HEAD,
    "index.html": never,
  };
  const site = await openPreparedSite(t, files, { flags: ["--exclude", "never.png"] });
  site.origin.faults.set("/never.png", { stallAfterBytes: 1 });
  await site.holder(["/a.data"]);
  const page = await site.visit("/empty.html");
  await waitFor(() => page.evaluate("window.Rivulet?.current?.stats.peers.length > 0 && Rivulet.controlled"));
  await page.goto(page.url().replace("empty", "index"), { waitUntil: "domcontentloaded" });
  await waitFor(() => page.evaluate("window.Rivulet?.controlled"));
  assert.equal(
    await page.evaluate(
      'performance.getEntriesByType("resource").some(({ name }) => name.includes("rivulet-site"))',
    ),
    false,
  );
  site.slowDown(["/a.data"], 600);
  assert.equal(await hashBy(page, 'byXhr("a.data")'), sha256(DATA));
  assert.notEqual(await page.evaluate("document.readyState"), "complete");
});

for (const browser of ["Chromium", "Firefox"] as const)
  fullTest(`${browser}: a response from a record behaves as the browser's own`, async (t) => {
    const wasm = wasmOf(LARGE_BYTES);
    const files = {
      ...{ "a.data": DATA, "cut.data": DATA, "stalled.data": DATA, "stalled.form": DATA },
      ...{ "c.wasm": wasm, "stalled.wasm": wasm, "invalid.wasm": DATA },
    };
    const { site, page } = await returned(t, browser, {
      files,
      records: 2,
    });
    const stalled = { stallAfterBytes: MIB / 2 };
    site.origin.faults
      .set("/stalled.data", stalled)
      .set("/stalled.wasm", stalled)
      .set("/stalled.form", { ...stalled, headers: { "Content-Type": "application/x-www-form-urlencoded" } });
    const seenBy = async (one: Page, uses: string) => {
      await one.evaluate(`{ ${uses} }`);
      return Object(await waitFor(() => one.evaluate("window.seen")));
    };
    // A query would make each request that of another file.
    const seen = await seenBy(page, RESPONSE_USES.replace('"?" + requests++', '""'));
    for (const name of Object.keys(files)) assert.ok(site.origin.log.copies(`/${name}`) < 0.01, name);
    for (const [use, expected] of Object.entries(
      await seenBy(await site.visit("/index.plain.html"), RESPONSE_USES),
    ))
      await t.test(use, () => assert.deepEqual(seen[use], expected));
  });
