import assert from "node:assert/strict";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import type { Page } from "puppeteer-core";
import { MIB } from "#sdk/base/bytes.ts";
import { bytesOf } from "#test/support/client/sample.ts";
import { casesOf } from "#test/support/full.ts";
import { waitFor } from "#test/support/wait-for.ts";
import { HEAD, openPreparedSite, sharedFirefox, wasmOf } from "./support/first-visit.ts";
import { RESPONSE_USES } from "./support/response-uses.ts";

const firefox = sharedFirefox();
/** The early script leaves smaller files alone. */
const [DATA, WASM] = [bytesOf(MIB), wasmOf(MIB)];
const FILES = {
  ...{ "a.data": DATA, "cut.data": DATA, "stalled.data": DATA, "stalled.form": DATA },
  ...{ "c.wasm": WASM, "stalled.wasm": WASM, "invalid.wasm": DATA },
};

for (const browser of casesOf(["Chromium", "Firefox"]))
  test(`${browser}: a response that the early script wraps behaves as the browser's own`, async (t) => {
    const site = await openPreparedSite(
      t,
      { ...FILES, "index.html": `${HEAD}<script>${RESPONSE_USES}</script>` },
      { browser: browser === "Firefox" ? await firefox() : undefined },
    );
    const plain = readFileSync(join(site.folder, "index.plain.html"), "utf8");
    const tag = '<script src="/rivulet-early.js" data-files="/"></script>';
    writeFileSync(join(site.folder, "index.html"), plain.replace(HEAD, HEAD + tag));
    const stalled = { stallAfterBytes: MIB / 2 };
    site.origin.faults
      .set("/cut.data", { cutAfterBytes: MIB / 2 })
      .set("/stalled.data", stalled)
      .set("/stalled.wasm", stalled)
      .set("/stalled.form", { ...stalled, headers: { "Content-Type": "application/x-www-form-urlencoded" } });
    const [own, wrapped] = [await site.visit("/index.plain.html"), await site.visit("/index.html")];
    const seenBy = async (page: Page) => Object(await waitFor(() => page.evaluate("window.seen")));
    const seen = await seenBy(wrapped);
    for (const [use, expected] of Object.entries(await seenBy(own)))
      await t.test(use, () => assert.deepEqual(seen[use], expected));
    assert.ok(await wrapped.evaluate('fetch("a.data").then((response) => Object.hasOwn(response, "url"))'));
    // Firefox logs the error of a constructed body, also if the page handles it.
    const complaints = site.complaints().filter((line) => !line.includes("Failed to read data"));
    assert.deepEqual(complaints, []);
  });
