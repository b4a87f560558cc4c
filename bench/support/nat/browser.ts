import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { CHROMIUM_ARGS, program } from "../../../scripts/setup/programs.ts";
import type { BrowserName } from "../browsers.ts";
import { type Home, SERVER_ADDRESS } from "../internet/network.ts";
import { SITE_PORT } from "./site.ts";

/** Serves the site at localhost, which is a secure context without a certificate. */
const FORWARDER = `const net = require("node:net");
  net.createServer((socket) => require("node:stream").pipeline(socket, net.connect(${SITE_PORT}, "${SERVER_ADDRESS}"), socket, () => {}))
    .listen(${SITE_PORT}, "127.0.0.1", () => console.log("listening"));`;

/**
 * Opens a URL with an empty profile, and resolves with a function that ends the browser. There is no driver, because
 * Firefox's would listen inside the home's namespace.
 */
export async function openBrowser(name: BrowserName, home: Home, url: string): Promise<() => Promise<void>> {
  const start = (...command: string[]) =>
    spawn("ip", ["netns", "exec", home.namespace, ...command], {
      stdio: ["ignore", "pipe", "ignore"],
      detached: true,
    });
  const forwarder = start(process.execPath, "-e", FORWARDER);
  await once(forwarder.stdout, "data");
  const profile = mkdtempSync(join(tmpdir(), "profile-"));
  const browser = start(...commandOf(name, profile), url);
  browser.stdout.resume();
  const ended = once(browser, "exit");
  return async () => {
    for (const { pid } of [browser, forwarder]) if (pid) process.kill(-pid, "SIGKILL");
    await ended;
    rmSync(profile, { recursive: true, force: true, maxRetries: 5 });
  };
}

function commandOf(name: BrowserName, profile: string): string[] {
  if (name === "firefox") return [program("firefox"), "--headless", "--no-remote", "--profile", profile];
  // Without a debugging port it exits once the page has loaded.
  const args = ["--no-proxy-server", "--remote-debugging-port=0", `--user-data-dir=${profile}`];
  return [program("chromium-headless-shell"), ...CHROMIUM_ARGS, ...args];
}
