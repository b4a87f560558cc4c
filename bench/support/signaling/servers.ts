import { existsSync } from "node:fs";
import { connect } from "node:net";
import { join } from "node:path";
import { freePort } from "../../../test/support/free-port.ts";
import { type Child, request, SERVER_CORE, startPinned } from "./children.ts";

/** `rivulet` is ours; `echo` is `ws` and nothing else. */
export const SERVERS = ["rivulet", "bittorrent-tracker", "echo"] as const;
export type ServerName = (typeof SERVERS)[number];

export interface Memory {
  readonly rssBytes: number;
  readonly heapBytes: number;
}

export interface TestServer extends Child {
  readonly port: number;
  /** After garbage collection. */
  memory(): Promise<Memory>;
}

/** A limit that a measurement of speed must not hit, as flags take it. */
const MANY = "10000000";
const HOUR_MS = "3600000";
/** Every limit on how much one client may do: what remains is the server's own speed. */
export const NO_LIMITS: readonly string[] = [
  ...["--max-connections", MANY, "--max-connections-per-address", MANY],
  ...["--max-rooms", MANY, "--max-rooms-per-address", MANY],
  ...["--message-rate", MANY, "--message-burst", MANY],
  ...["--address-message-rate", MANY, "--address-message-burst", MANY],
  ...["--address-connect-rate", MANY, "--address-connect-burst", MANY],
  ...["--greeting-timeout-ms", HOUR_MS],
];

const PROGRAMS: Readonly<Record<ServerName, string>> = {
  rivulet: file("../../../packages/signaling/dist/cli.js"),
  "bittorrent-tracker": file("bittorrent-tracker-server.mjs"),
  echo: file("bare-server.mjs"),
};
const START_LIMIT_MS = 20_000;
const POLL_MS = 20;

interface ServerSetup {
  readonly flags?: readonly string[];
  readonly port?: number;
  readonly nodeFlags?: readonly string[];
}

/** Starts a server on its core, on a free port unless one is named, and waits until it accepts connections. */
export async function startServer(
  name: ServerName,
  { flags = [], port, nodeFlags = [] }: ServerSetup = {},
): Promise<TestServer> {
  const program = PROGRAMS[name];
  if (!existsSync(program)) throw new Error(`${program} is missing; run this through \`npm run bench\`.`);
  const at = port ?? (await freePort());
  const args = name === "rivulet" ? ["--port", String(at), "--log-level", "error", ...flags] : [String(at)];
  const options = [...nodeFlags, "--expose-gc", "--import", file("probe.mjs")];
  const child = startPinned(SERVER_CORE, process.execPath, [...options, program, ...args]);
  await accepting(child, at);
  return {
    ...child,
    port: at,
    memory: async () => {
      const response: unknown = await request(child, { ask: "memory" });
      return memoryOf(response);
    },
  };
}

function memoryOf(response: unknown): Memory {
  if (typeof response === "object" && response !== null && "rssBytes" in response && "heapBytes" in response)
    return { rssBytes: Number(response.rssBytes), heapBytes: Number(response.heapBytes) };
  throw new Error("The server did not report its memory.");
}

/** Waits until a local port accepts connections. */
async function accepting(child: Child, port: number): Promise<void> {
  const deadline = performance.now() + START_LIMIT_MS;
  while (!(await isListening(port))) {
    if (!child.isAlive()) throw new Error(`A server exited during startup: ${child.stderr()}`);
    if (performance.now() > deadline) throw new Error(`Nothing listens on port ${port}: ${child.stderr()}`);
    await new Promise((resolve) => setTimeout(resolve, POLL_MS));
  }
}

function isListening(port: number): Promise<boolean> {
  return new Promise((resolve) => {
    const socket = connect(port, "127.0.0.1");
    socket.once("error", () => resolve(false));
    socket.once("connect", () => {
      socket.destroy();
      resolve(true);
    });
  });
}

function file(name: string): string {
  return join(import.meta.dirname, name);
}
