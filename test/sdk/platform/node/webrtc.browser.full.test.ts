import { after, before } from "node:test";
import type { Page } from "puppeteer-core";
import { loadWebRtc, type NodeWebRtc } from "#sdk/platform/node/webrtc.ts";
import { transportContract } from "#test/contracts/transport.ts";
import { type Chromium, launchChromium } from "#test/support/chromium.ts";
import { endSoon } from "#test/support/end-soon.ts";
import { closeNodeConnections, labInThisProcess } from "#test/support/platform/node-lab.ts";
import { makePair } from "#test/support/platform/transport-driver.ts";
import { bundleForBrowser } from "../../../../scripts/build/browser.ts";

let webRtc: NodeWebRtc;
let chromium: Chromium;
let script: string;
let page: Page;

before(async () => {
  webRtc = await loadWebRtc();
  script = await bundleForBrowser({ entry: "test/support/platform/transport-lab.ts" });
  // Node cannot look up the mDNS names that Chromium uses in place of addresses.
  chromium = await launchChromium({ args: ["--disable-features=WebRtcHideLocalIpsWithMdns"] });
  // In a context of its own, so that closing the context ends the page's process.
  page = await (await chromium.browser.createBrowserContext()).newPage();
});
after(async () => {
  await chromium?.close();
  await webRtc?.close();
  endSoon();
});

const aBrowserDials = async () =>
  makePair({
    dialerPage: page,
    answererPage: await labInThisProcess(webRtc),
    script,
    dispose: closeNodeConnections,
  });
transportContract("a browser dials Node", aBrowserDials, { further: true, stalls: true });

const nodeDials = async () =>
  makePair({
    dialerPage: await labInThisProcess(webRtc),
    answererPage: page,
    script,
    vanish: () => page.browserContext().close(),
    dispose: closeNodeConnections,
  });
transportContract("Node dials a browser", nodeDials, { further: true, vanishes: true, stalls: true });
