// The time that each test file took: recorded by the test processes, and printed by the runner.
import { appendFileSync, existsSync, readFileSync } from "node:fs";
import { join } from "node:path";

const LIST = "costs.jsonl";
const DEAREST = 20;

/**
 * @param {string} folder
 * @param {{file: string, cpuSeconds: number, seconds: number}} cost
 */
export function recordCost(folder, cost) {
  appendFileSync(join(folder, LIST), `${JSON.stringify(cost)}\n`);
}

/**
 * A table of the files that took most CPU time, or of all.
 * @param {string} folder
 * @param {boolean} isWhole
 */
export function dearestFiles(folder, isWhole) {
  const list = join(folder, LIST);
  if (!existsSync(list)) return "";
  const costs = readFileSync(list, "utf8")
    .trim()
    .split("\n")
    .map((line) => JSON.parse(line));
  const column = (seconds) => `${seconds.toFixed(1).padStart(7)} s`;
  const rows = costs
    .sort((a, b) => b.cpuSeconds - a.cpuSeconds)
    .slice(0, isWhole ? undefined : DEAREST)
    .map(({ file, cpuSeconds, seconds }) => `${column(seconds)} ${column(cpuSeconds)} CPU  ${file}\n`);
  return `\nTest files, by CPU time:\n${rows.join("")}\n`;
}
