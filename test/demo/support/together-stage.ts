import type { CDPSession, Page } from "puppeteer-core";
import type { Site } from "#demo/server/site.ts";
import { IN_PARALLEL, launchChromium } from "../../support/chromium.ts";
import { waitFor } from "../../support/wait-for.ts";
import { CHEAP_DRAWING } from "./cheap-drawing.ts";
import { leaveOneRendition } from "./clip.ts";
import { startSmallSite } from "./small-site.ts";

const ARGS = [
  ...IN_PARALLEL,
  ...CHEAP_DRAWING,
  "--autoplay-policy=document-user-activation-required",
  "--use-fake-device-for-media-stream=fps=5",
  "--use-fake-ui-for-media-stream",
];

export interface TogetherStage {
  readonly site: Site;
  /** A new visitor, by default in a new room. `script` runs before the page's own. */
  open(link?: string, script?: string): Promise<Watcher>;
  /** Closes all pages, and gives their uncaught errors. */
  clear(): Promise<string[]>;
  close(): Promise<void>;
}

export async function openTogether(): Promise<TogetherStage> {
  const site = await startSmallSite();
  leaveOneRendition(site);
  const chromium = await launchChromium({ args: ARGS });
  const pages: Page[] = [];
  const errors: string[] = [];
  return {
    site,
    async open(link = `${site.origin.url}/together.html`, script = "") {
      const page = await (await chromium.browser.createBrowserContext()).newPage();
      pages.push(page);
      page.on("pageerror", (error) => errors.push(String(error)));
      await page.setViewport({ width: 390, height: 844 });
      await page.evaluateOnNewDocument(script);
      await page.goto(link, { waitUntil: "domcontentloaded" });
      return new Watcher(page, await page.createCDPSession());
    },
    async clear() {
      await Promise.all(pages.splice(0).map((page) => page.browserContext().close()));
      return errors.splice(0);
    },
    async close() {
      await chromium.close();
      await site.close();
    },
  };
}

/** Somebody on the page "Watch together". */
export class Watcher {
  readonly page: Page;
  readonly #session: CDPSession;

  constructor(page: Page, session: CDPSession) {
    this.page = page;
    this.#session = session;
  }

  /** Unlike `page.evaluate`, this does not count as a press, which would allow autoplay. */
  async read<Value>(expression: string): Promise<Value> {
    const { result, exceptionDetails } = await this.#session.send("Runtime.evaluate", {
      expression,
      returnByValue: true,
    });
    if (exceptionDetails) throw new Error(result.description);
    return result.value;
  }

  async until(expression: string): Promise<void> {
    await waitFor(() => this.read(expression), { seconds: 60, otherwise: `Not true: ${expression}` });
  }

  link(): Promise<string> {
    return this.read("location.href");
  }

  /** Of the elements that are displayed. */
  texts(selector: string): Promise<string[]> {
    const all = `[...document.querySelectorAll(${JSON.stringify(selector)})]`;
    return this.read(`${all}.filter((each) => each.checkVisibility()).map((each) => each.textContent)`);
  }

  async sees(selector: string, text = ""): Promise<void> {
    await waitFor(() => this.texts(selector), {
      until: (texts) => texts.some((seen) => seen.includes(text)),
      seconds: 60,
      otherwise: `No "${text}" in ${selector}`,
    });
  }

  /** For a text that `cause` shows only for a moment, which polling could miss. */
  async seesBriefly(selector: string, text: string, cause: () => Promise<void>): Promise<void> {
    const all = `[...document.querySelectorAll(${JSON.stringify(selector)})]`;
    await this.read(`window.hasSeen = false;
      window.observer?.disconnect();
      window.observer = new MutationObserver(() => {
        hasSeen ||= ${all}.some((each) => each.checkVisibility() && each.textContent.includes(${JSON.stringify(text)}));
      });
      observer.observe(document.body, { subtree: true, childList: true, characterData: true })`);
    await cause();
    await this.until("hasSeen");
  }

  async press(name: string): Promise<void> {
    const selector = `button[aria-label="${name}"]`;
    await this.sees(selector);
    await this.page.focus(selector);
    await this.page.keyboard.press("Enter");
  }

  async enter(selector: string, text: string): Promise<void> {
    await this.page.click(selector, { count: 3 });
    await this.page.keyboard.sendCharacter(text);
    await this.page.keyboard.press("Enter");
  }
}

/**
 * How far two running players are apart, ms; infinite while one stands. Each position is read together with this
 * machine's clock, so it does not matter when a page answers.
 */
export async function offsetMs(one: Watcher, other: Watcher): Promise<number> {
  const look = "[video.currentTime * 1000 - new Date().getTime(), video.duration * 1000, video.paused]";
  type Look = [positionMs: number, durationMs: number, paused: boolean];
  const [[a, durationMs, aPaused], [b, , bPaused]] = await Promise.all([
    one.read<Look>(look),
    other.read<Look>(look),
  ]);
  if (aPaused || bPaused || !durationMs) return Number.POSITIVE_INFINITY;
  const apartMs = Math.abs(a - b) % durationMs;
  return Math.min(apartMs, durationMs - apartMs);
}
