import { second } from "#sdk/base/time.ts";
import { isMissed } from "./goal.ts";
import { percentile } from "./percentile.ts";
import type { Metric, Scenario, ScenarioResult } from "./scenario.ts";

/** A result, and what it cost to get it. */
export interface FinishedRun {
  readonly scenario: Scenario;
  readonly seed: number;
  readonly peers: number;
  readonly result: ScenarioResult;
  readonly wallSeconds: number;
  /** Of all threads; unlike wall time it grows little on a busy machine. */
  readonly cpuSeconds: number;
  readonly peakRssBytes: number;
}

/** For people: each metric with its goal, then completion times beside the bound. */
export function table({ result, wallSeconds, cpuSeconds, peakRssBytes }: FinishedRun): string {
  const bound = result.boundMs === undefined ? [] : [(result.boundMs / second).toFixed(2)];
  const heading = `${result.completed?.toLowerCase() ?? "completion"}, s`;
  const times = [[heading, "p50", "p90", "p99", "last", ...bound.map(() => "fluid bound")]];
  for (const { name, values } of result.completions) {
    const at = (share: number) => (percentile(values, share) / second).toFixed(2);
    times.push([name, at(0.5), at(0.9), at(0.99), at(1), ...bound]);
  }
  const engines =
    result.stepMs > 0
      ? ` at ${number(stepsPerSecond(result))} a second, in ${(result.stepMs / second).toFixed(1)} s`
      : "";
  const cost = `${result.steps} engine steps${engines}; ${wallSeconds.toFixed(1)} s of wall time; ${cpuSeconds.toFixed(1)} s of CPU time; ${(peakRssBytes / 2 ** 20).toFixed(0)} MiB peak memory`;
  return `\n${metricTable(result.metrics)}\n\n${columns(times)}\n\n${cost}`;
}

export function metricTable(metrics: readonly Metric[]): string {
  const rows = [["metric", "measured", "goal", "", "meaning"]];
  for (const metric of metrics) {
    const { name, value, goal, meaning } = metric;
    const verdict = isMissed(metric) ? "MISSED" : "met";
    rows.push([name, number(value), goal ?? "", goal ? verdict : "", meaning]);
  }
  return columns(rows);
}

/** For programs: one line of JSON. */
export function jsonLine({
  scenario,
  seed,
  peers,
  result,
  wallSeconds,
  cpuSeconds,
  peakRssBytes,
}: FinishedRun): string {
  return JSON.stringify({
    scenario: scenario.name,
    seed,
    peers,
    ...(result.boundMs !== undefined && { boundMs: rounded(result.boundMs) }),
    ...Object.fromEntries(result.metrics.map(({ name, value }) => [name, rounded(value)])),
    engineSteps: result.steps,
    engineStepsPerSecond: Math.round(stepsPerSecond(result)),
    wallSeconds: rounded(wallSeconds),
    cpuSeconds: rounded(cpuSeconds),
    peakRssBytes,
  });
}

function stepsPerSecond({ steps, stepMs }: ScenarioResult): number {
  return stepMs === 0 ? 0 : (steps * second) / stepMs;
}

function columns(rows: readonly (readonly string[])[]): string {
  const widths = (rows[0] ?? []).map((_, column) =>
    Math.max(...rows.map((row) => (row[column] ?? "").length)),
  );
  return rows
    .map((row) =>
      row
        .map((cell, column) => cell.padEnd(widths[column] ?? 0))
        .join("  ")
        .trimEnd(),
    )
    .join("\n");
}

function number(value: number): string {
  if (Number.isInteger(value)) return value.toLocaleString("en");
  return value >= 1000 ? Math.round(value).toLocaleString("en") : value.toPrecision(4);
}

function rounded(value: number): number | null {
  return Number.isFinite(value) ? Number(value.toPrecision(6)) : null;
}
