import type { Metric } from "./scenario.ts";

const COMPARISONS = {
  "≤": (value: number, bound: number) => value <= bound,
  "<": (value: number, bound: number) => value < bound,
  "≥": (value: number, bound: number) => value >= bound,
  ">": (value: number, bound: number) => value > bound,
  "=": (value: number, bound: number) => value === bound,
};
type Comparison = keyof typeof COMPARISONS;

/** A bound such as "≤ 1.05", or a range such as "0.99 to 1.25", which includes its ends. */
export type Goal = `${Comparison} ${number}` | `${number} to ${number}`;

/** NaN misses every goal. */
export function isMissed({ value, goal }: Metric): boolean {
  if (goal === undefined) return false;
  const [first, second, last] = goal.split(" ");
  if (second === "to") return !(value >= Number(first) && value <= Number(last));
  return !COMPARISONS[first as Comparison](value, Number(second));
}
