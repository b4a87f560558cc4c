import { mkdtemp, rm } from "node:fs/promises";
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

/** How long an unused shared browser stays open, ms. */
const KEPT_MS = 300;

export interface ChromiumOptions {
  /** Added to the arguments that keep the browser quiet. */
  readonly args?: readonly string[];
  /** "shell", which is the default, opens pages in half the time; true is the whole browser, without showing its windows. */
  readonly headless?: boolean | "shell";
  /** An existing profile folder, which is kept; by default a temporary one is made. */
  readonly profile?: string;
  /** False: pages do not report their requests, which costs their main thread time for each part of a body. */
  readonly networkEnabled?: boolean;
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
}: ChromiumOptions = {}): Promise<Chromium> {
  const profile = given ?? (await mkdtemp(join(tmpdir(), "rivulet-chromium-")));
  const browser = await launch({
    executablePath: headless === "shell" ? program("chromium-headless-shell") : program("chromium"),
    headless,
    userDataDir: profile,
    networkEnabled,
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

let shared: Promise<Chromium> | undefined;
let users = 0;

/**
 * One browser for all who want one at the same time or right after each other, with `IN_PARALLEL`. Visitors are to have a
 * context each, whose cache and storage are theirs alone. `close` closes the contexts that `contexts` has by then, and the
 * browser when nobody else wants it.
 */
export async function shareChromium(contexts: Iterable<BrowserContext>): Promise<Chromium> {
  shared ??= launchChromium({ args: [...IN_PARALLEL, ...WITHOUT_GPU] });
  users++;
  const { browser } = await shared;
  return {
    browser,
    close: async () => {
      await Promise.all(Array.from(contexts, (context) => (context.closed ? undefined : context.close())));
      users--;
      setTimeout(closeUnused, KEPT_MS);
    },
  };
}

async function closeUnused(): Promise<void> {
  if (users > 0 || !shared) return;
  const unused = shared;
  shared = undefined;
  await (await unused).close();
}
