import { asFastMs } from "../as-fast.ts";

/** By growing number of seeders, because a round keeps those that it has. */
export const SCENARIO_NAMES = ["default", "trade"] as const;
export type ScenarioName = (typeof SCENARIO_NAMES)[number];

export interface Scenario {
  readonly name: ScenarioName;
  /** Earlier visitors who have browsed both pages, and are still online. */
  readonly seeders: number;
  /** Attributes of the script tag, without `data-`. */
  readonly settings: Readonly<Record<string, string>>;
}

export const SCENARIOS: Readonly<Record<ScenarioName, Scenario>> = {
  default: { name: "default", seeders: 1, settings: {} },
  trade: { name: "trade", seeders: 4, settings: { "patience-ms": "3000", "max-slowdown": "3" } },
};

/** The longest that a page may take. With settings that trade time, by the deadlines in docs/reference/options.md. */
export function timeBudgetMs({ settings }: Scenario, plainMs: number): number {
  const { "max-slowdown": slowdown, "patience-ms": patienceMs } = settings;
  if (!slowdown && !patienceMs) return asFastMs(plainMs);
  return Number(slowdown ?? 1.1) * plainMs + 300 + Number(patienceMs ?? 0);
}
