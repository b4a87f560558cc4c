// Runs one stage as a child process of its own group, and leaves nothing of it behind.
import { type ChildProcess, spawn } from "node:child_process";
import { randomUUID } from "node:crypto";
import { readdirSync, readFileSync } from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";
import { root } from "../root.ts";
import { startCpuMeter } from "./cpu-meter.ts";

const MARK = "RIVULET_TEST_STAGE";
/** A stage that takes longer than this hangs, minutes; --full has the longest. */
const LIMIT_MINUTES = 120;
const running = new Set<Running>();

interface Running {
  readonly child: ChildProcess;
  readonly mark: string;
}

interface Command {
  readonly command: string;
  readonly args: readonly string[];
  readonly env: NodeJS.ProcessEnv;
  readonly onOutput?: ((text: string) => void) | undefined;
}

type Signal = NodeJS.Signals | 0;

export async function runChild({ command, args, env, onOutput }: Command) {
  const mark = randomUUID();
  // Programs disagree on which of the two wins; what is shown is a log.
  const { FORCE_COLOR: _, ...environment } = process.env;
  const child = spawn(command, args, {
    cwd: root,
    detached: true,
    env: { ...environment, ...env, [MARK]: mark, NO_COLOR: "1" },
    stdio: ["ignore", "pipe", "pipe"],
  });
  const entry = { child, mark };
  running.add(entry);
  const meter = startCpuMeter(child.pid);
  let output = "";
  const take = (text: string) => {
    output += text;
    onOutput?.(text);
  };
  child.stdout.setEncoding("utf8").on("data", take);
  child.stderr.setEncoding("utf8").on("data", take);
  const timer = setTimeout(() => {
    take(`\nStopped: it ran for more than ${LIMIT_MINUTES} minutes.\n`);
    void end(entry);
  }, LIMIT_MINUTES * 60_000);
  const closed = new Promise((resolve) => child.once("close", resolve));
  const status = await new Promise<number>((resolve) => {
    child.once("error", (error) => {
      take(`${error.message}\n`);
      resolve(1);
    });
    child.once("exit", (code) => resolve(code ?? 1));
  });
  meter.stop();
  const cpuSeconds = meter.seconds();
  // The last output may still be in the pipe, and a process left behind may keep the pipe open for ever.
  if (child.pid !== undefined) await Promise.race([closed, sleep(1000)]);
  clearTimeout(timer);
  await end(entry);
  running.delete(entry);
  return { status, output, cpuSeconds };
}

/** Ends what is running, for Ctrl-C. */
export async function endAll() {
  await Promise.all([...running].map(end));
}

/** SIGTERM, some time to end (a browser needs a moment), then SIGKILL. */
async function end(entry: Running) {
  const isRunning = entry.child.exitCode === null && entry.child.signalCode === null;
  if (isRunning) signalAll(entry, "SIGTERM");
  for (let i = 0; i < 20; i++) {
    if (!isAnyLeft(entry)) return;
    await sleep(100);
    if (i === 10) signalAll(entry, "SIGTERM");
  }
  signalAll(entry, "SIGKILL");
}

function isAnyLeft(entry: Running) {
  return signalGroup(entry.child.pid, 0) || marked(entry.mark).length > 0;
}

function signalAll(entry: Running, signal: Signal) {
  signalGroup(entry.child.pid, signal);
  for (const pid of marked(entry.mark)) signalProcess(Number(pid), signal);
}

function signalGroup(pid: number | undefined, signal: Signal) {
  return pid !== undefined && signalProcess(-pid, signal);
}

function signalProcess(pid: number, signal: Signal) {
  try {
    process.kill(pid, signal);
    return true;
  } catch {
    return false;
  }
}

/** Processes that inherited our mark: puppeteer starts browsers in groups of their own, out of reach of the above. */
function marked(mark: string) {
  if (process.platform !== "linux") return [];
  return readdirSync("/proc").filter((name) => {
    if (!/^\d+$/.test(name)) return false;
    try {
      return readFileSync(`/proc/${name}/environ`, "latin1").includes(`${MARK}=${mark}\0`);
    } catch {
      return false;
    }
  });
}
