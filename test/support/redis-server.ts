import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createClient } from "redis";
import { program } from "../../scripts/setup/programs.ts";
import { freePort } from "./free-port.ts";

export interface RedisServerOptions {
  /** Clients then have to give it. */
  readonly password?: string;
  /** The CPU core that it has to itself; by default it runs on any (Linux, with `taskset`). */
  readonly core?: number;
  /** Lines of its configuration file. */
  readonly config?: readonly string[];
  readonly isSentinel?: boolean;
}

/** A real Redis on a free port of its own, which keeps nothing. */
export class RedisServer {
  readonly port: number;
  readonly #folder: string;
  readonly #options: RedisServerOptions;
  #child: ChildProcess | undefined;

  private constructor(port: number, folder: string, options: RedisServerOptions) {
    this.port = port;
    this.#folder = folder;
    this.#options = options;
  }

  /** Resolves when it responds. */
  static async start(options: RedisServerOptions = {}): Promise<RedisServer> {
    const folder = await mkdtemp(join(tmpdir(), "rivulet-redis-"));
    const server = new RedisServer(await freePort(), folder, options);
    await server.start();
    return server;
  }

  get url(): string {
    const { password } = this.#options;
    return `redis://${password === undefined ? "" : `:${password}@`}127.0.0.1:${this.port}`;
  }

  /** Again, on the same port, after `stop` or `kill`. */
  async start(): Promise<void> {
    const { password, core, config = [], isSentinel } = this.#options;
    const file = join(this.#folder, "redis.conf");
    await writeFile(file, config.join("\n"));
    const path = program("redis-server");
    const [command = path, ...before] = core === undefined ? [path] : ["taskset", "-c", `${core}`, path];
    const args = [
      ...before,
      file,
      ...(isSentinel
        ? ["--sentinel"]
        : ["--save", "", "--appendonly", "no", "--repl-diskless-sync-delay", "0"]),
      ...["--port", `${this.port}`, "--bind", "127.0.0.1", "--dir", this.#folder],
      ...(password === undefined ? [] : ["--requirepass", password]),
    ];
    const child = spawn(command, args, { stdio: ["ignore", "pipe", "ignore"] });
    this.#child = child;
    // Also when this process is interrupted.
    process.once("exit", this.#killNow);
    await new Promise<void>((resolve, reject) => {
      let output = "";
      child.stdout.setEncoding("utf8").on("data", (text: string) => {
        output += text;
        if (/Ready to accept connections|Sentinel ID is/.test(output)) resolve();
      });
      child.once("error", reject);
      child.once("close", () => reject(new Error(`redis-server ended:\n${output}`)));
    });
  }

  /** Sends one command, and returns the reply as JSON. */
  async send(...command: readonly (string | number)[]): Promise<string> {
    const { password } = this.#options;
    const socket = { host: "127.0.0.1", port: this.port, reconnectStrategy: false } as const;
    const client = createClient({ socket, ...(password && { password }), maintNotifications: "disabled" });
    await client.on("error", () => {}).connect();
    try {
      return JSON.stringify(await client.sendCommand(command.map(String)));
    } finally {
      if (client.isOpen) client.destroy();
    }
  }

  readonly #killNow = () => void this.#child?.kill("SIGKILL");

  /** Resolves when it has ended, politely. */
  async stop(): Promise<void> {
    await this.#end("SIGTERM");
  }

  /** Resolves when it has ended, without a word to its clients. */
  async kill(): Promise<void> {
    await this.#end("SIGKILL");
  }

  /** It holds its connections and does nothing, until it is killed. */
  freeze(): void {
    this.#child?.kill("SIGSTOP");
  }

  async dispose(): Promise<void> {
    await this.kill();
    await rm(this.#folder, { recursive: true, force: true });
  }

  async #end(signal: NodeJS.Signals): Promise<void> {
    const child = this.#child;
    this.#child = undefined;
    process.off("exit", this.#killNow);
    if (!child || child.exitCode !== null || child.signalCode !== null) return;
    const ended = once(child, "close");
    child.kill(signal);
    await ended;
  }
}
