import { join } from "node:path";
import type { Browser, BrowserContext, Page } from "puppeteer-core";
import type { ReceivedShare, SentShare } from "#sdk/share/browser/api.ts";
import { startSignalingServer } from "#signaling/index.ts";
import { shareChromium } from "../chromium.ts";
import { startTestOrigin, type TestOrigin } from "../test-origin.ts";
import { watchedPage } from "./watched-page.ts";

const sdkDir = join(import.meta.dirname, "../../../packages/sdk/dist/");

/** What a page of the stage has at hand. */
export interface SharePageGlobals {
  share: typeof import("#sdk/share/browser/index.ts").share;
  receive: typeof import("#sdk/share/browser/index.ts").receive;
  sent?: SentShare;
  received?: ReceivedShare;
  /** Codes and messages of all reported problems. */
  problems: string[];
}

const PAGE = `<!doctype html><meta charset="utf-8"><title>share</title><script type="module">
import { receive, share } from "/sdk/share.js";
Object.assign(window, { share, receive, problems: [] });
document.title = "ready";
</script>`;

export interface SharePage {
  readonly page: Page;
  readonly context: BrowserContext;
  /** Lines of the page's console. */
  readonly console: readonly string[];
  close(): Promise<void>;
}

/** A site with a page that can share, its signaling server, and visitors. */
export interface ShareStage {
  readonly url: string;
  readonly origin: TestOrigin;
  readonly signalUrl: string;
  readonly browser: Browser;
  /** A page in a context of its own; or in one that is given, whose disk it then has. */
  open(where?: { readonly browser?: Browser; readonly context?: BrowserContext }): Promise<SharePage>;
  close(): Promise<void>;
}

export async function openShareStage(): Promise<ShareStage> {
  const server = await startSignalingServer({ port: 0, logLevel: "warn" });
  const origin = await startTestOrigin({ files: new Map(), mounts: { "/sdk/": sdkDir } });
  origin.files.set("/share.html", new TextEncoder().encode(PAGE));
  const contexts = new Set<BrowserContext>();
  const chromium = await shareChromium(contexts);
  const url = `${origin.url}/share.html`;
  return {
    url,
    origin,
    signalUrl: server.url,
    browser: chromium.browser,
    async open({ browser = chromium.browser, context: given } = {}) {
      const context = given ?? (await browser.createBrowserContext());
      if (!given) contexts.add(context);
      const { page, consoleLines } = await watchedPage(context);
      await page.goto(url);
      await page.waitForFunction(() => document.title === "ready");
      const close = () => (given ? page.close() : context.close());
      return { page, context, console: consoleLines, close };
    },
    async close() {
      await chromium.close();
      await origin.close();
      await server.close();
    },
  };
}
