import { type Change, type Costs, compare } from "./compare.ts";
import type { Rule } from "./rules.ts";
import { fired, switchOff } from "./switches.ts";
import { TRIALS, type TrialName } from "./trials.ts";

export interface AblationOptions {
  readonly rules: readonly Rule[];
  /** Switch the rules off all together, not one by one. */
  readonly together: boolean;
  readonly seeds: number;
  /** Multiplies the number of peers in the trials with a crowd. */
  readonly scale: number;
  /** Replaces the rules' own trials. */
  readonly trials: readonly TrialName[] | undefined;
}

/** A trial ends early with this score after this many seeds. */
const CLEAR_SCORE = 3;
const MIN_SEEDS = 3;

/** Yields the lines of a table. A single rule's trials end with the first in which it helps. */
export function* ablation(options: AblationOptions): Iterable<string> {
  const { rules, together } = options;
  const runner = new TrialRunner(options);
  yield row("Rule", "Trial", "Verdict", "With → without ± spread");
  for (const group of together ? [rules] : rules.map((rule) => [rule])) {
    const names = group.map(({ name }) => name);
    const title = together ? `${names.length} together` : `${names}`;
    const trials = new Set(options.trials ?? group.flatMap((rule) => rule.trials));
    if (trials.size === 0) yield row(title, "", "not modelled");
    for (const trial of trials) {
      const changes = runner.changes(trial, names).filter(({ score }) => score !== 0);
      const helps = changes.some(({ score }) => score > 1);
      const verdict = helps ? "helps" : changes.length > 0 ? "no gain" : "same runs";
      yield row(title, trial, verdict, changes.map(describe).join(", "));
      if (helps && !together) break;
    }
  }
}

class TrialRunner {
  readonly #options: AblationOptions;
  readonly #baselines = new Map<string, { readonly costs: Costs; readonly fired: ReadonlySet<string> }>();

  constructor(options: AblationOptions) {
    this.#options = options;
  }

  changes(trial: TrialName, off: readonly string[]): Change[] {
    const withRule: Costs[] = [];
    const without: Costs[] = [];
    for (let seed = 1; seed <= this.#options.seeds; seed++) {
      const key = `${trial} ${seed}`;
      const baseline = this.#baselines.get(key) ?? {
        costs: this.#run(trial, seed, []),
        fired: new Set(fired),
      };
      this.#baselines.set(key, baseline);
      withRule.push(baseline.costs);
      without.push(
        off.some((name) => baseline.fired.has(name)) ? this.#run(trial, seed, off) : baseline.costs,
      );
      if (seed >= MIN_SEEDS && compare(withRule, without).some(({ score }) => score > CLEAR_SCORE)) break;
    }
    return compare(withRule, without);
  }

  #run(trial: TrialName, seed: number, off: readonly string[]): Costs {
    switchOff(off);
    return TRIALS[trial](seed, this.#options.scale);
  }
}

function describe({ metric, withRule, without, spread }: Change): string {
  const short = (value: number, digits = 3): number => Number(value.toPrecision(digits));
  return `${metric} ${short(withRule)} → ${short(without)} ± ${short(spread, 2)}`;
}

function row(...cells: readonly string[]): string {
  return cells
    .map((cell, at) => cell.padEnd([41, 15, 10][at] ?? 0))
    .join("")
    .trimEnd();
}
