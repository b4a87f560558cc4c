import { cpus } from "node:os";
import { sum } from "./results.ts";

const SAMPLE_MS = 1000;
/** With less idle time than this, threads wait for a core. */
const LEAST_IDLE_SHARE = 0.05;

export interface CpuUse {
  /** The mean load of all cores. */
  readonly cpuShare: number;
  /** The share of seconds in which all cores were full. */
  readonly saturatedShare: number;
}

/** Samples the machine's load until the result is called. A blocking step, such as encoding a video, is one sample. */
export function watchCpu(): () => CpuUse {
  const idleShares: number[] = [];
  let before = cpuTimes();
  const timer = setInterval(() => {
    const now = cpuTimes();
    if (now.totalMs === before.totalMs) return;
    idleShares.push((now.idleMs - before.idleMs) / (now.totalMs - before.totalMs));
    before = now;
  }, SAMPLE_MS);
  return () => {
    clearInterval(timer);
    return cpuUseOf(idleShares);
  };
}

export function cpuUseOf(idleShares: readonly number[]): CpuUse {
  const count = Math.max(1, idleShares.length);
  return {
    cpuShare: sum(idleShares.map((idle) => 1 - idle)) / count,
    saturatedShare: idleShares.filter((idle) => idle < LEAST_IDLE_SHARE).length / count,
  };
}

export function cpuTimes(cores = cpus()): { readonly idleMs: number; readonly totalMs: number } {
  const all = cores.map(({ times }) => times);
  return { idleMs: sum(all.map(({ idle }) => idle)), totalMs: sum(all.flatMap(Object.values)) };
}
