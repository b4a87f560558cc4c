import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import type { Page } from "puppeteer-core";
import { type FallbackReason, REASON_TEXTS, rankReasons } from "#sdk/protocol/index.ts";
import { blankPage, openStage, type StageOptions } from "../../support/pages/stage.ts";
import { waitForStats } from "../../support/pages/visit.ts";

const SIZE = 600_000;

/** A site whose page has the panel open, and a file that the browser loads itself while Rivulet starts. */
async function openSite(t: TestContext, options: Partial<StageOptions> = {}) {
  const stage = await openStage({ sizes: { "a.bin": SIZE }, ...options });
  t.after(() => stage.close());
  const page = `${blankPage(stage.signalUrl, "data-panel")}<link rel="preload" as="fetch" crossorigin href="/assets/a.bin">`;
  stage.origin.files.set("/reasons.html", new TextEncoder().encode(page));
  return stage;
}

async function assertReason(viewer: { readonly page: Page }, reason: FallbackReason): Promise<void> {
  const { originBytes, originReasons } = await waitForStats(viewer, (stats) => stats.originBytes >= SIZE);
  assert.deepEqual(rankReasons(originReasons), [[reason, originBytes]]);
  await viewer.page.waitForFunction(
    (why) =>
      document.querySelector("rivulet-panel")?.shadowRoot?.querySelector(".why.low b")?.textContent === why,
    {},
    REASON_TEXTS[reason].why,
  );
}

/** Neither side learns an address of the other. */
async function withoutRoute(page: Page): Promise<void> {
  await page.evaluateOnNewDocument(`{
    const Native = RTCPeerConnection;
    globalThis.RTCPeerConnection = class extends Native {
      constructor(config) {
        super({ ...config, iceServers: [], iceTransportPolicy: "relay" });
      }
    };
  }`);
}

test("a lone visitor is told so in each tab, and one whose dials fail that there is no route", async (t) => {
  const stage = await openSite(t);
  const lone = await stage.open("/reasons.html");
  await assertReason(lone, "alone");
  const follower = await lone.context.newPage();
  await follower.goto(`${stage.origin.url}/reasons.html`);
  await assertReason({ page: follower }, "alone");
  await assertReason(await stage.open("/reasons.html", withoutRoute), "no-route");
});

test("without a signaling server the panel says that", async (t) => {
  const stage = await openSite(t, { signaling: false });
  await assertReason(await stage.open("/reasons.html"), "no-signaling");
});
