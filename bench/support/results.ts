import { median } from "../../test/support/median.ts";

/** A result's median and range, for a bench's JSON line. */
export function metric(name: string, values: readonly number[]): Record<string, unknown> {
  if (values.length === 0) return {};
  return { [name]: rounded(median(values)), [`${name}Range`]: range(values) };
}

export function range(values: readonly number[]): readonly [number, number] {
  return [rounded(Math.min(...values)), rounded(Math.max(...values))];
}

export function rounded(value: number): number {
  return Number(value.toFixed(3));
}

export function sum(values: readonly number[]): number {
  return values.reduce((total, value) => total + value, 0);
}

export function mean(values: readonly number[]): number {
  return values.length === 0 ? 0 : sum(values) / values.length;
}

/** Prints an aligned table with a header row. */
export function printTable(head: readonly string[], rows: readonly (readonly (string | number)[])[]): void {
  const texts = [head, ...rows].map((row) => row.map(String));
  const widths = head.map((_, column) => Math.max(...texts.map((row) => row[column]?.length ?? 0)));
  console.log();
  for (const row of texts)
    console.log(
      row
        .map((text, column) =>
          column === 0 ? text.padEnd(widths[0] ?? 0) : text.padStart(widths[column] ?? 0),
        )
        .join("  "),
    );
  console.log();
}

/** "1.05 (1.02–1.11)" */
export function medianAndRange(values: readonly number[], digits = 2): string {
  if (values.length === 0) return "–";
  const [least, most] = range(values);
  return `${median(values).toFixed(digits)} (${least.toFixed(digits)}–${most.toFixed(digits)})`;
}

/** Rivulet's results have the bare name; the others are prefixed with their engine. */
export function fieldName(engine: string, name: string): string {
  return engine === "rivulet" ? name : `${engine}${name[0]?.toUpperCase()}${name.slice(1)}`;
}
