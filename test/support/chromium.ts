import { mkdtemp, rm } from "node:fs/promises";
import type { Socket } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { type Browser, type BrowserContext, launch } from "puppeteer-core";
import { CHROMIUM_ARGS, program } from "../../scripts/setup/programs.ts";
import { closeOrKill } from "./close-or-kill.ts";

/** Keeps Chromium from slowing down pages in the background. */
export const IN_PARALLEL = [
  "--disable-background-timer-throttling",
  "--disable-renderer-backgrounding",
  "--disable-backgrounding-occluded-windows",
];

/** Fake devices, which pages get without a prompt. Of the three cameras, WebRTC gets no frames from the second. */
export const FAKE_DEVICES = [
  "--use-fake-device-for-media-stream=device-count=3",
  "--use-fake-ui-for-media-stream",
  // A page with a real permission gets addresses, not mDNS names. A fake one does not count.
  "--disable-features=WebRtcHideLocalIpsWithMdns",
];

/** Pages are drawn without an emulated GPU, which costs a sixth of a short visit's CPU time. They have no WebGL. */
export const WITHOUT_GPU = ["--disable-gpu", "--disable-software-rasterizer"];

export interface ChromiumOptions {
  /** Added to the arguments that keep the browser quiet. */
  readonly args?: readonly string[];
  /** "shell", which is the default, opens pages in half the time; true is the whole browser, without showing its windows. */
  readonly headless?: boolean | "shell";
  /** An existing profile folder, which is kept; by default a temporary one is made. */
  readonly profile?: string;
  /** False: pages do not report their requests, which costs their main thread time for each part of a body. */
  readonly networkEnabled?: boolean;
  /** The DevTools protocol uses pipes in place of a WebSocket. */
  readonly pipe?: boolean;
}

export interface Chromium {
  readonly browser: Browser;
  /** Ends this browser, and no other, and removes its profile. */
  close(): Promise<void>;
}

/** A browser of its own, with an empty profile unless one is given. */
export async function launchChromium({
  args = [],
  headless = "shell",
  profile: given,
  networkEnabled = true,
  pipe = false,
}: ChromiumOptions = {}): Promise<Chromium> {
  const profile = given ?? (await mkdtemp(join(tmpdir(), "rivulet-chromium-")));
  const browser = await launch({
    executablePath: headless === "shell" ? program("chromium-headless-shell") : program("chromium"),
    headless,
    userDataDir: profile,
    networkEnabled,
    pipe,
    args: [...CHROMIUM_ARGS, ...args],
  });
  return {
    browser,
    close: async () => {
      await closeOrKill(browser);
      if (!given) await rm(profile, { recursive: true, force: true, maxRetries: 5 });
    },
  };
}

/** A browser that stays for a process's next test, because a start costs as much CPU time as a short visit. */
class SharedChromium {
  #users = 0;
  /** The default context outlives its pages, so no later test may get it. */
  #isProfileUsed = false;
  #isEnded = false;
  readonly #chromium: Promise<Chromium>;

  constructor(networkEnabled: boolean) {
    const args = [...IN_PARALLEL, ...WITHOUT_GPU];
    this.#chromium = launchChromium({ args, networkEnabled, pipe: true }).then((chromium) => {
      const { browser } = chromium;
      browser.defaultBrowserContext().on("targetcreated", () => {
        this.#isProfileUsed = true;
      });
      browser.on("disconnected", () => {
        this.#isEnded = true;
      });
      process.once("beforeExit", this.#end);
      return chromium;
    });
  }

  get isEnded(): boolean {
    return this.#isEnded;
  }

  async use(contexts: Iterable<BrowserContext>): Promise<Chromium> {
    this.#users++;
    const { browser } = await this.#chromium;
    keepProcessAlive(browser, true);
    let isUsing = true;
    return {
      browser,
      close: async () => {
        await Promise.all(Array.from(contexts, (context) => (context.closed ? undefined : context.close())));
        if (!isUsing) return;
        isUsing = false;
        if (--this.#users > 0) return;
        if (this.#isProfileUsed || browser.browserContexts().length > 1) await this.#end();
        else keepProcessAlive(browser, false);
      },
    };
  }

  readonly #end = async (): Promise<void> => {
    this.#isEnded = true;
    process.off("beforeExit", this.#end);
    const { browser, close } = await this.#chromium;
    keepProcessAlive(browser, true);
    await close();
  };
}

function keepProcessAlive(browser: Browser, isAlive: boolean): void {
  const child = browser.process();
  const pipes = (child?.stdio ?? []) as readonly (Socket | null)[];
  for (const handle of [child, ...pipes]) handle?.[isAlive ? "ref" : "unref"]();
}

/** By `networkEnabled`. */
const shared = new Map<boolean, SharedChromium>();

/**
 * One browser for all tests of a process, with `IN_PARALLEL`. Visitors are to have a context each, whose cache and storage are
 * theirs alone. `close` closes the contexts that `contexts` has by then.
 */
export function shareChromium(
  contexts: Iterable<BrowserContext>,
  { networkEnabled = true }: Pick<ChromiumOptions, "networkEnabled"> = {},
): Promise<Chromium> {
  const kept = shared.get(networkEnabled);
  const chromium = kept && !kept.isEnded ? kept : new SharedChromium(networkEnabled);
  shared.set(networkEnabled, chromium);
  return chromium.use(contexts);
}
