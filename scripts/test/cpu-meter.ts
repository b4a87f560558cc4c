// The CPU time of a process and its descendants, such as browsers and servers. It needs Linux's /proc.
import { readdirSync, readFileSync } from "node:fs";

export const canMeasureCpu = process.platform === "linux";

/** USER_HZ, which is 100 on every architecture that Node supports. */
const TICKS_PER_SECOND = 100;
const SAMPLE_MS = 500;

/**
 * A browser ends without waiting for its renderers, whose time then leaves the tree. So the meter samples the tree, and
 * adds up the increases. `seconds` counts since the process started, and is 0 where it cannot be measured.
 */
export function startCpuMeter(pid: number | undefined) {
  const ticksOfTree = treeReader(pid);
  let total = 0;
  let last = 0;
  const sample = () => {
    const now = canMeasureCpu ? ticksOfTree() : 0;
    total += Math.max(0, now - last);
    last = now;
    return total / TICKS_PER_SECOND;
  };
  const timer = setInterval(sample, SAMPLE_MS).unref();
  return { seconds: sample, stop: () => clearInterval(timer) };
}

/** Returns a function that reads the ticks of a tree. It reads a process of another tree only once: none changes sides. */
function treeReader(root: number | undefined) {
  let others = new Set<number>();
  return () => {
    const all = readdirSync("/proc").map(Number).filter(Number.isInteger);
    const processes = all.filter((pid) => !others.has(pid)).flatMap(readProcess);
    const tree = processes.filter(({ pid }) => pid === root);
    for (const { pid } of tree) tree.push(...processes.filter(({ parent }) => parent === pid));
    others = new Set(all);
    for (const { pid } of tree) others.delete(pid);
    return tree.reduce((sum, { ticks }) => sum + ticks, 0);
  };
}

/** See proc_pid_stat(5). The ticks are utime, stime, cutime and cstime. */
function readProcess(pid: number) {
  try {
    const stat = readFileSync(`/proc/${pid}/stat`, "latin1");
    const fields = stat.slice(stat.lastIndexOf(")") + 2).split(" ");
    const ticks = fields.slice(11, 15).reduce((sum, field) => sum + Number(field), 0);
    return [{ pid, parent: Number(fields[1]), ticks }];
  } catch {
    // It has ended since the listing.
    return [];
  }
}
