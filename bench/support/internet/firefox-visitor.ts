import { execFileSync, spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, rmSync } from "node:fs";
import { type AddressInfo, createServer, type Server } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { pipeline } from "node:stream";
import { setTimeout as pause } from "node:timers/promises";
import { program } from "../../../scripts/setup/programs.ts";
import { launchFirefox } from "../../../test/support/firefox.ts";
import { watchedPage } from "../../../test/support/pages/watched-page.ts";
import { type Home, launcherIn } from "./network.ts";
import type { Site } from "./site.ts";
import type { ProfileVisitor } from "./visitor.ts";

/** Firefox has no command that stops a Service Worker, so it stops one that has been idle for this long. */
const IDLE_MS = 1000;
const PREFERENCES = {
  "dom.serviceWorkers.idle_timeout": IDLE_MS,
  // The short idle time must not end a long download.
  "dom.serviceWorkers.idle_extended_timeout": 300_000,
  "privacy.reduceTimerPrecision": false,
  "network.proxy.type": 0,
};

/** A home's Firefox, with an empty profile. Puppeteer's preferences turn off its background requests. */
export async function launchFirefoxVisitor(home: Home, { authorityPath }: Site): Promise<ProfileVisitor> {
  const profile = mkdtempSync(join(tmpdir(), "firefox-"));
  // A trusted issuer, as on a real site: an ignored certificate error can change what a browser caches.
  const certutil = (...args: string[]) =>
    execFileSync(program("certutil"), [...args, "-d", `sql:${profile}`]);
  certutil("-N", "--empty-password");
  certutil("-A", "-n", "bench", "-t", "C,,", "-i", authorityPath);
  const relay = await relayInto(home);
  const { browser, close } = await launchFirefox(PREFERENCES, profile, {
    executablePath: launcherIn(home, program("firefox")),
    debuggingPort: portOf(relay),
    networkEnabled: false,
  });
  return {
    home,
    newProfileTab: async () => (await watchedPage(browser.defaultBrowserContext())).page,
    stopServiceWorkers: () => pause(IDLE_MS),
    close: async () => {
      await close();
      relay.close();
      rmSync(profile, { recursive: true, force: true, maxRetries: 5 });
    },
  };
}

/** Forwards a loopback port to the same one in the home's namespace, where WebDriver BiDi listens. It has no pipe. */
async function relayInto({ namespace }: Home): Promise<Server> {
  const server = createServer({ noDelay: true }, (socket) => {
    const address = JSON.stringify({ port: portOf(server), host: "127.0.0.1", noDelay: true });
    const script = `stream.pipeline(process.stdin, net.connect(${address}), process.stdout, () => process.exit())`;
    const { stdin, stdout } = spawn("ip", ["netns", "exec", namespace, process.execPath, "-e", script]);
    pipeline(stdout, socket, stdin, () => {});
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  return server;
}

function portOf(server: Server): number {
  return (server.address() as AddressInfo).port;
}
