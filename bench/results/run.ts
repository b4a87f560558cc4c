import { spawn } from "node:child_process";
import { once } from "node:events";
import { closeSync, mkdirSync, openSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as pause } from "node:timers/promises";
import { root } from "../../scripts/root.ts";
import { type Figures, figuresOf, ofSeeds, type Result } from "./data.ts";
import { commandOf, type Measurement, TRACES } from "./measurements.ts";
import { saturationOf, watchOthers } from "./saturation.ts";

const LOGS = "node_modules/.cache/rivulet/results";
/** A closed browser's processes outlive it for a moment, and would count as other programs. */
const EXIT_MS = 3000;

export type Measured = Pick<Result, "command" | "seeds" | "date" | "seconds" | "saturated" | "figures">;

/** `traces`: the folder of the recorded downlinks. */
export async function measure(name: string, measurement: Measurement, traces: string): Promise<Measured> {
  const startedAt = performance.now();
  const args = measurement.args.split(" ").map((word) => word.replace(TRACES, () => traces));
  const { seeds } = measurement;
  const outcome = seeds === undefined ? await bench(name, args) : await simulate(name, args, seeds);
  return {
    command: commandOf(measurement),
    ...(seeds !== undefined && { seeds }),
    date: new Date().toISOString().slice(0, 10),
    seconds: Math.round((performance.now() - startedAt) / 1000),
    ...outcome,
  };
}

async function bench(name: string, args: readonly string[]): Promise<Pick<Result, "saturated" | "figures">> {
  const othersShare = watchOthers();
  const figures = await run(name, ["scripts/bench.ts", ...args]);
  await pause(EXIT_MS);
  const saturated = saturationOf(figures, othersShare());
  return { ...(saturated && { saturated }), figures };
}

/** A simulation has its own clock, so the machine's load changes no figure. */
async function simulate(
  name: string,
  args: readonly string[],
  seeds: number,
): Promise<Pick<Result, "figures">> {
  const all: Figures[] = [];
  for (let seed = 1; seed <= seeds; seed++)
    all.push(await run(`${name}-${seed}`, ["scripts/sim.ts", ...args, "--seed", `${seed}`, "--out", LOGS]));
  return { figures: ofSeeds(all) };
}

/** Returns the figures of the command's last line of JSON. */
async function run(name: string, args: readonly string[]): Promise<Figures> {
  const log = join(LOGS, `${name}.log`);
  mkdirSync(join(root, LOGS), { recursive: true });
  const output = openSync(join(root, log), "w");
  const child = spawn(process.execPath, args, { cwd: root, stdio: ["ignore", output, output] });
  const [status] = await once(child, "exit").finally(() => closeSync(output));
  const [line] =
    readFileSync(join(root, log), "utf8")
      .match(/^\{".*\}$/gm)
      ?.slice(-1) ?? [];
  if (status !== 0 || line === undefined) throw new Error(`It failed. See ${log}.`);
  return figuresOf(JSON.parse(line));
}
