import { readdirSync, readFileSync } from "node:fs";
import { cpus } from "node:os";
import { statOf } from "../support/browser-processes.ts";
import { sum } from "../support/results.ts";
import type { Figures } from "./data.ts";

/** Of the seconds of one round. Starting browsers fill all cores for a few. */
const MAX_SATURATED_SHARE = 0.2;
/** Of the machine's CPU time. */
const MAX_OTHERS_SHARE = 0.05;
const TICK_MS = 10;
const KERNEL_THREAD_FLAG = 0x200000;

/** Says why a benchmark's figures are not the product's, if so. `othersShare`: see `watchOthers`. */
export function saturationOf(figures: Figures, othersShare: number): string | undefined {
  const percent = (share: number): string => `${Math.round(100 * share)} %`;
  if (othersShare > MAX_OTHERS_SHARE) return `Other programs took ${percent(othersShare)} of the CPU time.`;
  for (const [path, value] of Object.entries(figures)) {
    const [, round] = /^(.+)\.saturatedShareRange$/.exec(path) ?? [];
    const worst = Math.max(...[value].flat());
    if (round && worst > MAX_SATURATED_SHARE)
      return `All cores were full for ${percent(worst)} of a round of ${round}.`;
  }
  return undefined;
}

/** The result returns the share of the machine's CPU time that has gone to other processes or virtual machines (Linux). */
export function watchOthers(): () => number {
  const [ticks, startedAt] = [othersTicks(), performance.now()];
  return () => (TICK_MS * (othersTicks() - ticks)) / (cpus().length * (performance.now() - startedAt));
}

/** A process that has ended counts in its parent's time, so this process holds all that its benchmarks have used. */
function othersTicks(): number {
  const pids = readdirSync("/proc").filter((name) => /^\d+$/.test(name) && Number(name) !== process.pid);
  const stolen = Number(readFileSync("/proc/stat", "utf8").split(/\s+/)[8]);
  return stolen + sum(pids.map(ticksOf));
}

/** With its children that have ended, except for init, which adopts the processes of our closed browsers. 0 if it has just ended. */
function ticksOf(pid: string): number {
  const fields = statOf(pid).map(Number);
  return Number(fields[6]) & KERNEL_THREAD_FLAG ? 0 : sum(fields.slice(11, pid === "1" ? 13 : 15));
}
