import assert from "node:assert/strict";
import { after, before, describe, it } from "node:test";
import type { Site } from "#demo/server/site.ts";
import { BOTH_WORK, resultText, testDevice, untilResult } from "../../demo/support/device-page.ts";
import { startSmallSite } from "../../demo/support/small-site.ts";
import { endSoon } from "../../support/end-soon.ts";
import { launchFirefox } from "../../support/firefox.ts";
import { launchChromium69 } from "../../support/old-chromium/chromium-69.ts";
import { launchChromium87 } from "../../support/old-chromium/chromium-87.ts";
import { launchWebKit } from "../../support/webkit.ts";

let site: Site;
before(async () => {
  site = await startSmallSite();
});
after(() => site.close().then(endSoon));

describe("the demo's device page", () => {
  it("says yes twice in Firefox", async (t) => {
    const firefox = await launchFirefox();
    t.after(() => firefox.close());
    assert.match(
      await testDevice(await firefox.browser.newPage(), `${site.origin.url}/device.html`),
      BOTH_WORK,
    );
  });

  it("says yes twice in Chromium 87", async (t) => {
    const { browser, close } = await launchChromium87();
    t.after(close);
    assert.match(await testDevice(await browser.newPage(), site.deviceUrl), BOTH_WORK);
  });

  it("says that Chromium 69 is too old", async (t) => {
    const { browser, close } = await launchChromium69();
    t.after(close);
    const page = await browser.newPage();
    await page.goto(site.deviceUrl);
    const text = await page.evaluate('document.querySelector("main").innerText');
    assert.match(String(text), /No\s+This browser is too old.*Chrome\/69/s);
  });

  it("says no twice in WebKitGTK, which has no WebRTC", async (t) => {
    const webkit = await launchWebKit();
    t.after(() => webkit.close());
    await webkit.open(`${site.origin.url}/device.html`);
    const text = await untilResult(() => webkit.evaluate(resultText));
    assert.match(
      text,
      /Download from peers No This browser has no WebRTC.*Upload to peers No This.*WebRTC No/,
    );
  });
});
