import assert from "node:assert/strict";
import { test } from "node:test";
import { launchChromium } from "#test/support/chromium.ts";
import { CONNECT_CASES } from "#test/support/cli/csp-cases.ts";
import { startTestOrigin } from "#test/support/test-origin.ts";

test("Chromium blocks the connections that `rivulet check` says a CSP blocks", async (t) => {
  const origin = await startTestOrigin({ files: new Map([["/index.html", Buffer.from("<!doctype html>")]]) });
  t.after(() => origin.close());
  const chromium = await launchChromium();
  t.after(() => chromium.close());
  const page = await chromium.browser.newPage();
  const withPort = (text: string) => text.replaceAll("PORT", new URL(origin.url).port);
  const found: unknown[] = [];
  for (const [sources, url] of CONNECT_CASES) {
    const policy = `connect-src ${withPort(sources)}; img-src 'none'`;
    origin.faults.set("/", { headers: { "Content-Security-Policy": policy, "Cache-Control": "no-store" } });
    await page.goto(withPort("http://localhost:PORT/"));
    // Violations are reported in order, and the image's is certain.
    const first = await page.evaluate(`new Promise(async (resolve) => {
      document.addEventListener("securitypolicyviolation", (event) => resolve(event.effectiveDirective));
      const url = ${JSON.stringify(withPort(url))};
      if (url.startsWith("ws")) await new Promise((failed) => (new WebSocket(url).onerror = failed));
      else await fetch(url).catch(() => {});
      new Image().src = "/last.png";
    })`);
    found.push([sources, url, first === "img-src"]);
  }
  assert.deepEqual(found, CONNECT_CASES);
});
