import { readFileSync } from "node:fs";
import { statOf } from "../browser-processes.ts";

/** `getconf CLK_TCK`: 100 on every Linux that Node runs on. */
const TICK_MS = 10;

/** CPU time that a process has used, all its threads together, in ms. Throws when there is no such process. */
export function cpuTimeMs(pid: number): number {
  const [user, system] = statOf(pid).slice(11, 13);
  if (system === undefined) throw new Error(`Process ${pid} has ended.`);
  return (Number(user) + Number(system)) * TICK_MS;
}

/** The most resident memory that a process has had. */
export function peakRssBytes(pid: number): number {
  return 1024 * Number(/VmHWM:\s+(\d+)/.exec(readFileSync(`/proc/${pid}/status`, "latin1"))?.[1]);
}
