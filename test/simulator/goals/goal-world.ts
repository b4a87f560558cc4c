import type { Goal } from "../tool/goal.ts";
import type { Metric } from "../tool/scenario.ts";

/** A world of a fixed size and seed, whose metrics have goals that the engine meets. */
export interface GoalWorld {
  readonly name: string;
  readonly about: string;
  /** About how long it takes. The dearest start first, so that no core idles at the end. */
  readonly cpuSeconds: number;
  run(): readonly Metric[] | Promise<readonly Metric[]>;
}

/** The named metrics of a scenario, with the goals that hold at another size. */
export function withGoals(metrics: readonly Metric[], goals: Readonly<Record<string, Goal>>): Metric[] {
  return Object.entries(goals).map(([name, goal]) => {
    const metric = metrics.find((one) => one.name === name);
    if (!metric) throw new Error(`The scenario has no metric ${name}.`);
    return { ...metric, goal };
  });
}

export function noProgress(): void {}
