import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdir, mkdtemp, rm } from "node:fs/promises";
import { get } from "node:http";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { json } from "node:stream/consumers";
import { type Browser, connect } from "puppeteer-core";
import { WebSocket } from "ws";
import { CHROMIUM_ARGS } from "../../../scripts/setup/programs.ts";
import { freePort } from "../free-port.ts";
import { waitFor } from "../wait-for.ts";
import { OnePageTransport } from "./one-page-transport.ts";

const WINDOW = join(import.meta.dirname, "window.py");

export interface OldChromiumOptions {
  /** Added to the arguments that keep the browser quiet. */
  readonly args?: readonly string[];
  /** A command that runs the browser, such as `ip netns exec NAME`. */
  readonly prefix?: readonly string[];
  readonly userAgent?: string;
  /** False: the page does not report its requests, which costs its main thread time for each part of a body. */
  readonly networkEnabled?: boolean;
}

export interface OldChromium {
  /**
   * Has one page, which the first `newPage` of any context returns. Closing that page or context ends the browser. A function
   * for `evaluate` needs this Chromium's syntax. `page.keyboard` never returns, and no file dialog can be filled in.
   */
  readonly browser: Browser;
  /** Leads the process group of all the browser's processes. */
  readonly pid: number;
  /** Has the folders `storage`, `cache` and `downloads`. */
  readonly profile: string;
  /** Sends a DevTools command to the page, such as `Emulation.setCPUThrottlingRate`. */
  send<Result = unknown>(method: string, params?: object): Promise<Result>;
  /** Ends this browser, and no other, and removes its profile. */
  close(): Promise<void>;
}

/** A browser with an empty profile. `python` has PyQt 5, whose Qt WebEngine is an old Chromium. */
export async function launchQtWebEngine(
  python: string,
  { args = [], prefix = [], userAgent = "", networkEnabled = true }: OldChromiumOptions,
): Promise<OldChromium> {
  const profile = await mkdtemp(join(tmpdir(), "rivulet-qt-"));
  await mkdir(join(profile, "downloads"));
  const env = {
    ...process.env,
    HOME: profile,
    XDG_RUNTIME_DIR: profile,
    QT_QPA_PLATFORM: "offscreen",
    QT_QUICK_BACKEND: "software",
    QTWEBENGINE_REMOTE_DEBUGGING: `127.0.0.1:${await freePort()}`,
  };
  const flags = [...CHROMIUM_ARGS, "--disable-gpu", "--mute-audio", "--no-pings", ...args];
  const [command = python, ...rest] = [...prefix, python, WINDOW, profile, userAgent, ...flags];
  // The window ends its process group when its standard input closes, so it does not outlive a killed test.
  const child = spawn(command, rest, { env, detached: true, stdio: ["pipe", "ignore", "pipe"] });
  let log = "";
  child.stderr.on("data", (text) => {
    log = (log + text).slice(-2000);
  });
  let hasEnded = false;
  const ended = once(child, "close")
    .catch((error) => {
      log += error;
    })
    .then(() => {
      hasEnded = true;
    });
  const end = async () => {
    child.stdin.destroy();
    await ended;
    await rm(profile, { recursive: true, force: true, maxRetries: 5 });
  };
  try {
    const socketPath = join(profile, "devtools");
    const id = await waitFor(
      () => {
        if (hasEnded) throw new Error(`Qt WebEngine did not start: ${log}`);
        return findPageId(socketPath).catch(() => "");
      },
      { seconds: 60 },
    );
    const socket = new WebSocket(`ws+unix:${socketPath}:/devtools/page/${id}`, { perMessageDeflate: false });
    await once(socket, "open");
    const transport = new OnePageTransport(socket, id, end);
    const browser = await connect({ transport, defaultViewport: null, networkEnabled, issuesEnabled: false });
    return {
      browser,
      pid: child.pid as number,
      profile,
      send: (method, params) => transport.sendToPage(method, params),
      async close() {
        await browser.disconnect();
        await end();
      },
    };
  } catch (error) {
    await end();
    throw error;
  }
}

async function findPageId(socketPath: string): Promise<string> {
  const [response] = await once(get({ socketPath, path: "/json/list", agent: false }), "response");
  const targets = (await json(response)) as { id: string; type: string }[];
  return targets.find(({ type }) => type === "page")?.id ?? "";
}
