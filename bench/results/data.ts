import { existsSync, readFileSync, renameSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { root } from "../../scripts/root.mjs";

export const DATA_FILE = "bench/results.json";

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

export function readResults(): Results {
  const path = join(root, DATA_FILE);
  return existsSync(path) ? JSON.parse(readFileSync(path, "utf8")) : {};
}

/** An interruption leaves the earlier file whole. */
export function writeResults(results: Results): void {
  const path = join(root, DATA_FILE);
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
