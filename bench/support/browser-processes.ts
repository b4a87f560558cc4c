import { execFileSync } from "node:child_process";
import { readdirSync, readFileSync } from "node:fs";

/** Memory of a browser's processes, bytes: private plus proportional shared memory, without mapped files. */
export interface ProcessMemory {
  /** Renderer processes. */
  readonly renderer: number;
  /** The network process. */
  readonly network: number;
  /** The browser itself, graphics, storage. */
  readonly others: number;
}

/** Of a browser, by its first process. Linux only. */
export function browserMemory(browserPid: number): ProcessMemory {
  const memory = { renderer: 0, network: 0, others: 0 };
  for (const pid of family(browserPid)) memory[kindOf(pid)] += heldBytes(pid);
  return memory;
}

/** The kernel counts in hundredths of a second, on every architecture that Chromium runs on. */
const TICKS_PER_SECOND = 100;

/** The CPU time that all processes of a browser have used so far, s. Linux only. */
export function browserSeconds(browserPid: number): number {
  let ticks = 0;
  for (const pid of family(browserPid)) {
    // proc(5): utime, stime, and the same of the children that have ended.
    for (const field of statOf(pid).slice(11, 15)) ticks += Number(field);
  }
  return ticks / TICKS_PER_SECOND;
}

/** The disk space of a profile, or of a folder in it. */
export function folderBytes(folder: string): number {
  const total = execFileSync("du", ["--summarize", "--block-size=1", folder], { encoding: "utf8" });
  return Number.parseInt(total, 10);
}

/** The fields of `/proc/PID/stat` from the state on; the name before it may contain spaces. */
export function statOf(pid: number | string): string[] {
  const stat = read(`/proc/${pid}/stat`);
  return stat.slice(stat.lastIndexOf(")") + 2).split(" ");
}

/** A process and its descendants: renderers are children of a helper that Chromium forks them from. */
function family(first: number): number[] {
  const children = new Map<number, number[]>();
  for (const name of readdirSync("/proc")) {
    if (!/^\d+$/.test(name)) continue;
    const parent = Number(statOf(name)[1]);
    children.set(parent, [...(children.get(parent) ?? []), Number(name)]);
  }
  const found = [first];
  for (const pid of found) found.push(...(children.get(pid) ?? []));
  return found;
}

function kindOf(pid: number): keyof ProcessMemory {
  const command = read(`/proc/${pid}/cmdline`);
  if (command.includes("--type=renderer")) return "renderer";
  // Qt WebEngine's renderer keeps the command line of the zygote that forked it.
  if (command.includes("--type=zygote") && read(`/proc/${statOf(pid)[1]}/cmdline`) === command)
    return "renderer";
  return command.includes("network.mojom.NetworkService") ? "network" : "others";
}

function heldBytes(pid: number): number {
  const text = read(`/proc/${pid}/smaps_rollup`);
  const kilobytes = (name: string) => Number(new RegExp(`^${name}:\\s+(\\d+) kB$`, "m").exec(text)?.[1] ?? 0);
  // File-backed pages are the program's code, which a transfer does not allocate.
  return (kilobytes("Pss_Anon") + kilobytes("Pss_Shmem") + kilobytes("SwapPss")) * 1024;
}

/** Empty when the process is gone. */
function read(path: string): string {
  try {
    return readFileSync(path, "latin1");
  } catch {
    return "";
  }
}
