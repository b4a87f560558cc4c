#!/usr/bin/env node
import { readFileSync } from "node:fs";
import { RivuletError, second } from "@rivulet/sdk/protocol";
import type { SignalingOptions } from "./config/assemble.ts";
import { printedConfig, readCommand } from "./config/command.ts";
import { HELP } from "./config/help.ts";
import { type SignalingServer, startSignalingServer } from "./index.ts";

const EXIT_USAGE = 2;
const EXIT_FAILURE = 1;

/** Resolves with the exit code, or with undefined when the process keeps running. */
async function main(args: readonly string[]): Promise<number | undefined> {
  const command = readCommand({ args, env: process.env, readFile: (path) => readFileSync(path) });
  switch (command.type) {
    case "help":
      print(HELP);
      return 0;
    case "version":
      print(JSON.parse(readFileSync(new URL("../package.json", import.meta.url), "utf8")).version);
      return 0;
    case "print-config":
      print(printedConfig(command.options));
      return 0;
    case "run": {
      const server = await startSignalingServer(command.options);
      stopOnSignal(server, command.options);
      print(`rivulet-signal listens on ${server.url}`);
      return undefined;
    }
    default:
      return command satisfies never;
  }
}

/** The first signal drains connections gradually; the second closes them immediately. */
function stopOnSignal(server: SignalingServer, { drainMs, closeTimeoutMs }: SignalingOptions): void {
  let isStopping = false;
  const stop = () => {
    // Otherwise a user at a terminal would think that the server hangs.
    if (!isStopping && process.stdout.isTTY && server.stats().connections > 0)
      print(`Draining connections over ${drainMs / second} s. Press Ctrl-C again to stop immediately.`);
    // A restart must not wait for sockets that stay open for whatever reason.
    const timeoutMs = (isStopping ? 0 : drainMs) + closeTimeoutMs + second;
    setTimeout(() => process.exit(0), timeoutMs).unref();
    void (isStopping ? server.close() : server.drain()).then(() => process.exit(0));
    isStopping = true;
  };
  process.on("SIGTERM", stop);
  process.on("SIGINT", stop);
  process.on("SIGHUP", () => {
    server.reloadCertificate();
    void server.reloadPolicy();
    void server.reloadSiteGroups();
    void server.reloadCredentials();
  });
}

function print(text: string): void {
  process.stdout.write(`${text}\n`);
}

function printError(message: string): void {
  process.stderr.write(`rivulet-signal: ${message}\n`);
}

// An error without a listener would end a running server. EPIPE only means that the reader has stopped reading. After
// any other error, such as a full disk, a command that only prints has failed.
process.stdout.on("error", (error: NodeJS.ErrnoException) => {
  if (error.code === "EPIPE") return;
  printError(`Cannot write to stdout: ${error.message}.`);
  process.exitCode ||= EXIT_FAILURE;
});
process.stderr.on("error", () => {});

try {
  const exitCode = await main(process.argv.slice(2));
  if (exitCode !== undefined) process.exitCode = exitCode;
} catch (error) {
  printError(error instanceof Error ? error.message : String(error));
  process.exitCode = error instanceof RivuletError && error.code === "bad-option" ? EXIT_USAGE : EXIT_FAILURE;
}
