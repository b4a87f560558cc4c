// npm test -- --watch: runs the tests again after each change.
import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { existsSync, watch } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { root } from "../root.ts";

/** None has anything that the build writes, which would start another run. */
const FOLDERS = [
  "packages/sdk/src",
  "packages/signaling/src",
  "demo/src",
  "demo/server",
  "bench",
  "contributing",
  "docs",
  "scripts",
  "test",
];
/** Installed packages, and editors' swap and backup files. */
const IGNORED = /(^|[\\/])(node_modules([\\/]|$)|[.#])|~$/;
/** A save or a checkout causes several events. */
const DEBOUNCE_MS = 100;

/** Runs `npm test` with these arguments until a signal ends it. A change during a run starts another one after it. */
export async function watchTests(args: string[]): Promise<never> {
  let child: ChildProcess;
  let exited: Promise<unknown>;
  for (const signal of ["SIGINT", "SIGTERM", "SIGHUP"] as const)
    process.on(signal, async () => {
      if (!child.killed) child.kill(signal);
      await exited;
      process.exit(signal === "SIGINT" ? 130 : 143);
    });
  for (;;) {
    const changed = nextChange();
    // Detached, so that Ctrl-C reaches it only once: a second signal would end it before it has cleaned up.
    child = spawn(process.execPath, [join(root, "scripts/test/test.ts"), ...args], {
      detached: true,
      stdio: ["ignore", "inherit", "inherit"],
    });
    exited = once(child, "exit");
    await exited;
    if (!child.killed) console.log("\nWaiting for changes. Press Ctrl-C to stop.\n");
    await changed;
    await sleep(DEBOUNCE_MS);
  }
}

async function nextChange(): Promise<void> {
  const { promise, resolve } = Promise.withResolvers();
  const watchers = FOLDERS.map((folder) => join(root, folder))
    .filter(existsSync)
    .map((folder) => watch(folder, { recursive: true, ignore: IGNORED }, resolve).on("error", resolve));
  await promise;
  for (const watcher of watchers) watcher.close();
}
