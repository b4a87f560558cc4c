import { mean, sum } from "../support/results.ts";
import { DATA_FILE, type Result, type Results } from "./data.ts";

const OF_LIST: Readonly<Record<string, (values: readonly number[]) => number>> = {
  min: (values) => Math.min(...values),
  max: (values) => Math.max(...values),
  sum,
};

const FORMATS: Readonly<Record<string, (value: number) => string>> = {
  "0": (value) => digits(value, 0),
  "1": (value) => digits(value, 1),
  "2": (value) => digits(value, 2),
  "%": (value) => `${digits(100 * value, 0)} %`,
  "%1": (value) => `${digits(100 * value, 1)} %`,
  /** Of milliseconds. */
  s: (value) => `${digits(value / 1000, 1)} s`,
  /** Of bytes. */
  kB: (value) => `${digits(value / 1e3, 1)} kB`,
  MB: (value) => `${digits(value / 1e6, 1)} MB`,
};

const FACTS: Readonly<Record<string, (result: Result) => string>> = {
  command: ({ command }) => command,
  seeds: ({ seeds }) => `${seeds}`,
  version: ({ version }) => version,
  cpu: ({ machine }) => machine.cpu,
  cores: ({ machine }) => `${machine.cores}`,
  chromium: ({ machine }) => machine.chromium,
};

/** A result that may be published. */
export function resultOf(results: Results, name: string): Result {
  const result = results[name];
  if (!result) throw new Error(`${DATA_FILE} has no ${name}. Run: npm run results -- ${name}`);
  if (result.saturated) throw new Error(`${name} cannot be published. ${result.saturated}`);
  return result;
}

/** `MEASUREMENT.PATH` is a figure, or the mean of a list. With `:min`, `:max` or `:sum`, it is that of the list. */
export function figure(results: Results, reference: string): number {
  const [, name = "", path = "", which] = /^(\w+)\.(.+?)(?::(min|max|sum))?$/.exec(reference) ?? [];
  const value = resultOf(results, name).figures[path];
  if (value === undefined) throw new Error(`${name} has no figure ${path}.`);
  return (OF_LIST[which ?? ""] ?? mean)([value].flat());
}

/**
 * The text of a placeholder:
 * - `FIGURE FORMAT`, `FIGURE - FIGURE FORMAT` or `FIGURE / FIGURE FORMAT`
 * - `FIGURE range FORMAT`: the least and the most of a list
 * - `MEASUREMENT FACT`, such as its `command` or `cpu`
 */
export function placeholderText(results: Results, placeholder: string): string {
  const [, expression = "", last = ""] = /^(.+) (\S+)$/.exec(placeholder) ?? [];
  const fact = FACTS[last];
  if (fact) return fact(resultOf(results, expression));
  const format = FORMATS[last];
  if (!format) throw new Error(`{{${placeholder}}} ends in none of ${Object.keys(FORMATS).join(" ")}.`);
  const [left = "", operator, right = ""] = expression.split(/ (-|\/|range)(?: |$)/);
  const of = (reference: string): number => figure(results, reference);
  if (operator === "range") return range(format(of(`${left}:min`)), format(of(`${left}:max`)));
  if (operator === "-") return format(of(left) - of(right));
  return format(operator === "/" ? of(left) / of(right) : of(left));
}

/** "43 to 47 %" */
function range(least: string, most: string): string {
  return least === most ? most : `${least.split(" ")[0]} to ${most}`;
}

function digits(value: number, count: number): string {
  const text = value.toLocaleString("en", { minimumFractionDigits: count, maximumFractionDigits: count });
  return text.replace(/^-(?=[0.]+$)/, "").replace("-", "−");
}
