import { existsSync, readFileSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { root } from "../../scripts/root.ts";

export const DATA_FILE = "bench/results.json";
/** The results of a changed source, until all are measured. The pages never mix two sources. */
export const PENDING_FILE = "bench/results.pending.json";

/** By their paths in a command's line of JSON. A list is a range, or has one value for each seed. */
export type Figures = Readonly<Record<string, number | readonly number[]>>;

export interface Machine {
  readonly cpu: string;
  readonly cores: number;
  readonly memoryGib: number;
  readonly node: string;
  readonly chromium: string;
}

/** What was measured, and where. */
export interface Subject {
  readonly version: string;
  readonly commit: string;
  /** A hash of the packages' sources, which a commit to the docs leaves as it is. */
  readonly source: string;
  readonly machine: Machine;
}

export interface Result extends Subject {
  readonly command: string;
  readonly seeds?: number;
  readonly date: string;
  readonly seconds: number;
  /** Why its figures are the machine's, and not the product's. No page shows them. */
  readonly saturated?: string;
  readonly figures: Figures;
}

/** By the names of the measurements. */
export type Results = Readonly<Record<string, Result>>;

/** Those that the pages show. */
export function readResults(folder = root): Results {
  return read(join(folder, DATA_FILE));
}

/** With the pending ones. */
export function latestResults(folder = root): Results {
  return { ...readResults(folder), ...read(join(folder, PENDING_FILE)) };
}

/** Publishes them if all are of `source` and none is saturated. Otherwise those of `source` stay pending. */
export function saveResults(results: Results, source: string, folder = root): void {
  const current = Object.entries(results).filter(([, result]) => result.source === source);
  const isComplete = Object.values(results).every((result) => isPublishable(result, source));
  write(join(folder, isComplete ? DATA_FILE : PENDING_FILE), Object.fromEntries(current));
  if (isComplete) rmSync(join(folder, PENDING_FILE), { force: true });
}

export function isPublishable(result: Result, source: string): boolean {
  return result.source === source && !result.saturated;
}

function read(path: string): Results {
  return existsSync(path) ? JSON.parse(readFileSync(path, "utf8")) : {};
}

/** An interruption leaves the earlier file whole. */
function write(path: string, results: Results): void {
  const text = JSON.stringify(results, undefined, 2).replace(
    /\[\s+([^\]"]+?)\s+\]/g,
    (_, list: string) => `[${list.replace(/\s+/g, " ")}]`,
  );
  writeFileSync(`${path}.part`, `${text}\n`);
  renameSync(`${path}.part`, path);
}

/** The numbers in a command's output. */
export function figuresOf(value: unknown, path = ""): Figures {
  if (typeof value === "number" || isNumbers(value)) return { [path]: value };
  if (typeof value !== "object" || value === null) return {};
  const below = Object.entries(value).map(([key, one]) => figuresOf(one, path ? `${path}.${key}` : key));
  return Object.assign({}, ...below);
}

/** Each figure as a list of the seeds' values. */
export function ofSeeds(seeds: readonly Figures[]): Figures {
  const paths = Object.keys(seeds[0] ?? {});
  return Object.fromEntries(paths.map((path) => [path, seeds.flatMap((figures) => figures[path] ?? [])]));
}

function isNumbers(value: unknown): value is readonly number[] {
  return Array.isArray(value) && value.length > 0 && value.every((one) => typeof one === "number");
}
