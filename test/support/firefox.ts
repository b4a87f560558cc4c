import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { type Browser, type LaunchOptions, launch } from "puppeteer-core";
import { program } from "../../scripts/setup/programs.ts";
import { closeOrKill } from "./close-or-kill.ts";

/**
 * Pages that are not in front run as fast as the one that is. WebRTC and Service Workers need no preference: addresses
 * stay hidden behind mDNS names, which Chromium resolves and whose own ones Firefox does, and http://127.0.0.1 counts as
 * secure. (Where loopback is the only interface, none would help: Chromium offers no address at all then.)
 */
const PREFERENCES = {
  "dom.min_background_timeout_value": 4,
  "dom.timeout.enable_budget_timer_throttling": false,
  // Processes that wait for a next tab.
  "dom.ipc.processPrelaunch.enabled": false,
};

/** A fake camera, microphone and audio output, without permission prompts or autoplay limits. */
export const FAKE_DEVICE_PREFERENCES = {
  "media.navigator.streams.fake": true,
  "media.navigator.permission.disabled": true,
  // A page that uses a real camera gets addresses, not mDNS names. A fake one does not count.
  "media.peerconnection.ice.obfuscate_host_addresses": false,
  "media.autoplay.default": 0,
  // Without an output device an AudioContext never starts.
  "media.cubeb.force_mock_context": true,
};

export interface Firefox {
  readonly browser: Browser;
  /** Ends this browser, and no other, and removes its profile. */
  close(): Promise<void>;
}

/** A browser of its own, with an empty profile unless one is given, driven over WebDriver BiDi (https://w3c.github.io/webdriver-bidi/). */
export async function launchFirefox(
  preferences: Readonly<Record<string, unknown>> = {},
  given?: string,
  options: LaunchOptions = {},
): Promise<Firefox> {
  const profile = given ?? (await mkdtemp(join(tmpdir(), "rivulet-firefox-")));
  const browser = await launch({
    browser: "firefox",
    executablePath: program("firefox"),
    headless: true,
    userDataDir: profile,
    extraPrefsFirefox: { ...PREFERENCES, ...preferences },
    ...options,
  });
  return {
    browser,
    close: async () => {
      await closeOrKill(browser);
      if (!given) await rm(profile, { recursive: true, force: true, maxRetries: 5 });
    },
  };
}
