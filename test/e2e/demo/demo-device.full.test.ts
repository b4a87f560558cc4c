import assert from "node:assert/strict";
import { after, before, describe, it, type TestContext } from "node:test";
import { KnownDevices, type Page } from "puppeteer-core";
import type { Site } from "#demo/server/site.ts";
import { BOTH_WORK, onUpload, testDevice } from "../../demo/support/device-page.ts";
import { startSmallSite } from "../../demo/support/small-site.ts";
import { type Chromium, launchChromium, WITHOUT_GPU } from "../../support/chromium.ts";
import { endSoon } from "../../support/end-soon.ts";
import { waitFor } from "../../support/wait-for.ts";

let site: Site;
let chromium: Chromium;
let url: string;
before(async () => {
  site = await startSmallSite({ devices: { host: "127.0.0.1", tls: undefined } });
  chromium = await launchChromium({ args: [...WITHOUT_GPU, "--ignore-certificate-errors"] });
  url = `${site.url}/device.html`;
});
after(() => Promise.all([chromium.close(), site.close()]).then(endSoon));

async function newPage(t: TestContext): Promise<Page> {
  const context = await chromium.browser.createBrowserContext();
  t.after(() => context.close());
  return context.newPage();
}

describe("the demo's device page", () => {
  it("tells a phone, through --host, that both directions work and that uploads are off by default", async (t) => {
    const page = await newPage(t);
    await page.emulate(KnownDevices["iPhone 15"]);
    const text = await testDevice(page, site.deviceUrl.replace("https:", "http:"));
    assert.equal(page.url(), `${site.deviceUrl}/`);
    assert.match(text, /Download from peers Yes This browser received 524 kB/);
    assert.match(
      text,
      /Upload to peers Yes, but off by default The test peer received 524 kB.*metered: "ignore"/,
    );
    assert.deepEqual(
      site.origin.log.requests().filter(({ path, bytes }) => path.endsWith(".bin") && bytes > 1),
      [],
    );
    for (const path of ["/video.html", "/share.json", "/build/../index.html"])
      assert.equal((await page.goto(site.deviceUrl + path))?.status(), 404, path);
    await waitFor(() => ![...site.origin.files.keys()].some((path) => path.startsWith("/device/")));
  });

  it("says no to the upload alone when the browser damages what it sends", async (t) => {
    const damage = onUpload("frame = frame.slice(); frame[frame.length - 1] ^= 1");
    const text = await testDevice(await newPage(t), url, damage);
    assert.match(
      text,
      /Download from peers Yes This.*Upload to peers No The peers connected, but the data arrived damaged/,
    );
  });

  it("explains itself where its script does not run", async (t) => {
    const page = await newPage(t);
    await page.setJavaScriptEnabled(false);
    await page.goto(url);
    // biome-ignore lint/performance/useDomNodeTextContent: only visible text counts
    const text = await page.$eval("main", (main) => main.innerText);
    assert.match(text, /has not started.*too old/s);
    assert.doesNotMatch(text, /Upload to peers/);
  });

  it("says no where its script does not parse, but not where that fails to load", async (t) => {
    const verdict = async () => {
      const page = await newPage(t);
      await page.goto(url);
      // biome-ignore lint/performance/useDomNodeTextContent: only visible text counts
      return page.$eval("main", (main) => main.innerText.replace(/\s+/g, " "));
    };
    t.after(() =>
      [site.origin.files, site.origin.faults].map((changes) => changes.delete("/build/device.js")),
    );
    site.origin.files.set("/build/device.js", Buffer.from("a ?!= b"));
    assert.match(await verdict(), /Download and upload No This browser is too old.*Chrome\/\d+/);
    site.origin.faults.set("/build/device.js", { status: 404 });
    assert.match(await verdict(), /Download and upload Not tested The test's script did not load/);
  });

  it("shows its verdicts on a TV's screen, and works with arrow keys and OK", async (t) => {
    const page = await newPage(t);
    const focused = () => page.evaluate("document.activeElement.textContent");
    // The longest verdicts.
    await testDevice(page, url, "navigator.globalPrivacyControl = true");
    for (const height of [1080, 720]) {
      await page.setViewport({ width: (height * 16) / 9, height });
      const { bottom } = await page.$eval(".verdicts", (verdicts) =>
        verdicts.getBoundingClientRect().toJSON(),
      );
      assert.ok(bottom < 0.95 * height, `they end at ${bottom} of ${height} px`);
    }
    assert.equal(await focused(), "Test again");
    await page.keyboard.press("ArrowLeft");
    assert.equal(await focused(), "Status");
    await page.keyboard.press("ArrowRight");
    await page.keyboard.press("ArrowDown");
    await page.waitForFunction("scrollY > 0");
    const entries = await page.evaluate("history.length");
    await Promise.all([page.waitForNavigation(), page.keyboard.press("Enter")]);
    assert.deepEqual([page.url(), await page.evaluate("history.length")], [url, entries]);
  });

  it("tries both directions despite Global Privacy Control, and says that both are off", async (t) => {
    const text = await testDevice(await newPage(t), url, "navigator.globalPrivacyControl = true");
    assert.match(
      text,
      /not download, because the browser sends Global.*not upload, because the browser sends Global/,
    );
  });

  it("does not blame the device when a WebSocket is refused", async (t) => {
    for (const name of ["run", "signal"]) {
      const refuse = `window.WebSocket = class extends WebSocket {
        constructor(url) { super(String(url).replace("/device/${name}", "/missing")); }
      }`;
      const text = await testDevice(await newPage(t), url, refuse);
      assert.match(text, /Download from peers Not tested.*Upload to peers Not tested The WebSocket/, name);
    }
  });
});

// These wait for the page's own timeouts.
describe("the demo's device page", { concurrency: true }, () => {
  it("says yes twice on a desktop, although it is slow to upload", async (t) => {
    const late = onUpload(`window.resumed ??= new Promise((resolve) => setTimeout(resolve, 6000));
      const copy = frame.slice();
      return void resumed.then(() => send.call(this, copy))`);
    const text = await testDevice(await newPage(t), url, late);
    assert.match(text, BOTH_WORK);
    assert.match(text, /Secure context Yes.*WebRTC Yes.*Media Source \(MSE\).*Storage Yes/);
    assert.doesNotMatch(text, /has not started/);
  });

  it("ends when the upload never arrives", async (t) => {
    const text = await testDevice(await newPage(t), url, onUpload("return"));
    assert.match(text, /Download from peers Yes This.*Upload to peers No .*did not arrive within 15 s/);
  });

  it("ends when no connection opens", async (t) => {
    const relayOnly = `window.RTCPeerConnection = class extends RTCPeerConnection {
      constructor() { super({ iceTransportPolicy: "relay" }); }
    }`;
    const text = await testDevice(await newPage(t), url, relayOnly);
    assert.match(text, /Download from peers No .*no connection.*Upload to peers No .*no connection/);
  });
});
