// Writes the home page's pictures of three pages, and the README's of the video page. After `npm run build`:
// node --conditions=rivulet-source demo/media/take-screenshots.ts

import { mkdir } from "node:fs/promises";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { holdClipSegment } from "../../test/demo/support/clip.ts";
import { type DemoPage, openDemo } from "../../test/demo/support/demo-stage.ts";
import { choose, press, shownLink } from "../../test/demo/support/share-visitors.ts";
import { ensureGenerated, GENERATED_DIR } from "../assets/generate.ts";

const pathOf = (name: string): string => join(import.meta.dirname, name);
const CARD = { width: 1040, height: 585 };
/** Of the site's menu. */
const HEAD_PIXELS = 68;
const SETTLE_MS = 2000;

async function saveCard({ page, context }: DemoPage, name: string): Promise<void> {
  await page.setViewport({ ...CARD, height: CARD.height + HEAD_PIXELS });
  for (const value of ["light", "dark"]) {
    await page.emulateMediaFeatures([
      { name: "prefers-color-scheme", value },
      { name: "prefers-reduced-motion", value: "no-preference" },
    ]);
    await page.evaluate(() => scrollTo(0, 0));
    await sleep(SETTLE_MS);
    const clip = { ...CARD, x: 0, y: HEAD_PIXELS, scale: 2 / 3 };
    await page.screenshot({
      path: `${pathOf("../public/screenshots/")}${name}-${value}.webp`,
      clip,
      quality: 85,
    });
  }
  await context.close();
}

await mkdir(pathOf("../public/screenshots"), { recursive: true });
await ensureGenerated(GENERATED_DIR);
const demo = await openDemo({ generatedDir: GENERATED_DIR, channel: undefined, withNetwork: true });
try {
  const first = await demo.open("/video.html", undefined, "1");
  await first.complete();
  await first.page.$eval("video", (video) => video.pause());
  // As in the tests, so that a busy machine gives the same picture.
  const release = holdClipSegment(demo.site, "segment-01.m4s");
  const second = await demo.open("/video.html", undefined, "2");
  await second.connected();
  release();
  await second.page.setViewport({ width: 1400, height: 930 });
  await second.complete();
  await second.page.$eval("video", (video) => {
    Object.assign(video, { currentTime: 20.5, controls: false }).pause();
  });
  await sleep(SETTLE_MS);
  const clip = { x: 20, y: HEAD_PIXELS - 6, width: 1360, height: 860 };
  await second.page.screenshot({ path: `${pathOf("../../docs/images/")}demo.png`, clip });
  await Promise.all([first.context.close(), second.context.close()]);

  const sender = await demo.open("/share.html");
  const gallery = pathOf("../public/generated/gallery/");
  await choose(sender, [`${gallery}aurora.png`, `${gallery}dunes.png`, `${gallery}terrain.stl`]);
  await press(sender, "Create the link");
  await shownLink(sender);
  await saveCard(sender, "share");

  const host = await demo.open("/together.html");
  await host.page.waitForFunction(() => location.hash !== "");
  const guest = await demo.open(host.page.url().slice(demo.site.origin.url.length));
  await guest.page.waitForSelector("#alone", { hidden: true });
  await sleep(SETTLE_MS);
  await guest.page.type("#message", "Wait for the sunrise!\n");
  await saveCard(host, "together");
  await guest.context.close();

  const viewer = await demo.open("/network.html");
  await viewer.complete();
  await saveCard(viewer, "network");
} finally {
  await demo.close();
}
