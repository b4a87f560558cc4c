import assert from "node:assert/strict";
import type { BrowserContext, Page } from "puppeteer-core";
import { VIEWER_ARGS } from "#demo/server/run-viewers.ts";
import type { Site, SiteOptions } from "#demo/server/site.ts";
import { otherViewerUrl } from "#demo/src/panel/actions.ts";
import { launchChromium } from "../../support/chromium.ts";
import { waitFor } from "../../support/wait-for.ts";
import { CHEAP_DRAWING } from "./cheap-drawing.ts";
import { startSmallSite } from "./small-site.ts";

const DESKTOP = { width: 1280, height: 900 };

/** The demo's site with its live channel, and a browser to visit it with. */
export interface DemoStage {
  readonly site: Site;
  /** A page of a visitor of its own, or of one who has another tab open. With `name`, its host is not the video's. */
  open(path: string, visitor?: DemoPage, name?: string): Promise<DemoPage>;
  close(): Promise<void>;
}

/** The channel repeats its recording: what is tested here must not depend on an ffmpeg. */
export async function openDemo(options: Partial<SiteOptions> = {}): Promise<DemoStage> {
  const site = await startSmallSite({ channel: { ffmpeg: undefined }, ...options });
  const chromium = await launchChromium({ args: [...VIEWER_ARGS, ...CHEAP_DRAWING] });
  return {
    site,
    async open(path, visitor, name) {
      const context = visitor?.context ?? (await chromium.browser.createBrowserContext());
      const page = await context.newPage();
      await page.setViewport(DESKTOP);
      const errors: string[] = [];
      page.on("pageerror", (error) => errors.push(String(error)));
      page.on("console", (message) => {
        if (message.type() === "error") errors.push(message.text());
      });
      const url = new URL(path, site.origin.url);
      await page.goto(name ? otherViewerUrl(url, name) : url.href, { waitUntil: "domcontentloaded" });
      return new DemoPage(page, context, errors);
    },
    async close() {
      await chromium.close();
      await site.close();
    },
  };
}

/** One of the demo's pages, as somebody sees it. */
export class DemoPage {
  readonly page: Page;
  readonly context: BrowserContext;
  /** Its console errors, such as CSP violations. */
  readonly errors: readonly string[];

  constructor(page: Page, context: BrowserContext, errors: readonly string[]) {
    this.page = page;
    this.context = context;
    this.errors = errors;
  }

  /** Waits until `look` sees what is wanted; fails with what it saw last. */
  until<Seen>(look: () => Promise<Seen>, until: (seen: Seen) => boolean, seconds = 60): Promise<Seen> {
    return waitFor(look, { until, seconds, otherwise: "Still not as wished" });
  }

  /** Resolves when the page says that it has all that it came for. */
  async complete(): Promise<void> {
    const state = (): Promise<string | undefined> =>
      this.page.evaluate(() => document.documentElement.dataset.demo);
    assert.equal(await this.until(state, (seen) => seen === "complete" || seen === "failed"), "complete");
  }

  text(selector: string): Promise<string> {
    return this.page.$eval(selector, (element) => element.textContent ?? "");
  }

  video(): Promise<{ seconds: number; height: number; isPaused: boolean }> {
    return this.page.$eval("video", ({ currentTime, videoHeight, paused }) => {
      return { seconds: currentTime, height: videoHeight, isPaused: paused };
    });
  }

  pause(): Promise<void> {
    return this.page.$eval("video", (video) => video.pause());
  }

  /** Resolves when playback has gone on for half a second from where it is. */
  async plays(): Promise<void> {
    const { seconds } = await this.video();
    await this.until(
      () => this.video(),
      (seen) => seen.seconds >= seconds + 0.5,
    );
  }

  /** What the strip says of each segment. */
  segments(): Promise<string[]> {
    return this.page.$$eval(".segments .split", (bars) =>
      bars.map((bar) => bar.getAttribute("aria-label") ?? ""),
    );
  }

  /** Presses the strip at a point, 0 to 1. */
  async pressStrip(ratio: number): Promise<void> {
    const box = await (await this.page.$(".segments"))?.boundingBox();
    if (!box) throw new Error("The strip is not on the page.");
    await this.page.mouse.click(box.x + box.width * ratio, box.y + 8);
  }

  /** Resolves when it is connected to another viewer. */
  async connected(): Promise<void> {
    await this.until(() => this.page.evaluate(() => window.rivuletDemoStats?.().peers.length), Boolean);
  }

  peerBytes(): Promise<number> {
    return this.page.evaluate(() => window.rivuletDemoStats?.().peerBytes ?? 0);
  }
}
