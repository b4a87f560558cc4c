import { median } from "../../../test/support/median.ts";
import { range } from "../results.ts";

/** A table row: its label and cells. */
export type Row = readonly (string | number)[];

/** A case's output: a table, fields of the JSON line, and warnings about the measurement. */
export interface Outcome {
  readonly title: string;
  readonly head: readonly string[];
  readonly rows: readonly Row[];
  readonly fields: Readonly<Record<string, unknown>>;
  readonly doubts: readonly string[];
}

/** "7,012 (6,900–7,100)" */
export function many(values: readonly number[]): string {
  if (values.length === 0) return "–";
  const [least, most] = range(values);
  return `${whole(median(values))} (${whole(least)}–${whole(most)})`;
}

export function percent(part: number): string {
  return `${Math.round(part * 100)} %`;
}

/** The ratio of two alternating measurements, for each run. */
export function ratios(values: readonly number[], to: readonly number[]): number[] {
  return values.map((value, run) => value / (to[run] ?? Number.NaN)).filter(Number.isFinite);
}

function whole(value: number): string {
  return Math.round(value).toLocaleString("en");
}
