import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtemp, rm } from "node:fs/promises";
import { connect } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { freePort } from "../free-port.ts";
import { waitFor } from "../wait-for.ts";

export interface ProxySetup {
  readonly protocol: "http" | "https";
  /** Writes the configuration for this port into the folder, and returns the command that runs the proxy with it. */
  readonly configure: (folder: string, port: number) => Promise<ProxyCommand>;
}

export interface ProxyCommand {
  readonly path: string;
  readonly args: readonly string[];
  /** Variables in addition to those of this process. */
  readonly env?: Readonly<Record<string, string>>;
}

/** A real proxy on a free port, with a folder of its own for its configuration and its logs. */
export class ProxyProcess {
  readonly url: string;
  readonly folder: string;
  readonly #child: ChildProcess;

  private constructor(url: string, folder: string, child: ChildProcess) {
    this.url = url;
    this.folder = folder;
    this.#child = child;
  }

  /** Resolves when it listens. */
  static async start({ protocol, configure }: ProxySetup): Promise<ProxyProcess> {
    const folder = await mkdtemp(join(tmpdir(), "rivulet-proxy-"));
    const port = await freePort();
    const { path, args, env } = await configure(folder, port);
    const child = spawn(path, args, { env: { ...process.env, ...env }, stdio: ["ignore", "ignore", "pipe"] });
    let output = "";
    child.stderr.setEncoding("utf8").on("data", (text: string) => {
      output += text;
    });
    const proxy = new ProxyProcess(`${protocol}://127.0.0.1:${port}`, folder, child);
    const hasEnded = () => child.exitCode !== null || child.signalCode !== null;
    try {
      await waitFor(async () => hasEnded() || (await isListening(port)));
      if (hasEnded()) throw new Error(`${path} ended: ${output}`);
    } catch (error) {
      await proxy.stop();
      throw error;
    }
    return proxy;
  }

  async stop(): Promise<void> {
    const ended = once(this.#child, "close");
    if (this.#child.kill("SIGTERM")) await ended;
    await rm(this.folder, { recursive: true, force: true });
  }
}

async function isListening(port: number): Promise<boolean> {
  const socket = connect(port, "127.0.0.1");
  const isOpen = await new Promise<boolean>((resolve) =>
    socket.once("connect", () => resolve(true)).once("error", () => resolve(false)),
  );
  socket.destroy();
  return isOpen;
}
