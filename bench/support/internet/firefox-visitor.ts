import { execFileSync, spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, rmSync } from "node:fs";
import { type AddressInfo, createServer, type Server } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { pipeline } from "node:stream";
import type { Browser } from "puppeteer-core";
import { program } from "../../../scripts/setup/programs.ts";
import { launchFirefox } from "../../../test/support/firefox.ts";
import { watchedPage } from "../../../test/support/pages/watched-page.ts";
import { type Home, launcherIn } from "./network.ts";
import type { Site } from "./site.ts";
import type { ProfileVisitor } from "./visitor.ts";

const PREFERENCES = { "privacy.reduceTimerPrecision": false, "network.proxy.type": 0 };
/** Runs in the browser's own window. A short idle timeout would stop them too, but also in the middle of a response. */
const STOP_SERVICE_WORKERS = `Promise.all(
  [...Cc["@mozilla.org/serviceworkers/manager;1"].getService(Ci.nsIServiceWorkerManager).getAllRegistrations()
    .enumerate(Ci.nsIServiceWorkerRegistrationInfo)].map(({ activeWorker }) => activeWorker?.terminateWorker()))`;

/** Puppeteer's WebDriver BiDi connection, which its public types lack. */
interface Driven {
  readonly connection: { send<Result>(method: string, parameters: object): Promise<{ result: Result }> };
}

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
    args: ["--remote-allow-system-access"],
  });
  return {
    home,
    newProfileTab: async () => (await watchedPage(browser.defaultBrowserContext())).page,
    stopServiceWorkers: () => stopServiceWorkers(browser),
    close: async () => {
      await close();
      relay.close();
      rmSync(profile, { recursive: true, force: true, maxRetries: 5 });
    },
  };
}

async function stopServiceWorkers(browser: Browser): Promise<void> {
  const { connection } = browser as unknown as Driven;
  const tree = await connection.send<{ contexts: { context: string }[] }>("browsingContext.getTree", {
    "moz:scope": "chrome",
  });
  const { result } = await connection.send<{ exceptionDetails?: { text: string } }>("script.evaluate", {
    expression: STOP_SERVICE_WORKERS,
    target: { context: tree.result.contexts[0]?.context },
    awaitPromise: true,
  });
  if (result.exceptionDetails)
    throw new Error(`Firefox stops no Service Worker: ${result.exceptionDetails.text}`);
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
