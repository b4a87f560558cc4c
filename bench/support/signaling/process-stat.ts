import { readFileSync } from "node:fs";

/** `getconf CLK_TCK`: 100 on every Linux that Node runs on. */
const TICK_MS = 10;
/** proc(5), /proc/pid/stat: utime and stime are fields 14 and 15; the second one, in parentheses, may hold spaces. */
const UTIME = 14 - 3;

/** CPU time that a process has used, all its threads together, in ms. Throws when there is no such process. */
export function cpuTimeMs(pid: number): number {
  const text = readFileSync(`/proc/${pid}/stat`, "latin1");
  const fields = text.slice(text.lastIndexOf(")") + 2).split(" ");
  return (Number(fields[UTIME]) + Number(fields[UTIME + 1])) * TICK_MS;
}

/** The most resident memory that a process has had. */
export function peakRssBytes(pid: number): number {
  return 1024 * Number(/VmHWM:\s+(\d+)/.exec(readFileSync(`/proc/${pid}/status`, "latin1"))?.[1]);
}
