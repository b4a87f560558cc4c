// Runs the programs that fetch something, npm and apt-get. Without packages: they may be what is missing.
import { spawnSync } from "node:child_process";
import { root } from "../root.ts";

/** Something is missing that a person has to put right; the message says how. */
export class SetupError extends Error {}

/** Before the second and the third try, ms. Another package manager may need a while to let go of its lock. */
const PAUSES_MS = [3_000, 10_000];

interface DownloadOptions {
  readonly advice: string;
  readonly refusal?: RegExp;
  readonly env?: NodeJS.ProcessEnv;
  readonly cwd?: string;
}

/**
 * Runs a program quietly and says whether it did its work. A download that breaks off is tried twice again. False when the
 * output matches `refusal`, which no second try would change; a SetupError that says `advice` when all three failed.
 */
export function download(command: string, args: string[], options: DownloadOptions): boolean {
  const { advice, refusal, env = process.env, cwd = root } = options;
  for (let failures = 0; ; failures++) {
    const { status, signal, error, stdout, stderr } = spawnSync(command, args, {
      cwd,
      env,
      encoding: "utf8",
      maxBuffer: 2 ** 28,
      stdio: ["ignore", "pipe", "pipe"],
    });
    if (status === 0) return true;
    const output = `${stdout ?? ""}${stderr ?? ""}${error ? `${error.message}\n` : ""}`.trim();
    // Ctrl-C reaches the program too; shells and npm then exit with 128 and the signal's number.
    if (signal || status === 130 || status === 143) throw new SetupError(`${command} was interrupted.`);
    if (refusal?.test(output)) return false;
    const pauseMs = PAUSES_MS[failures];
    if (pauseMs === undefined) {
      console.error(output);
      throw new SetupError(advice);
    }
    const why = output.split("\n").find(saysWhy) ?? `exit code ${status}`;
    console.error(`${command} ${args[0]} failed: ${why.trim()}. Trying again in ${pauseMs / 1000} s …`);
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, pauseMs);
  }
}

/** For the line that says what went wrong, among those that say that something did. */
function saysWhy(line: string) {
  return /ECONN|ETIMEDOUT|ENOTFOUND|EAI_AGAIN|^E: |reset|timed? ?out|\block|could not|failed/i.test(line);
}
