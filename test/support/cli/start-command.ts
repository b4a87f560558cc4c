import { AsyncLocalStorage } from "node:async_hooks";
import { PassThrough } from "node:stream";
import type { TestContext } from "node:test";
import { runCommandLine } from "#sdk/cli/command-line.ts";
import { waitFor } from "../wait-for.ts";
import type { CliResult } from "./run-cli.ts";

/** The listeners that the calling command has added to the process. */
const ownListeners = new AsyncLocalStorage<Set<unknown>>();
let running = 0;

const noteListener = (_: unknown, listener: unknown): void => void ownListeners.getStore()?.add(listener);

/**
 * As `startCli`, but in this process, which costs a tenth. The command shares its standard input and environment with the
 * tests, and `stop` leaves out the exit code that only the program gives to Ctrl-C. It is stopped after the test.
 */
export function startCommand(context: TestContext, args: readonly string[]) {
  const output = { stdout: "", stderr: "" };
  const collect = (name: keyof typeof output) =>
    new PassThrough({ encoding: "utf8" }).on("data", (text: string) => {
      output[name] += text;
    });
  const terminal = { stdout: collect("stdout"), stderr: collect("stderr") };
  const listeners = new Set<unknown>();
  let isOver = false;
  if (running++ === 0) process.on("newListener", noteListener);
  const ended: Promise<CliResult> = ownListeners
    .run(listeners, () => runCommandLine(args, terminal))
    .then((status) => ({ status, ...output }))
    .finally(() => {
      isOver = true;
      if (--running > 0) return;
      process.off("newListener", noteListener);
      // It would slow down the promises of later tests.
      ownListeners.disable();
    });

  const stop = async (signal: NodeJS.Signals): Promise<CliResult> => {
    const hasEnded = () => {
      deliver(signal, listeners);
      return isOver;
    };
    await waitFor(hasEnded, { seconds: 60, otherwise: `rivulet ${args[0]} has not ended` });
    return ended;
  };
  context.after(() => stop("SIGTERM"));
  return {
    ended,
    stop,
    /** Waits for output that matches; fails when the command ends without it. */
    async said(pattern: RegExp): Promise<RegExpExecArray> {
      const find = () => pattern.exec(output.stdout) ?? pattern.exec(output.stderr);
      await waitFor(() => output, {
        until: () => isOver || find() !== null,
        seconds: 60,
        otherwise: `Not said ${pattern}`,
      });
      const found = find();
      if (!found) throw new Error(`Never said ${pattern}:\n${output.stdout}${output.stderr}`);
      return found;
    },
  };
}

/** Gives a signal to one command, and to no other that is running. */
function deliver(signal: NodeJS.Signals, listeners: ReadonlySet<unknown>): void {
  // A command that finds no other listener sends the signal to the process.
  const shield = () => {};
  process.on(signal, shield);
  const all = process.listeners(signal) as NodeJS.SignalsListener[];
  for (const listener of all) if (listeners.has(listener)) listener(signal);
  process.off(signal, shield);
}
