import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { Readable } from "node:stream";
import { program } from "../../scripts/setup/programs.ts";
import { freePort } from "./free-port.ts";
import { waitFor } from "./wait-for.ts";

/** One window of WebKitGTK, which has Safari's engine but no WebRTC. It keeps nothing on disk, like a private window. */
export interface WebKit {
  /** Returns when the page has loaded. */
  open(url: string): Promise<void>;
  /** Runs a function in the page. Arguments and result go as JSON. */
  evaluate<Args extends unknown[], Result>(
    code: (...args: Args) => Result,
    ...args: Args
  ): Promise<Awaited<Result>>;
  /** Ends this browser, and no other. */
  close(): Promise<void>;
}

const SCRIPT_TIMEOUT_MS = 120_000;

/** Driven over WebDriver (https://w3c.github.io/webdriver/), on a virtual display: it has no headless mode. */
export async function launchWebKit(): Promise<WebKit> {
  const home = await mkdtemp(join(tmpdir(), "rivulet-webkit-"));
  const children: ChildProcess[] = [];
  const close = async () => {
    for (const child of children.reverse()) await endGroup(child);
    await rm(home, { recursive: true, force: true, maxRetries: 5 });
  };
  try {
    const xvfb = spawn(program("xvfb"), ["-displayfd", "3", "-nolisten", "tcp"], {
      stdio: ["ignore", "ignore", "ignore", "pipe"],
      detached: true,
    });
    children.push(xvfb);
    const display = await firstLine(xvfb.stdio[3] as Readable);
    const port = await freePort();
    const folders = { XDG_CACHE_HOME: home, XDG_CONFIG_HOME: home, XDG_DATA_HOME: home };
    const env = { ...process.env, ...folders, DISPLAY: `:${display}`, GDK_BACKEND: "x11" };
    children.push(spawn(program("webkit"), [`--port=${port}`], { stdio: "ignore", detached: true, env }));
    const driver = `http://127.0.0.1:${port}`;
    await waitFor(() => command(`${driver}/status`).catch(() => undefined), { seconds: 60 });
    const alwaysMatch = {
      "webkitgtk:browserOptions": { args: ["--automation", "--autoplay-policy=allow"] },
      timeouts: { script: SCRIPT_TIMEOUT_MS },
    };
    const { sessionId } = await command<{ sessionId: string }>(`${driver}/session`, {
      capabilities: { alwaysMatch },
    });
    const session = `${driver}/session/${sessionId}`;
    return {
      open: (url) => command(`${session}/url`, { url }),
      evaluate: (code, ...args) =>
        command(`${session}/execute/sync`, { script: `return (${code})(...arguments)`, args }),
      close,
    };
  } catch (error) {
    await close();
    throw error;
  }
}

async function command<Value>(url: string, body?: object): Promise<Value> {
  const response = await fetch(url, body && { method: "POST", body: JSON.stringify(body) });
  const { value } = await response.json();
  if (!response.ok) throw new Error(`WebDriver: ${value.error}: ${value.message}`);
  return value;
}

async function firstLine(stream: Readable): Promise<string> {
  let text = "";
  for await (const part of stream.iterator({ destroyOnReturn: false })) {
    text += part;
    if (text.endsWith("\n")) return text.trim();
  }
  throw new Error("Xvfb ended without opening a display.");
}

/** The driver starts the browser, and that its own processes, all in the driver's process group. */
async function endGroup(child: ChildProcess): Promise<void> {
  if (child.pid === undefined || child.exitCode !== null || child.signalCode !== null) return;
  process.kill(-child.pid, "SIGTERM");
  await once(child, "exit");
}
