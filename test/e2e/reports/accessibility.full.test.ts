import assert from "node:assert/strict";
import { after, before, test } from "node:test";
import type { Page } from "puppeteer-core";
import { openDemo } from "#test/demo/support/demo-stage.ts";
import { axeFindings } from "#test/support/pages/axe.ts";
import { openStage, type Stage } from "#test/support/pages/stage.ts";
import { fetchAll } from "#test/support/pages/visit.ts";
import { identity } from "#test/support/signaling/identities.ts";
import { pageOn, report } from "#test/support/signaling/reports.ts";
import { httpUrl, runningServer } from "#test/support/signaling/running-server.ts";

let stage: Stage;
before(async () => {
  stage = await openStage({ sizes: { "a.bin": 700_000, "b.bin": 300_000 } });
});
after(() => stage.close());

async function findings(page: Page, view: string): Promise<string[]> {
  return (await axeFindings(page)).map((finding) => `${view}, ${finding}`);
}

test("axe finds nothing in any view of the status page", async (t) => {
  const server = await runningServer(t, {
    metricsToken: "secret",
    origins: [stage.origin.url],
    manifestAllowPrivate: true,
    manifestStoreBytes: 0,
  });
  const { page } = await stage.open("/blank.html");
  const found: string[] = [];
  const check = async (view: string, url: string, selector: string) => {
    await page.goto(url);
    await page.waitForSelector(selector);
    await page.evaluate("document.querySelector('details')?.setAttribute('open', '')");
    found.push(...(await findings(page, view)));
  };
  await check("landing", httpUrl(server, "/"), "a");
  await check("off", httpUrl(await runningServer(t), "/status"), "pre");
  await check("form", httpUrl(server, "/status"), "input");
  await check("empty", httpUrl(server, "/status#token=secret"), ".empty");
  for (let n = 1; n <= 44; n++)
    await report(await pageOn(server.url, "https://tv.example", identity(n)), {
      title: "cdn.example/alps/index.m3u8",
      quality: { playedMs: 60_000, startMs: n % 2 ? 900 : 400, lcpMs: n % 2 ? 500 : 900, bitrate: 2e6 },
      ...(n % 2
        ? { group: "treatment", peerBytes: 8e6, originBytes: { "too-early": 7e6 } }
        : { group: "control", originBytes: { "control-group": 6e6 } }),
    });
  await check("verdict", httpUrl(server, "/status?site=https://tv.example"), ".verdict.bad");
  assert.deepEqual(found, []);
});

test("axe finds nothing in the panel, alone and with a peer", async () => {
  const found: string[] = [];
  for (const [view, files] of Object.entries({ alone: ["a.bin"], peer: ["a.bin", "b.bin"] })) {
    const viewer = await stage.open();
    await fetchAll(viewer, files);
    await viewer.page.evaluate(`document.documentElement.lang = "en";
      document.body.innerHTML = "<main><h1>Alps</h1></main>";
      Rivulet.panel()`);
    await viewer.page.waitForSelector(">>> .why", { visible: true });
    found.push(...(await findings(viewer.page, view)));
  }
  assert.deepEqual(found, []);
});

test("axe finds nothing in the demo's pages", async (t) => {
  const demo = await openDemo({ channel: undefined });
  t.after(() => demo.close());
  const found: string[] = [];
  for (const view of ["index", "gallery", "video", "live", "network", "share", "together"]) {
    const { page, context } = await demo.open(`/${view}.html`);
    found.push(...(await findings(page, view)));
    await context.close();
  }
  assert.deepEqual(found, []);
});
