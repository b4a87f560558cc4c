import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { program } from "../../scripts/setup/programs.ts";
import { freePort } from "./free-port.ts";
import { OWN_HOST } from "./own-host.ts";

interface CoturnOptions {
  /** Path of a turnserver.conf, of which secret, addresses and port are replaced. */
  readonly configuration?: string;
  /** Listens and relays on these; the first is the one of its URLs. */
  readonly addresses?: readonly string[];
}

const RELAYS_WITHIN_THIS_MACHINE = [
  ...["-n", "--log-file=stdout", "--simple-log", "--realm=rivulet.test", "--no-cli", "--no-tls", "--no-dtls"],
  ...["--use-auth-secret", "--allow-loopback-peers"],
];

/** A real TURN server on a free port of its own, over UDP and TCP, without TLS; it takes credentials made from a secret. */
export class Coturn {
  readonly secret: string;
  readonly host: string;
  readonly port: number;
  readonly #folder: string;
  readonly #child: ChildProcess;
  #output = "";

  private constructor(parts: {
    secret: string;
    host: string;
    port: number;
    folder: string;
    child: ChildProcess;
  }) {
    this.secret = parts.secret;
    this.host = parts.host;
    this.port = parts.port;
    this.#folder = parts.folder;
    this.#child = parts.child;
  }

  /**
   * Resolves when it listens. Without a configuration of its own it relays between pages of this machine, loopback too,
   * which a server for others must not.
   */
  static async start(secret: string, { configuration, addresses = [OWN_HOST] }: CoturnOptions = {}) {
    const folder = await mkdtemp(join(tmpdir(), "rivulet-coturn-"));
    const port = await freePort();
    const args = [
      ...(configuration === undefined ? RELAYS_WITHIN_THIS_MACHINE : ["-c", configuration]),
      ...[`--pidfile=${join(folder, "pid")}`, `--userdb=${join(folder, "turndb")}`, "--verbose"],
      ...[`--static-auth-secret=${secret}`, `--listening-port=${port}`],
      ...addresses.flatMap((address) => [`--listening-ip=${address}`, `--relay-ip=${address}`]),
    ];
    const child = spawn(program("turnserver"), args, {
      cwd: folder,
      stdio: ["ignore", "pipe", "pipe"],
    });
    const coturn = new Coturn({ secret, host: addresses[0] ?? "", port, folder, child });
    try {
      await coturn.#listening();
    } catch (error) {
      await coturn.dispose();
      throw error;
    }
    return coturn;
  }

  /** Such as `turn:192.0.2.7:3478?transport=udp`. */
  url(transport: "udp" | "tcp" = "udp"): string {
    return `turn:${this.host}:${this.port}?transport=${transport}`;
  }

  /** Its output so far. */
  get output(): string {
    return this.#output;
  }

  /** How many allocations it has granted so far. */
  get allocations(): number {
    return new Set(this.#output.match(/session \d+(?=: .*ALLOCATE processed, success)/g)).size;
  }

  async dispose(): Promise<void> {
    if (this.#child.pid !== undefined && this.#child.exitCode === null && this.#child.signalCode === null) {
      const ended = once(this.#child, "close");
      this.#child.kill("SIGKILL");
      await ended;
    }
    await rm(this.#folder, { recursive: true, force: true });
  }

  async #listening(): Promise<void> {
    const wanted = ["UDP", "TCP"].map((protocol) => `${protocol} listener opened on`);
    await new Promise<void>((resolve, reject) => {
      for (const stream of [this.#child.stdout, this.#child.stderr]) {
        stream?.setEncoding("utf8").on("data", (text: string) => {
          this.#output += text;
          if (wanted.every((line) => this.#output.includes(line))) resolve();
        });
      }
      this.#child.once("error", reject);
      this.#child.once("close", () => reject(new Error(`turnserver ended:\n${this.#output}`)));
    });
  }
}
