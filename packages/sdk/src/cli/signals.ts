import { once } from "node:events";

/** The exit codes by which shells and scripts recognize the signal that ended a program. */
export const EXIT_CODES = { SIGINT: 130, SIGTERM: 143 } as const;

type EndSignal = keyof typeof EXIT_CODES;

/** The first SIGINT or SIGTERM, or `stop`, aborts `signal`. `stopped` then has the former's name, or undefined. */
export function stopOnSignal() {
  const controller = new AbortController();
  const { signal } = controller;
  let ending: EndSignal | undefined;
  const end = (name?: EndSignal) => {
    process.off("SIGINT", end).off("SIGTERM", end);
    ending ??= name;
    controller.abort();
  };
  process.on("SIGINT", end).on("SIGTERM", end);
  return { signal, stopped: once(signal, "abort").then(() => ending), stop: () => end() };
}

/** Cleans up when SIGINT or SIGTERM arrives, which then has its usual effect. Returns a function that cancels this. */
export function beforeSignal(cleanUp: () => void): () => void {
  const cancel = () => void process.off("SIGINT", onSignal).off("SIGTERM", onSignal);
  const onSignal = (signal: NodeJS.Signals) => {
    cancel();
    cleanUp();
    if (process.listenerCount(signal) === 0) process.kill(process.pid, signal);
  };
  // Runs before the command's own listeners, which may remove themselves and would not be counted.
  process.prependListener("SIGINT", onSignal).prependListener("SIGTERM", onSignal);
  return cancel;
}

/**
 * Runs a command and returns its exit code. Ctrl-C exits immediately, unless the command has a listener for it and
 * ends by itself; then the exit code is that of SIGINT. SIGTERM is how services are stopped, so it does not count as a
 * failure.
 */
export async function runInterruptibly(command: () => Promise<number>): Promise<number> {
  let isInterrupted = false;
  const onSignal = () => {
    isInterrupted = process.listenerCount("SIGINT") > 1;
    if (isInterrupted) return;
    process.off("SIGINT", onSignal);
    process.kill(process.pid, "SIGINT");
  };
  process.on("SIGINT", onSignal);
  const status = await command();
  return isInterrupted && status === 0 ? EXIT_CODES.SIGINT : status;
}
