import assert from "node:assert/strict";
import { createHmac } from "node:crypto";
import { after, before, test } from "node:test";
import { fileURLToPath } from "node:url";
import type { BrowserContext } from "puppeteer-core";
import { DEFAULTS } from "#sdk/client/options.ts";
import { type Chromium, shareChromium } from "../../support/chromium.ts";
import { Coturn } from "../../support/coturn.ts";
import { watchedPage } from "../../support/pages/watched-page.ts";

const EXAMPLE = new URL("../../../packages/signaling/deploy/turnserver.conf", import.meta.url);
/** Between peers that are somewhere else: a browser that connects immediately allocates no relay. */
const SIGNALING_MS = 500;

let coturn: Coturn;
let chromium: Chromium;
const contexts = new Set<BrowserContext>();

before(async () => {
  coturn = await Coturn.start("a secret", { configuration: fileURLToPath(EXAMPLE) });
  chromium = await shareChromium(contexts);
});
after(async () => {
  await chromium?.close();
  await coturn?.dispose();
});

test("a tab has a relay in reserve for each of its links, by UDP and by TCP, and the example's quota lets it", async () => {
  const context = await chromium.browser.createBrowserContext();
  contexts.add(context);
  const { page } = await watchedPage(context);
  await page.goto("about:blank");
  const username = `${Math.floor(Date.now() / 1000) + 3600}:tab`;
  const credential = createHmac("sha1", coturn.secret).update(username).digest("base64");
  const urls = [coturn.url("udp"), coturn.url("tcp")];
  const options = { links: DEFAULTS.maxConnections, delayMs: SIGNALING_MS };
  const relays = await page.evaluate(countRelays, [{ urls, username, credential }], options);
  assert.deepEqual(relays, Array(DEFAULTS.maxConnections).fill(urls.length));
});

/** Opens links between ends in one page; how many relays the TURN servers gave to the dialling end of each. */
function countRelays(
  iceServers: RTCIceServer[],
  { links, delayMs }: { links: number; delayMs: number },
): Promise<number[]> {
  const open = async () => {
    const dialler = new RTCPeerConnection({ iceServers });
    const answerer = new RTCPeerConnection();
    let relays = 0;
    for (const [from, to] of [
      [dialler, answerer],
      [answerer, dialler],
    ] as const) {
      from.addEventListener("icecandidate", ({ candidate }) => {
        if (candidate?.type === "relay") relays++;
        if (candidate) setTimeout(() => to.addIceCandidate(candidate), delayMs);
      });
    }
    const opened = new Promise((resolve) =>
      dialler.createDataChannel("link").addEventListener("open", resolve),
    );
    const gathered = new Promise<void>((resolve) =>
      dialler.addEventListener("icegatheringstatechange", () => {
        if (dialler.iceGatheringState === "complete") resolve();
      }),
    );
    await dialler.setLocalDescription();
    if (dialler.localDescription) await answerer.setRemoteDescription(dialler.localDescription);
    await answerer.setLocalDescription();
    if (answerer.localDescription) await dialler.setRemoteDescription(answerer.localDescription);
    await Promise.all([opened, gathered]);
    return relays;
  };
  return Promise.all(Array.from({ length: links }, open));
}
