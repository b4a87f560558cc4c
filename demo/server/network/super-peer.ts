import { spawn } from "node:child_process";
import { cp, mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { basename, join } from "node:path";
import { createInterface } from "node:readline";
import { within } from "../../../packages/sdk/src/platform/timers.ts";
import { FIRST_IMAGES, type SuperPeerState } from "../../src/network/state.ts";

const CLI = join(import.meta.dirname, "../../../packages/sdk/dist/cli.js");
const STARTS_WITHIN_MS = 30_000;

interface SuperPeerOptions {
  readonly galleryDir: string;
  readonly manifestUrl: string;
  readonly onState: (state: SuperPeerState) => void;
}

/** Runs `rivulet seed --listen` on the loopback address. Resolves, once it listens or has failed, with how to end it. */
export async function runSuperPeer({
  galleryDir,
  manifestUrl,
  onState,
}: SuperPeerOptions): Promise<() => Promise<void>> {
  const folder = await mkdtemp(join(tmpdir(), "rivulet-super-peer-"));
  await cp(galleryDir, folder, {
    recursive: true,
    filter: (path) => !FIRST_IMAGES.includes(basename(path)),
  });
  const args = [
    "seed",
    folder,
    "--manifest",
    manifestUrl,
    "--listen",
    "127.0.0.1:0",
    "--searchable",
    "--json",
  ];
  const child = spawn(process.execPath, [CLI, ...args], {
    env: { ...process.env, RIVULET_SIGNAL: "" },
    stdio: ["ignore", "pipe", "ignore"],
  });
  let why = "Its process exited.";
  child.on("error", ({ message }) => {
    why = message;
  });
  const ended = new Promise((resolve) => child.once("close", resolve)).then(() =>
    onState({ kind: "missing", why }),
  );
  const listening = new Promise<void>((resolve) => {
    createInterface(child.stdout).on("line", (line) => {
      if (!line.startsWith("{")) return;
      const { type, address, message } = JSON.parse(line) as Record<"type" | "address" | "message", string>;
      if (type === "error") why = message;
      if (type !== "listening") return;
      onState({ kind: "running", address });
      resolve();
    });
  });
  await within(STARTS_WITHIN_MS, Promise.race([listening, ended]));
  return async () => {
    // It has nothing to save.
    child.kill("SIGKILL");
    await ended;
    await rm(folder, { recursive: true, force: true });
  };
}
