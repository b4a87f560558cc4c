import { type Browser, type CDPSession, launch, type Page } from "puppeteer-core";
import { CHROMIUM_ARGS, program } from "../../../scripts/setup/programs.ts";
import { IN_PARALLEL } from "../../../test/support/chromium.ts";
import { closeOrKill } from "../../../test/support/close-or-kill.ts";
import { watchedPage } from "../../../test/support/pages/watched-page.ts";
import { type Home, launcherIn, PUBLIC_RANGE } from "./network.ts";
import { SITE_URL, type Site } from "./site.ts";

const PROFILE_OPTION = "--user-data-dir=";

/** A tab with an empty cache and store. */
export interface Tab {
  readonly page: Page;
  visit(path: string): Promise<void>;
  /** Also prints what the page wrote to its console. */
  close(): Promise<void>;
}

/** A home's browser, whose tabs share one profile. */
export interface ProfileVisitor {
  readonly home: Home;
  newProfileTab(): Promise<Page>;
  /** So that the next navigation of this blank tab has to start its Service Worker. */
  stopServiceWorkers(tab: Page): Promise<void>;
  close(): Promise<void>;
}

/** A home's Chromium. */
export class Visitor implements ProfileVisitor {
  readonly home: Home;
  readonly address: string;
  readonly #browser: Browser;

  private constructor(home: Home, browser: Browser) {
    this.home = home;
    this.address = home.address;
    this.#browser = browser;
  }

  /** `cores`: those that it may use, as `taskset` lists them. Default: all. */
  static async launch(home: Home, { keyHash }: Site, cores?: string): Promise<Visitor> {
    const browser = await launch({
      executablePath: launcherIn(home, program("chromium-headless-shell"), cores),
      headless: "shell",
      // A debugging port would be in the home's namespace.
      pipe: true,
      networkEnabled: false,
      args: [
        ...CHROMIUM_ARGS,
        ...IN_PARALLEL,
        "--autoplay-policy=no-user-gesture-required",
        "--enable-unsafe-swiftshader",
        "--mute-audio",
        "--no-proxy-server",
        // With certificate errors merely ignored, Chromium caches nothing.
        `--ignore-certificate-errors-spki-list=${keyHash}`,
        `--ip-address-space-overrides=${PUBLIC_RANGE}=public`,
      ],
    });
    return new Visitor(home, browser);
  }

  /** Of the browser's first process. */
  get pid(): number {
    return this.#browser.process()?.pid ?? 0;
  }

  /** The folder of the browser's profile, which Puppeteer has made. */
  get profile(): string {
    const option = this.#browser.process()?.spawnargs.find((argument) => argument.startsWith(PROFILE_OPTION));
    return option?.slice(PROFILE_OPTION.length) ?? "";
  }

  /** A tab of the browser's profile, whose HTTP cache is on disk. That of `newTab` is in memory, and refuses large files. */
  async newProfileTab(): Promise<Page> {
    const { page } = await watchedPage(this.#browser.defaultBrowserContext());
    await leaveWorkersAlone(page);
    return page;
  }

  async stopServiceWorkers(tab: Page): Promise<void> {
    const session = await tab.createCDPSession();
    await session.send("ServiceWorker.enable");
    await session.send("ServiceWorker.stopAllWorkers");
    await session.detach();
  }

  /** Ends the browser, and removes its profile. */
  async close(): Promise<void> {
    await closeOrKill(this.#browser);
  }

  async newTab(): Promise<Tab> {
    const context = await this.#browser.createBrowserContext();
    const { page, consoleLines } = await watchedPage(context);
    return {
      page,
      visit: async (path) => {
        await page.goto(SITE_URL + path, { waitUntil: "domcontentloaded" });
      },
      close: async () => {
        await context.close();
        for (const line of new Set(consoleLines)) console.log(`  console of ${this.address}: ${line}`);
      },
    };
  }
}

/** Puppeteer pauses each worker that starts until it has attached to it, which no visitor's browser does. */
async function leaveWorkersAlone(page: Page): Promise<void> {
  const session = (page as Page & { _client(): CDPSession })._client();
  const attach = { autoAttach: true, waitForDebuggerOnStart: true, flatten: true };
  const filter = [{ type: "page", exclude: true }, { type: "service_worker", exclude: true }, {}];
  await session.connection()?.send("Target.setAutoAttach", { ...attach, filter });
  await session.send("Target.setAutoAttach", { autoAttach: false, waitForDebuggerOnStart: false });
}
