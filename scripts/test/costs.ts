// The time that each test file took: recorded by the test processes, and printed by the runner.
import { appendFileSync, existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { canMeasureCpu } from "./cpu-meter.ts";

const LIST = "costs.jsonl";
const DEAREST = 20;

interface Cost {
  readonly file: string;
  readonly cpuSeconds: number;
  readonly seconds: number;
}

export function recordCost(folder: string, cost: Cost) {
  appendFileSync(join(folder, LIST), `${JSON.stringify(cost)}\n`);
}

export function timeColumns(seconds: number, cpuSeconds: number) {
  const column = (value: number) => `${value.toFixed(1).padStart(7)} s`;
  return column(seconds) + (canMeasureCpu ? ` ${column(cpuSeconds)} CPU` : "");
}

/** A table of the files that took most CPU time, or of all. */
export function dearestFiles(folder: string, isWhole: boolean) {
  const list = join(folder, LIST);
  if (!existsSync(list)) return "";
  const costs = readFileSync(list, "utf8")
    .trim()
    .split("\n")
    .map((line): Cost => JSON.parse(line));
  const rows = costs
    .sort((a, b) => b.cpuSeconds - a.cpuSeconds)
    .slice(0, isWhole ? undefined : DEAREST)
    .map(({ file, cpuSeconds, seconds }) => `${timeColumns(seconds, cpuSeconds)}  ${file}\n`);
  return `\nTest files, by CPU time:\n${rows.join("")}\n`;
}
